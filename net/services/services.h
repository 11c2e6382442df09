// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/egress.h"
#include "net/guest_door.h"
#include "net/netlink.h"
#include "net/services/served_network.h"
#include "net/services_folder.h"
#include "net/term_notice.h"
#include "node/base/result.h"

namespace sf::net {

/// Serves networks as the daemon's folder says, but only while the daemon lives. Without a recent
/// heartbeat, all networks go down at once, because another node may serve them by then. The same
/// happens if another node announces a higher term in a mesh, because a daemon that is cut off
/// cannot know of it.
///
/// Thread: the only one.
class Services {
 public:
  /// `dnsmasq` is the path of the program.
  static Result<Services> Open(std::filesystem::path folder, std::string dnsmasq);

  /// Starts, changes and stops networks, until the wanted ones are served. If there is much to do,
  /// this takes several steps. Returns how long to wait before the next one.
  std::chrono::milliseconds Step(BootTime now);
  /// A child process has ended.
  void Died(pid_t pid, BootTime now);
  /// Stops serving all networks.
  void StopAll();

  /// Readable when the daemon wants a connection to a guest.
  int door() const { return door_.descriptor(); }
  void AnswerDoor();

  /// One of these is readable when a dnsmasq has logged something.
  std::vector<int> Logs() const;
  void ReadLogs(BootTime now);

 private:
  Services(std::filesystem::path folder, std::string dnsmasq, Netlink netlink, TermSocket terms,
           FileDescriptor name_space, GuestDoor door)
      : folder_(std::move(folder)),
        dnsmasq_(std::move(dnsmasq)),
        netlink_(std::make_unique<Netlink>(std::move(netlink))),
        terms_(std::move(terms)),
        name_space_(std::move(name_space)),
        door_(std::move(door)),
        egress_(*netlink_) {}

  void HearHeartbeat(BootTime now);
  void HearTerm();
  void TellTerm(BootTime now);
  void Reload();
  void Stop(const std::function<bool(const ServedNetwork&)>& which);
  Result<std::map<std::string, Link>> LinksByName();
  void StopDisconnected(BootTime now);
  bool StartMissing(BootTime now);
  void Keep(BootTime now);
  void KeepEgress(BootTime now);
  void Report(BootTime now);
  ServedNetwork::Host Host();

  ServicesFolder folder_;
  std::string dnsmasq_;
  std::unique_ptr<Netlink> netlink_;
  TermSocket terms_;
  FileDescriptor name_space_;
  GuestDoor door_;
  std::uint64_t term_ = 0;  ///< the highest seen so far
  BootTime deadline_ = {};
  std::string stamp_;
  ServicesFolder::Contents wanted_ = {};
  std::map<NetworkId, ServedNetwork> served_;
  NetworkId told_;  ///< in whose mesh the term was announced last
  BootTime next_telling_ = {};
  std::map<NetworkId, Error> errors_;  ///< what could not be served
  Egress egress_;
  std::string egress_error_;  ///< the last one logged
  BootTime retry_ = {};
  BootTime next_look_ = {};  ///< at the links of served networks
  ServicesStatus reported_ = {};
  bool has_reported_ = false;
};

}  // namespace sf::net
