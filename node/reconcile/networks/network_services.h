// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/docker.h"
#include "net/guest_door.h"
#include "net/services_folder.h"
#include "net/uplink.h"
#include "net/vxlan_mesh.h"
#include "node/base/event_loop.h"
#include "node/base/metrics.h"
#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/base/worker_pool.h"
#include "node/cluster/cluster_view.h"
#include "node/reconcile/networks/address_watch.h"
#include "node/reconcile/networks/services_heartbeat.h"
#include "node/reconcile/networks/wanted_networks.h"
#include "node/store/cache/current_picture.h"
#include "node/store/event_store.h"
#include "templates/render.h"

namespace sf::reconcile {

struct ServicesSettings {
  net::MeshSettings mesh;
  net::TermKey term_key = {};
  std::string docker_socket;
  std::string image;    ///< its name in Docker
  std::string program;  ///< sf-services; empty: it was not found
  std::string dnsmasq;
  /// Shared with the container. It is in memory, so that a sick disk does not stop the networks.
  std::filesystem::path folder;
  Netblock floating_network;
  std::optional<IpAddress> publish_address = {};  ///< for the published ports of all networks
  std::vector<std::pair<std::string, std::uint16_t>> databases;  ///< hosts and ports
  int guest_flows = 0;
};

/// Removes all that answers for floating addresses on this host. Thread: any (blocks).
Result<void> ClearEgress(const ServicesSettings& settings, const net::Uplink& uplink,
                         const store::Picture& rows);

/// Whether this node should serve the networks, according to its election.
struct Duty {
  bool serving = false;
  bool unsure = true;  ///< just restarted, and not known yet: a running container is left alone
  std::uint64_t term = 0;
};

/// Runs DHCP, DNS and the gateway of every network on this host, while that is its duty: one
/// container, which gets the rows, and heartbeats. Without heartbeats it
/// stops by itself. Other nodes keep the image ready, so that they can take over quickly.
///
/// One job writes the rows, and another calls Docker. So changes arrive even while Docker hangs.
///
/// Thread: loop, but for Wake() and Ping().
class NetworkServices {
 public:
  /// Called on the loop with whether this host could serve: Docker answers and has the image.
  using OnCapable = std::function<void(bool)>;

  struct Options {
    EventLoop& loop;
    WorkerPool& workers;
    store::CurrentPicture& rows;
    ReadCluster cluster;
    const Templates& templates;
    const Published<net::Uplink>& uplink;
    ServicesSettings settings;
    Metrics& metrics;
    store::EventStore& events;
    AddressWatch& addresses;
    OnCapable on_capable;
  };

  explicit NetworkServices(Options options);

  /// The output of ping(8) for `address`, run inside `network`. kNotReady if this node does not
  /// serve it. Thread: HTTP (blocks, usually for at most three seconds).
  Result<std::vector<std::string>> Ping(const NetworkId& network, const std::string& address) const;

  /// See net::ConnectToGuest(). Thread: HTTP.
  Result<std::unique_ptr<ByteStream>> Connect(const NetworkId& network, IpAddress address,
                                              std::uint16_t port, const std::string& name) const {
    return net::ConnectToGuest(settings_.folder, network, address, port, name);
  }

  /// See net::AreOpen(). Thread: any (blocks).
  std::vector<net::PortState> AreOpen(const std::vector<net::GuestPort>& ports) const {
    return net::AreOpen(settings_.folder, ports);
  }

  /// Replaces the key in the settings. Thread: any.
  void UseTermKey(const net::TermKey& key) {
    term_key_.Write(key);
    Wake();
  }

  /// Compares all networks with their files, as it also does every 10 s. Thread: any.
  void Wake();
  /// Compares only the networks whose rows or guests have changed.
  void FollowRows() { job_.Begin(); }
  PeriodicJob& job() { return job_; }
  PeriodicJob& container_job() { return container_job_; }  ///< The caller ticks it.
  /// Call every second and after each change, with the present duty.
  void Tick(const Duty& duty);

  /// Call twice a second, with the duty up to date. The networks then outlast a daemon that
  /// is away for 2 s.
  void Prolong();
  /// Whether this node should serve, and no network has worked for 30 s.
  bool HaveFailed() const { return failed_heartbeats_ >= 30 * ServicesHeartbeat::kPerSecond; }
  /// Stops serving, so that two nodes never answer at the same time, and then calls `done`.
  void Stop(std::function<void()> done);
  /// Lets the container serve without this daemon until `deadline`, and then calls `done`. No other
  /// node may be able to take the role before that.
  void Detach(net::BootTime deadline, const std::function<void()>& done);

