// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/guest_door.h"
#include "net/netlink.h"
#include "net/services/dnsmasq_check.h"
#include "net/services_folder.h"
#include "node/base/file_descriptor.h"
#include "node/base/result.h"
#include "node/protocols/byte_stream.h"
#include "node/protocols/tunnels.h"

namespace sf::net {

/// Opens the namespace of `network` by the descriptor that `process` has of it. kNotReady if the
/// process does not serve this network any more.
Result<FileDescriptor> OpenServed(pid_t process, int descriptor, const std::string& cluster_id,
                                  const NetworkId& network);

/// A network while it is served: a network namespace with the gateway address, a dnsmasq, and a
/// veth pair, the leg, to the network's bridge. With NAT, another pair, the way out, leads to the
/// host, and the namespace translates packets between the two.
///
/// On a LAN, the namespace only connects to guests. If this node lacks the LAN's bridge, the host's
/// own namespace and routes do that.
///
/// Only this process keeps the namespace open, and the links belong to the namespace. So however
/// the process ends, the kernel removes all of it.
///
/// Thread: the only one.
class ServedNetwork {
 public:
  /// Shared by all served networks.
  struct Host {
    std::string cluster_id;
    std::string dnsmasq;  ///< the program
    const ServicesFolder& folder;
    Netlink& netlink;                  ///< of the host's namespace
    const FileDescriptor& name_space;  ///< the host's
  };

  /// Creates the namespace and the leg. kNotReady: this node has no bridge of the mesh yet.
  static Result<ServedNetwork> Start(const Host& host, const std::map<std::string, Link>& links,
                                     const ServicesFolder::Network& network, BootTime now);

  ServedNetwork(ServedNetwork&&) = default;
  ServedNetwork& operator=(ServedNetwork&&) = default;

  const WantedNetwork& wanted() const { return network_.wanted; }
  ServicesStatus::Network status() const {
    return {since_,
            dnsmasq_,
            starts_,
            name_space_.get(),
            over_cap_,
            {refused_.begin(), refused_.end()},
            {full_.begin(), full_.end()}};
  }
  bool is_mesh() const { return wanted().lan_bridge.empty(); }
  int bridge() const { return bridge_; }  ///< this node's end of the mesh
  /// The addresses that are routed here from outside.
  std::set<IpAddress> outside() const;

  /// Connects the daemon to a guest, until this network is no longer served.
  void Connect(const Host& host, GuestDoor::Request request);

  /// Whether the leg is in the network's bridge. Somebody may have deleted one of them.
  bool IsConnected(const std::map<std::string, Link>& links) const;

  /// Whether Update() can apply `network`. Otherwise it needs a new leg or namespace.
  bool CanChange(const WantedNetwork& network) const;
  /// Passes the current guests and names to dnsmasq. Only another configuration restarts it.
  void Update(const ServicesFolder::Network& network);

  /// Loads changed rules, and starts and checks dnsmasq if it should run. Each time it fails, the
  /// next start is delayed longer.
  Result<void> Keep(const Host& host, BootTime now);
  /// Lets the host forward this network's packets. Call it when the host's rules are loaded: a flow
  /// that began earlier would stay untranslated.
  Result<void> BeginForwarding(const Host& host);
  /// Whether the nodes should be told now that this gateway is new. That is due several times,
  /// because frames can be lost, and neighbours may still send to the old gateway.
  bool TakeNotice(BootTime now);

  /// Readable when dnsmasq has logged something; -1 if it logs elsewhere. dnsmasq answers no query
  /// while its log is full, so call ReadLog() at once.
  int log() const { return log_.get(); }
  void ReadLog(BootTime now);

  /// Lets Keep() check dnsmasq, unless it has just done so.
  void RepeatCheck(BootTime now) { check_.Repeat(now); }
  /// For status().
  Result<void> ReadCounters(const Host& host);

  /// Whether `pid` was this network's dnsmasq.
  bool Died(pid_t pid, BootTime now);
  void KillDnsmasq();

 private:
  ServedNetwork(ServicesFolder::Network network, FileDescriptor name_space, int bridge, int way_out,
                BootTime since)
      : network_(std::move(network)),
        name_space_(std::move(name_space)),
        bridge_(bridge),
        way_out_(way_out),
        since_(since) {}

  Result<void> KeepGateway(const Host& host);
  Result<void> RouteIntoMesh();
  Result<void> KeepDnsmasq(const Host& host, BootTime now);
  Result<void> CheckDnsmasq(const Host& host, BootTime now);

  ServicesFolder::Network network_;
  FileDescriptor name_space_;
  int bridge_;
  int way_out_;  ///< the host's end of it; 0 without NAT
  BootTime since_;
  std::string rules_;                      ///< the loaded ones
  std::set<IpAddress> leading_here_ = {};  ///< floating and routed addresses
  std::set<IpAddress> routed_ = {};  ///< addresses that are routed on into the mesh, untranslated
  bool forwards_ = false;
  int notices_ = 0;
  BootTime next_notice_ = {};
  std::uint64_t over_cap_ = 0;
  std::string loaded_ = {};  ///< the same as rules_, unless a later step has failed
  FileDescriptor log_;       ///< of dnsmasq, if it refuses names
  std::set<std::string> refused_ = {};
  std::set<std::string> full_ = {};
  BootTime refused_until_ = {};
  pid_t dnsmasq_ = 0;
  bool renewing_ = false;  ///< it was killed for a restart, which does not count as a failure
  DnsmasqCheck check_ = {};
  int failures_ = 0;  ///< how often it has ended or hung since it last worked
  int starts_ = 0;
  BootTime started_ = {};
  BootTime not_before_ = {};
  BootTime pause_ = {};
  /// The connections to guests, if there was any. Their sockets keep the namespace, so they must
  /// end with this object.
  std::unique_ptr<Tunnels> tunnels_ = {};
};

}  // namespace sf::net
