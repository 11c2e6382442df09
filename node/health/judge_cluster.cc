// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_cluster.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>

#include "node/health/conditions.h"
#include "node/health/judge_clocks.h"
#include "node/health/judge_rows.h"
#include "node/health/thresholds.h"
#include "node/store/sql/database.h"
#include "node/types/codec.h"

namespace sf::health {
namespace {

using Milliseconds = std::chrono::duration<double, std::milli>;

constexpr const char* kNoNodeServes = "no node provides DHCP, NAT and floating addresses";
constexpr const char* kNoDatabase = "the database is unavailable";

/// Returns nothing if the node gave no report, or its release has no figures.
std::optional<NodeFigures> FiguresIn(const Result<Report>& report) {
  if (!report || report->figures.empty()) return std::nullopt;
  return ReadAnswer<NodeFigures>(report->figures).value_or(NodeFigures());
}

/// A node beside the database is slowed by distance, too: each commit waits for all replicas.
Milliseconds LongestRoundTrip(const ClusterState& cluster, const NodeId& node) {
  double seconds = 0;
  for (const NodeRecord& other : cluster.rows.nodes) {
    if (other.name != node && !IsDatabaseNode(other, cluster.rows.cluster.database_hosts)) continue;
    if (const auto figures = FiguresIn(cluster.reports.at(other.name)))
      seconds = std::max(seconds, figures->database_round_trip_seconds);
  }
  return Milliseconds(1000 * seconds);
}

Alerts AlertsIn(const Report& report, const std::string& node) {
  Alerts alerts;
  for (const auto& [name, cause] : report.problems) {
    if (!report.aspects.contains(name)) alerts.push_back({name, node, cause});
  }
  for (const auto& [name, causes] : report.aspects) {
    for (const auto& [aspect, cause] : causes)
      alerts.push_back({.name = name, .subject = node, .cause = cause, .aspect = aspect});
  }
  for (const auto& [name, cause] : report.notices)
    alerts.push_back({.name = name, .subject = node, .cause = cause, .is_notice = true});
  return alerts;
}

/// Adds an alert that many nodes report, once for each aspect.
void AddClusterWide(Alert alert, Alerts& alerts) {
  const auto is_same = [&alert](const Alert& known) {
    return known.name == alert.name && known.aspect == alert.aspect;
  };
  if (std::ranges::any_of(alerts, is_same)) return;
  alert.subject.clear();
  alerts.push_back(std::move(alert));
}

void AddReported(const ClusterState& cluster, Alert alert, Alerts& alerts) {
  const Condition* const condition = FindCondition(alert.name);
  if (condition == &kApiSlow) {
    const Milliseconds round_trip = LongestRoundTrip(cluster, NodeId(alert.subject));
    if (round_trip >= store::kFarRoundTrip) {
      alert.name = kDatabaseFar.name;
      alert.cause +=
          fmt::format(", and changes wait for round trips of {:.0f} ms", round_trip.count());
    }
  } else if (condition != nullptr && condition->is_cluster_wide) {
    return AddClusterWide(std::move(alert), alerts);
  }
  alerts.push_back(std::move(alert));
}

void JudgeCapacity(std::string_view resource, std::string_view unit, std::int64_t used,
                   std::int64_t limit, Alerts& alerts) {
  if (limit <= 0 || used * 100 <= limit * thresholds::kFullPercent) return;
  alerts.push_back(
      MakeAlert(kNearlyFull, fmt::format("the cluster has used {} of {} {}", used, limit, unit)));
  alerts.back().aspect = resource;
}

/// Whether a bad link explains why a living node's report has not come in time.
bool WasLostOnLink(const ClusterState& cluster, const NodeId& node) {
  const MemberView* const member = cluster.members.Find(node);
  if (cluster.reports.at(node).error().code != Code::kTimeout || member == nullptr ||
      member->state != gossip::MemberState::kAlive)
    return false;
  return std::ranges::any_of(cluster.reports, [&](const auto& one) {
    const Result<Report>& report = one.second;
    return report && (std::ranges::contains(report->lossy_peers, node.value) ||
                      std::ranges::contains(report->unreached_peers, node.value));
  });
}

void JudgeNodes(const ClusterState& cluster, Alerts& alerts) {
  std::vector<std::string> serving;
  Capacity used, limit;
  for (NodeRecord node : cluster.rows.nodes) {
    const Result<Report>& report = cluster.reports.at(node.name);
    const std::string& name = node.name.value;
    CorrectState(node, cluster.members, cluster.rows_are_stale);
    if (node.state == "missing") {
      alerts.push_back(MakeAlert(kNodeSilent, "not responding", name));
    } else if (!report) {
      if (!WasLostOnLink(cluster, node.name))
        alerts.push_back(MakeAlert(
            kNodeDown,
            node.state == "created" ? "API not responding: " + report.error().message : "stopped",
            name));
    } else {
      for (Alert& alert : AlertsIn(*report, name)) AddReported(cluster, std::move(alert), alerts);
      if (!node.mesh_problem.empty())
        alerts.push_back(MakeAlert(kMeshBroken, node.mesh_problem, name));
      used += node.drained ? Capacity() : node.used;
      limit += node.drained ? Capacity() : node.limit;
    }
    const bool holds = node.state == "created" && node.name == cluster.members.role.holder;
    const auto figures = FiguresIn(report);
    if (figures ? figures->network_services_serving == 1 : holds) serving.push_back(name);
  }
  if (serving.empty()) alerts.push_back(MakeAlert(kNoNetworkServices, kNoNodeServes));
  if (serving.size() > 1)
    alerts.push_back(MakeAlert(kTwoNetworkServices, fmt::format("{} each act as the network node",
                                                                fmt::join(serving, " and "))));
  JudgeCapacity("cpus", "CPUs", used.cpus, limit.cpus, alerts);
  JudgeCapacity("memory", "MB of memory", used.memory_mb, limit.memory_mb, alerts);
  JudgeCapacity("disk", "GB of disk", used.disk_gb, limit.disk_gb, alerts);
}

/// Blames the node that all lossy pairs share. Without one, it names both ends of each pair.
void JudgePacketLoss(const ClusterState& cluster, Alerts& alerts) {
  std::map<std::string, std::set<std::string>> peers_of;
  std::size_t pairs = 0;
  for (const auto& [node, report] : cluster.reports) {
    if (!report) continue;
    for (const std::string& peer : report->lossy_peers) {
      if (peers_of[node.value].insert(peer).second) ++pairs;
      peers_of[peer].insert(node.value);
    }
  }
  const auto is_shared = [&](const auto& one) { return one.second.size() == pairs; };
  if (std::ranges::any_of(peers_of, is_shared)) std::erase_if(peers_of, std::not_fn(is_shared));
  for (const auto& [node, peers] : peers_of) {
    alerts.push_back(MakeAlert(
        kPacketLoss, fmt::format("packets to or from {} are being lost", fmt::join(peers, ", ")),
        node));
  }
}

void HideSymptoms(Alerts& alerts) {
  std::erase_if(alerts, [causes = alerts](const Alert& symptom) {
    return std::ranges::any_of(causes, [&](const Alert& cause) { return Hides(cause, symptom); });
  });
}

/// Reports the outage once if no node reaches the database. Otherwise, it matters which nodes do
/// not.
void JudgeDatabaseOutage(const Reports& reports, Alerts& alerts) {
  const auto reaches_database = [](const auto& one) {
    const auto figures = FiguresIn(one.second);
    return figures && figures->database_up == 1;
  };
  if (std::ranges::none_of(reports, reaches_database))
    std::erase_if(alerts, [](const Alert& alert) { return alert.name == kDatabaseAway.name; });
  alerts.push_back(MakeAlert(kDatabaseAway, kNoDatabase));
}

void JudgeObjects(const store::Picture& rows, const ClusterView& cluster,
                  const std::optional<NamespaceId>& only, Alerts& alerts) {
  const auto called = [&](const NamespaceId& owner, const std::string& name) {
    return only ? name : fmt::format("{}/{}", owner, name);
  };
  for (const Instance* const instance : rows.List(store::InstanceFilter{.name_space = only})) {
    const std::string name = called(instance->spec.name_space, instance->spec.name);
    const MemberView* const host = cluster.Find(instance->node);
    const bool is_deleted = instance->state == InstanceState::kDeleteWait;
    // Such a node may be unable to write a message into the row.
    if (only && (is_deleted || IsUnderConstruction(instance->state)) &&
        !CanBuild(cluster, instance->node))
      alerts.push_back(MakeAlert(
          kCannotBuild, fmt::format("node {} cannot build or delete it right now", instance->node),
          name));
    if (is_deleted && !instance->makes_no_progress()) continue;
    if (!instance->error_message.empty()) {
      alerts.push_back(MakeAlert(instance->makes_no_progress() ? kNoProgress : kInstancesInError,
                                 fmt::format("instance {}: {}", name, instance->error_message)));
      alerts.back().aspect = instance->node.value;
    } else if (only && (host == nullptr || host->state >= gossip::MemberState::kUnreachable)) {
      alerts.push_back(
          MakeAlert(kNodeSilent, fmt::format("node {} is not responding", instance->node), name));
    }
  }
  for (const Group& group : rows.List(store::GroupFilter{.name_space = only})) {
    if (!group.problem.empty())
      alerts.push_back(MakeAlert(
          kGroupIncomplete,
          fmt::format("group {}: {}", called(group.name_space, group.name), group.problem)));
  }
}

/// Tells a user what the network node itself reports to administrators.
void JudgeIpv6(const store::Picture& rows, const NodeId& holder, const NamespaceId& owner,
               Alerts& alerts) {
  const auto node = std::ranges::find(rows.nodes, holder, &NodeRecord::name);
  if (node == rows.nodes.end() || !node->public_ip6.empty()) return;
  const Condition& condition = PublicIpv6AddressesOf(rows.nodes).empty() ? kIpv4Only : kNoIpv6;
  for (const Network* const network : rows.List(store::NetworkFilter{.name_space = owner})) {
    if (network->netblock6 && network->provide_nat)
      alerts.push_back(
          MakeAlert(condition, "the network node has no outbound IPv6", network->name));
  }
}

/// The operator gets one line for all of them, from JudgeRows().
void JudgeOwnSnapshots(const store::Picture& rows, const NamespaceId& owner, Alerts& alerts) {
  for (const Instance* const instance : rows.List(store::InstanceFilter{.name_space = owner})) {
    const std::string why = WhySnapshotIsLate(*instance, rows.as_of);
    if (!why.empty())
      alerts.push_back(
          MakeAlert(kSnapshotsLate, "its scheduled snapshot is late: " + why, instance->spec.name));
  }
}

void JudgeFiles(const std::vector<Artifact>& artifacts, const NamespaceId& owner, Alerts& alerts) {
  for (const Artifact& artifact : artifacts) {
    for (const ArtifactVersion& version : artifact.versions) {
      if (artifact.name_space != owner || !version.blob.is_missing) continue;
      alerts.push_back(MakeAlert(
          kBlobsOutOfReach,
          fmt::format("version {} of {}: {}", version.index, artifact.source_url, kMissingFile)));
    }
  }
}

/// Tells a user about the nodes of her instances, such as that one is overloaded.
void AddNoticesOfHosts(const ClusterState& cluster, const NamespaceId& owner, Alerts& alerts) {
  std::set<NodeId> hosts;
  for (const Instance* const instance :
       cluster.rows.List(store::InstanceFilter{.name_space = owner}))
    hosts.insert(instance->node);
  for (const auto& [node, report] : cluster.reports) {
    if (!report || !hosts.contains(node)) continue;
    for (const auto& [name, cause] : report->notices) {
      const Condition* const condition = FindCondition(name);
      // A cluster-wide notice may name the objects of other tenants.
      if (condition != nullptr && !condition->user_remedy.empty() && !condition->is_cluster_wide)
        alerts.push_back(MakeAlert(*condition, cause, node.value));
    }
  }
}

}  // namespace

Alerts JudgeCluster(const ClusterState& cluster, bool secrets_are_changing) {
  Alerts alerts;
  JudgeObjects(cluster.rows, cluster.members, std::nullopt, alerts);
  JudgeNodes(cluster, alerts);
  JudgePacketLoss(cluster, alerts);
  std::ranges::move(JudgeClocks(cluster.reports), std::back_inserter(alerts));
  HideSymptoms(alerts);
  if (cluster.rows_are_stale) {
    JudgeDatabaseOutage(cluster.reports, alerts);
  } else if (secrets_are_changing) {
    alerts.push_back(MakeAlert(kRotationUnfinished,
                               "secret rotation is unfinished, and the old secrets still work"));
  } else {
    for (const NodeId& node : NodesWithOldSecrets(cluster.rows))
      alerts.push_back(MakeAlert(kRotationUnfinished,
                                 "still accepts the old secrets after a rotation", node.value));
  }
  return alerts;
}

Alerts JudgeNamespace(const ClusterState& cluster, const NamespaceId& owner,
                      const std::vector<Artifact>& artifacts) {
  Alerts alerts;
  JudgeObjects(cluster.rows, cluster.members, owner, alerts);
  const MemberView* const holder = cluster.members.Find(cluster.members.role.holder);
  if (holder == nullptr || holder->state >= gossip::MemberState::kUnreachable)
    alerts.push_back(MakeAlert(kNoNetworkServices, kNoNodeServes));
  AddNoticesOfHosts(cluster, owner, alerts);
  JudgeIpv6(cluster.rows, cluster.members.role.holder, owner, alerts);
  JudgeOwnSnapshots(cluster.rows, owner, alerts);
  JudgeFiles(artifacts, owner, alerts);
  if (cluster.rows_are_stale) alerts.push_back(MakeAlert(kDatabaseAway, kNoDatabase));
  return alerts;
}

std::vector<NodeId> NodesWithOldSecrets(const store::Picture& rows) {
  std::vector<NodeId> nodes;
  for (const NodeRecord& node : rows.nodes) {
    // A daemon reports none just after its start. If it cannot take the secrets, its job stalls.
    if (!rows.cluster.rotation.empty() && !node.rotation.empty() &&
        node.rotation != rows.cluster.rotation)
      nodes.push_back(node.name);
  }
  return nodes;
}

}  // namespace sf::health