  /// Networks that this node is to serve and cannot.
  std::uint64_t networks_failed() const { return networks_failed_; }    // any
  std::uint64_t dnsmasq_restarts() const { return dnsmasq_restarts_; }  // any

 private:
  Result<void> SendHeartbeat(net::BootTime deadline, bool restarts = false);
  void Judge(const Result<void>& responds);
  void WatchRefusedNames();    // worker
  PeriodicJob::Finish Pass();  // worker
  void OnPassed(PeriodicJob& job, LastError& last, const Result<void>& passed);
  Result<void> Serve(std::uint64_t term);  // worker
  Result<void> KeepContainer();            // worker
  Result<void> Prepare();                  // worker
  Result<void> RunContainer();             // worker
  Result<void> StopServing();              // worker
  void TellFullNames(const NetworkId& network, const std::vector<std::string>& sets);
  net::ServicesStatus NoteStatus(bool serving);  // worker
  struct Wish {
    net::WantedEgress egress;
    net::Shield shield;
    std::vector<net::WantedNetwork> networks;
  };
  Result<store::CurrentPicture::Rows> RowsToServe();
  Result<void> WriteRows(const store::CurrentPicture::Rows& rows, std::uint64_t term);
  using Changed = std::optional<std::set<NetworkId>>;  ///< nothing: all
  Result<void> UpdateDescriptions(const store::Picture& rows, const net::Uplink& uplink,
                                  const Changed& changed);
  Result<Wish> Wanted(const store::Picture& rows, const net::Uplink& uplink);
  /// Nothing if it is the address of a node, whose ports stay its own.
  std::optional<IpAddress> PublishAddressBeside(const net::Shield& shield,
                                                std::set<std::string>& faults) const;
  net::Shield ShieldOf(const std::vector<NodeRecord>& nodes);
  net::ContainerSpec ContainerOfOurs() const;

  EventLoop& loop_;
  WorkerPool& workers_;
  store::CurrentPicture& rows_;
  const ReadCluster cluster_;
  const Templates& templates_;
  store::EventStore& events_;
  const Published<net::Uplink>& uplink_;
  AddressWatch& addresses_;
  const ServicesSettings settings_;
  const OnCapable on_capable_;
  Published<net::TermKey> term_key_;
  net::VxlanMesh mesh_;
  net::Docker docker_;  // of container_job_, as the next two
  std::string container_id_;
  bool may_have_old_images_ = true;
  std::atomic<bool> has_image_ = false;  ///< it was there when last looked at
  std::size_t refused_ = 0;              ///< how many names were refused; of WatchRefusedNames()
  std::atomic<bool> restricts_ = false;  ///< whether any network does
  net::ServicesFolder folder_;
  std::map<std::string, std::set<IpAddress>> database_addresses_;  ///< last known; of job_

  WantedNetworks described_;                  ///< likewise
  int mtu_ = 0;                               ///< of described_
  std::optional<net::Uplink> served_uplink_;  ///< of the files; none: this daemon wrote none
  store::CurrentPicture::Rows served_rows_;   ///< of described_ and of the files; null: unknown
  std::set<std::string> faults_;              ///< of rows, as of the last pass; likewise
  std::map<NetworkId, net::ServicesStatus::Network> reported_;  ///< last; likewise

  // As of the last pass, for the metrics.
  Count networks_wanted_ = 0;
  Count networks_served_ = 0;
  Count networks_failed_ = 0;
  Count dhcp_hosts_ = 0;
  Count ports_published_ = 0;
  Count dnsmasq_restarts_ = 0;
  Count over_cap_ = 0;

  Published<Duty> duty_;  ///< written on the loop
  ServicesHeartbeat heartbeat_;
  Result<void> any_network_works_;  ///< as of the last pass, as the next
  std::size_t network_errors_ = 0;
  int failed_heartbeats_ = 0;  ///< in a row
  int ticks_ = 0;
  std::atomic<bool> compares_all_ = true;  ///< in the next pass
  PeriodicJob job_;
  PeriodicJob container_job_;
  LastError error_;
  LastError container_error_;
};

}  // namespace sf::reconcile
