// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/cluster_metrics.h"

#include <string>
#include <utility>

#include "node/base/number.h"

namespace sf {
namespace {

using gossip::Drop;
using gossip::MemberState;

constexpr std::pair<Drop, const char*> kDrops[] = {{Drop::kTruncated, "truncated"},
                                                   {Drop::kOversized, "oversized"},
                                                   {Drop::kWrongKey, "wrong_key"},
                                                   {Drop::kReplayed, "replayed"}};
constexpr MemberState kStates[] = {MemberState::kAlive, MemberState::kSuspect,
                                   MemberState::kUnreachable, MemberState::kDead,
                                   MemberState::kLeft};

constexpr double kMegabyte = 1 << 20;

using F = const ClusterFigures&;

/// Adds metrics that are read from the published figures.
class Adder {
 public:
  Adder(Metrics& metrics, const Cluster& cluster) : metrics_(metrics), cluster_(cluster) {}

  template <class Figure>
  void Gauge(const char* name, const char* help, Figure figure, Labels labels = {}) {
    metrics_.Gauge(name, help, From(figure), std::move(labels));
  }
  template <class Figure>
  void Counter(const char* name, const char* help, Figure figure, Labels labels = {}) {
    metrics_.Counter(name, help, From(figure), std::move(labels));
  }

 private:
  template <class Figure>
  Metrics::Read From(Figure figure) const {
    return
        [&cluster = cluster_, figure] { return static_cast<double>(figure(*cluster.figures())); };
  }

  Metrics& metrics_;
  const Cluster& cluster_;
};

void AddTraffic(Adder& add) {
  add.Counter("shakenfist_gossip_datagrams_sent_total", "Datagrams sent by UDP.",
              [](F f) { return f.transport.udp_packets_out; });
  add.Counter("shakenfist_gossip_datagrams_received_total",
              "Datagrams received by UDP, including invalid ones.",
              [](F f) { return f.transport.udp_packets_in; });
  add.Counter("shakenfist_gossip_sent_bytes_total", "Bytes sent by UDP and TCP.",
              [](F f) { return f.transport.udp_bytes_out + f.transport.tcp_bytes_out; });
  add.Counter("shakenfist_gossip_received_bytes_total", "Bytes received by UDP and TCP.",
              [](F f) { return f.transport.udp_bytes_in + f.transport.tcp_bytes_in; });
  constexpr char kDropped[] = "shakenfist_gossip_datagrams_dropped_total";
  constexpr char kDroppedHelp[] = "Received datagrams that were dropped.";
  for (const auto& [drop, reason] : kDrops) {
    add.Counter(
        kDropped, kDroppedHelp,
        [index = static_cast<std::size_t>(drop)](F f) { return f.transport.dropped[index]; },
        {{"reason", reason}});
  }
  add.Counter(kDropped, kDroppedHelp, [](F f) { return f.gossip.malformed; },
              {{"reason", "malformed"}});
  add.Counter("shakenfist_gossip_sends_failed_total", "Datagrams that could not be sent.",
              [](F f) { return f.transport.udp_sends_failed; });
  add.Gauge("shakenfist_gossip_connections", "TCP connections between nodes.",
            [](F f) { return f.transport.connections_open; });
  add.Counter("shakenfist_gossip_connections_refused_total",
              "TCP connections that were refused or closed because of a limit.", [](F f) {
                return f.transport.connections_over_limit + f.transport.connections_expelled;
              });
}

void AddProtocol(Adder& add) {
  for (const MemberState state : kStates) {
    add.Gauge("shakenfist_gossip_members", "Members of the cluster, as this node sees them.",
              [state](F f) {
                const auto found = f.members.find(state);
                return found == f.members.end() ? std::size_t{0} : found->second;
              },
              {{"state", std::string(ToString(state))}});
  }
  add.Counter("shakenfist_gossip_probes_total", "Liveness probes sent to members.",
              [](F f) { return f.gossip.probes; });
  add.Counter("shakenfist_gossip_probes_failed_total", "Probes that got no response.",
              [](F f) { return f.gossip.probes_failed; });
  add.Counter("shakenfist_gossip_refutations_total", "Suspicions about this node that it refuted.",
              [](F f) { return f.gossip.refutations; });
  add.Counter("shakenfist_gossip_comparisons_total", "State synchronisations with another node.",
              [](F f) { return f.gossip.syncs; });
  add.Counter("shakenfist_gossip_overslept_total",
              "Times that this node stalled and missed its gossip timer.",
              [](F f) { return f.gossip.overslept; });
  add.Gauge("shakenfist_gossip_health_score",
            "Local health score; 0 is healthy, and higher values extend probe timeouts.",
            [](F f) { return f.health_score; });
  add.Gauge("shakenfist_gossip_rumours", "Updates waiting to be gossiped to other nodes.",
            [](F f) { return f.rumours; });
}

void AddRole(Adder& add) {
  add.Gauge("shakenfist_network_services_serving", "Whether this node runs the network services.",
            [](F f) { return f.serving; });
  add.Gauge("shakenfist_network_services_capable",
            "Whether this node could run the network services.", [](F f) { return f.role.ready; });
  add.Gauge("shakenfist_network_services_term",
            "The highest network node election term that this node has seen.",
            [](F f) { return f.role.highest.term; });
}

void AddRoom(Metrics& metrics, const NodeId& self, const Cluster& cluster) {
  const auto gauge = [&](const char* name, const char* help, auto figure, Labels labels = {}) {
    metrics.Gauge(
        name, help,
        [self, &cluster, figure] {
          const auto view = cluster.view();
          const MemberView* const own = view->Find(self);
          return own == nullptr || !own->advert ? 0 : static_cast<double>(figure(*own->advert));
        },
        std::move(labels));
  };
  using A = const gossip::Advert&;
  gauge("shakenfist_limit_cpus", "vCPU capacity of this node, including overcommit.",
        [](A a) { return a.capacity.limit.cpus; });
  gauge("shakenfist_limit_memory_bytes", "Memory capacity of this node, including overcommit.",
        [](A a) { return static_cast<double>(a.capacity.limit.memory_mb) * kMegabyte; });
  gauge("shakenfist_limit_disk_bytes", "Disk capacity of this node for instances.",
        [](A a) { return static_cast<double>(a.capacity.limit.disk_gb) * kGigabyte; });
  gauge("shakenfist_used_cpus", "vCPUs allocated to instances on this node.",
        [](A a) { return a.capacity.used.cpus; });
  gauge("shakenfist_used_memory_bytes", "Memory allocated to instances on this node.",
        [](A a) { return static_cast<double>(a.capacity.used.memory_mb) * kMegabyte; });
  gauge("shakenfist_used_disk_bytes", "Virtual size of the instance disks on this node.",
        [](A a) { return static_cast<double>(a.capacity.used.disk_gb) * kGigabyte; });
}

}  // namespace

void AddClusterMetrics(Metrics& metrics, const NodeId& self, const Cluster& cluster) {
  Adder add(metrics, cluster);
  AddProtocol(add);
  AddTraffic(add);
  AddRole(add);
  AddRoom(metrics, self, cluster);
}

}  // namespace sf
