// SPDX-License-Identifier: Apache-2.0
// /status serves people. /livez, /readyz and /healthz serve load balancers.
#include <fmt/ranges.h>

#include <algorithm>
#include <future>
#include <set>

#include "node/api/api.h"
#include "node/api/forwarding/peer_blobs.h"
#include "node/api/resources.h"
#include "node/api/routes/conditions.h"
#include "node/api/views.h"
#include "node/base/number.h"
#include "node/protocols/http_client.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"

namespace sf::api::status {
namespace {

using nlohmann::json;

/// Collects the causes of problems and notices by their condition. Nodes with the same cause share
/// a line.
class Problems {
 public:
  void Add(const std::string& condition, const std::string& cause, const std::string& node = "") {
    auto& nodes = causes_[condition][cause];
    if (!node.empty()) nodes.push_back(node);
  }

  /// Adds a line of a node's report.
  void AddReported(const std::string& name, const std::string& cause, const NodeId& node) {
    const Condition* const condition = FindCondition(name);
    if (condition == nullptr || !condition->is_cluster_wide) return Add(name, cause, node.value);
    if (!causes_.contains(name)) Add(name, cause);
  }

  void WriteTo(StatusView& status, const Caller& caller) {
    constexpr std::size_t kMostCauses = 5;
    std::vector<ProblemView>& notices = status.notices.emplace();
    for (const Condition& condition : Conditions()) {
      const auto& all = causes_[std::string(condition.name)];
      if (all.empty()) continue;
      std::vector<std::string> causes;
      for (const auto& [cause, nodes] : all) {
        if (causes.size() == kMostCauses) break;
        causes.push_back(nodes.empty() ? cause
                                       : fmt::format("{}: {}", fmt::join(nodes, ", "), cause));
      }
      if (all.size() > kMostCauses)
        causes.push_back(fmt::format("and {} more", all.size() - kMostCauses));
      const bool for_user = !caller.IsAdmin() && !condition.user_remedy.empty();
      const std::string remedy(for_user ? condition.user_remedy : condition.remedy);
      auto& list = condition.is_notice ? notices : status.problems;
      list.push_back({std::string(condition.name), causes, remedy});
    }
  }

 private:
  std::map<std::string, std::map<std::string, std::vector<std::string>>> causes_;
};

/// Returns the report of a node. It is empty if the node's release makes no reports.
Result<HealthView> AskHealth(Context& api, const NodeId& node) {
  constexpr std::chrono::milliseconds kDeadline{800};
  if (node == api.self) return api.health.FullReport();
  http::Request request;
  request.method = "GET";
  request.target = endpoints::kCheckHealth.path;
  const std::string url = TRY(ApiUrlOf(*api.cluster(), node)) + request.target;
  const std::string token = api.node_tokens.Sign(request, Caller{.name_space = kSystemNamespace},
                                                 node, std::chrono::system_clock::now());
  const HttpResponse answer = TRY(HttpClient().Request({.url = url,
                                                        .headers = {{"Authorization", token}},
                                                        .trust = {*api.authorities()},
                                                        .timeout = kDeadline}));
  return ReadAnswer<HealthView>(json::parse(answer.body, nullptr, false)).value_or(HealthView());
}

/// Asks all nodes at once.
auto AskAll(Context& api, const std::vector<NodeRecord>& rows) {
  std::vector<std::future<Result<HealthView>>> reports;
  reports.reserve(rows.size());
  for (const NodeRecord& node : rows)
    reports.push_back(std::async(std::launch::async, AskHealth, std::ref(api), node.name));
  return reports;
}

void AddRoomProblem(Problems& problems, std::string_view what, std::int64_t used,
                    std::int64_t limit) {
  if (limit > 0 && used * 100 > limit * thresholds::kFullPercent)
    problems.Add("NearlyFull", fmt::format("the cluster has used {} of {} {}", used, limit, what));
}

using Milliseconds = std::chrono::duration<double, std::milli>;

struct SlowNode {
  std::string name;
  std::string cause;
  Milliseconds round_trip;  ///< to the database
};

/// A node beside the database is slowed by distance, too: each commit waits for all copies.
void AddSlowNode(Problems& problems, const SlowNode& node, Milliseconds between_copies) {
  const Milliseconds round_trip = std::max(node.round_trip, between_copies);
  if (round_trip < store::kFarRoundTrip) return problems.Add("ApiSlow", node.cause, node.name);
  problems.Add("DatabaseFar",
               fmt::format("{}, and changes wait for round trips of {:.0f} ms", node.cause,
                           round_trip.count()),
               node.name);
}

std::vector<NodeStatus> DescribeNodes(Context& api, const std::vector<NodeRecord>& rows,
                                      Problems& problems) {
  const auto cluster = api.cluster();
  auto reports = AskAll(api, rows);
  std::vector<NodeStatus> nodes;
  std::vector<std::string> serving;
  Capacity used, limit;
  std::vector<SlowNode> slow;
  Milliseconds between_copies{};
  for (NodeRecord node : rows) {
    const auto report = reports[nodes.size()].get();
    const std::string& name = node.name.value;
    CorrectState(node, *cluster);
    nodes.push_back({View(node, *cluster, api.rows.Last()->cluster),
                     report ? report->figures : json::object()});
    const auto figures = ReadAnswer<NodeFigures>(nodes.back().figures).value_or(NodeFigures());
    if (node.state == "missing") {
      problems.Add("NodeSilent", "it is silent", name);
    } else if (!report) {
      problems.Add("NodeDown",
                   node.state == "created" ? "its API does not answer: " + report.error().message
                                           : "it is stopped",
                   name);
    } else {
      const Milliseconds round_trip(1000 * figures.database_round_trip_seconds);
      if (IsDatabaseNode(node, api.rows.Last()->cluster.database_hosts))
        between_copies = std::max(between_copies, round_trip);
      for (const auto& [condition, cause] : report->problems) {
        if (condition == "ApiSlow") {
          slow.push_back({name, cause, round_trip});
        } else {
          problems.AddReported(condition, cause, node.name);
        }
      }
      for (const auto& [condition, cause] : report->notices)
        problems.AddReported(condition, cause, node.name);
      if (!node.mesh_problem.empty()) problems.Add("MeshBroken", node.mesh_problem, name);
      used += node.drained ? Capacity() : node.used;
      limit += node.drained ? Capacity() : node.limit;
    }
    const bool holds = node.state == "created" && node.name == cluster->role.holder;
    if (nodes.back().figures.empty() ? holds : figures.network_services_serving == 1)
      serving.push_back(name);
  }
  for (const SlowNode& node : slow) AddSlowNode(problems, node, between_copies);
  if (serving.empty())
    problems.Add("NoNetworkServices", "no node serves DHCP, NAT and floating addresses");
  if (serving.size() > 1)
    problems.Add("TwoNetworkServices",
                 fmt::format("{} serve the networks", fmt::join(serving, " and ")));
  AddRoomProblem(problems, "CPUs", used.cpus, limit.cpus);
  AddRoomProblem(problems, "MB of memory", used.memory_mb, limit.memory_mb);
  AddRoomProblem(problems, "GB of disk", used.disk_gb, limit.disk_gb);
  return nodes;
}

void AddObjectProblems(const store::Picture& rows, const ClusterView& cluster,
                       const std::optional<NamespaceId>& only, Problems& problems) {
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
      problems.Add("CannotBuild", fmt::format("node {} cannot work on it now", instance->node),
                   name);
    if (is_deleted && !instance->makes_no_progress()) continue;
    if (!instance->error_message.empty()) {
      problems.Add(instance->makes_no_progress() ? "NoProgress" : "InstancesInError",
                   fmt::format("instance {}: {}", name, instance->error_message));
    } else if (only && (host == nullptr || host->state >= gossip::MemberState::kUnreachable)) {
      problems.Add("NodeSilent", fmt::format("node {} does not answer", instance->node), name);
    }
  }
  for (const Group& group : rows.List(store::GroupFilter{.name_space = only})) {
    if (!group.problem.empty())
      problems.Add(
          "GroupIncomplete",
          fmt::format("group {}: {}", called(group.name_space, group.name), group.problem));
  }
}

/// Tells a user what the network node itself reports to administrators.
void AddIpv6Problems(const store::Picture& rows, const NodeId& holder, const NamespaceId& owner,
                     Problems& problems) {
  const auto node = std::ranges::find(rows.nodes, holder, &NodeRecord::name);
  if (node == rows.nodes.end() || !node->public_ip6.empty()) return;
  for (const Network* const network : rows.List(store::NetworkFilter{.name_space = owner})) {
    if (network->netblock6 && network->provide_nat)
      problems.Add("NoIpv6", "the network node has no way out by IPv6", network->name);
  }
}

Result<void> AddMissingFiles(const store::ArtifactStore& artifacts, const NamespaceId& owner,
                             Problems& problems) {
  for (const Artifact& artifact : TRY(artifacts.List({.visible_to = {owner}}))) {
    for (const ArtifactVersion& version : artifact.versions) {
      if (artifact.name_space != owner || !version.blob.is_missing) continue;
      problems.Add("BlobsOutOfReach", fmt::format("version {} of {}: {}", version.index,
                                                  artifact.source_url, kMissingFile));
    }
  }
  return {};
}

/// Tells a user about the nodes of her instances, such as that one is overloaded.
void AddNoticesOfHosts(Context& api, const store::Picture& rows, const NamespaceId& owner,
                       Problems& problems) {
  constexpr std::chrono::seconds kCacheTime{10};
  std::set<NodeId> hosts;
  for (const Instance* const instance : rows.List(store::InstanceFilter{.name_space = owner}))
    hosts.insert(instance->node);
  if (hosts.empty()) return;
  NodeNotices known = *api.node_notices.Read();
  if (const auto now = std::chrono::steady_clock::now(); now > known.expires) {
    known.expires = now + kCacheTime;
    api.node_notices.Write(known);  // Other requests use the old notices meanwhile.
    auto reports = AskAll(api, rows.nodes);
    known.by_node.clear();
    for (std::size_t i = 0; i < reports.size(); ++i)
      known.by_node[rows.nodes[i].name] = reports[i].get().value_or(HealthView()).notices;
    api.node_notices.Write(known);
  }
  for (const NodeId& host : hosts) {
    for (const auto& [name, cause] : known.by_node[host]) {
      const Condition* const condition = FindCondition(name);
      if (condition != nullptr && !condition->user_remedy.empty())
        problems.AddReported(name, cause, host);
    }
  }
}

Result<StatusView> Show(Context& api, const Call& call, const Scope& scope) {
  const auto only = TRY(ListedNamespace(call, scope.name_space));
  const store::Picture& rows = *call.rows.picture;
  const auto cluster = api.cluster();
  Problems problems;
  AddObjectProblems(rows, *cluster, only, problems);
  StatusView status{.instances = std::ssize(rows.List(store::InstanceFilter{.name_space = only}))};
  if (only) {
    const MemberView* const holder = cluster->Find(cluster->role.holder);
    if (holder == nullptr || holder->state >= gossip::MemberState::kUnreachable)
      problems.Add("NoNetworkServices", "no node serves DHCP, NAT and floating addresses");
    AddNoticesOfHosts(api, rows, *only, problems);
    AddIpv6Problems(rows, cluster->role.holder, *only, problems);
    if (!call.rows.stale) {
      // A full quota is no problem: a class has a quota that fits its lab exactly.
      status.limits = TRY(api.store.namespaces.Find(*only)).limits;
      status.used = TRY(api.store.namespaces.Use(*only));
      TRY(AddMissingFiles(api.store.artifacts, *only, problems));
    }
  } else {
    const auto reported = api.rows.Read(store::Heartbeats::kNeeded).picture;
    status.nodes = DescribeNodes(api, reported->nodes, problems);
    if (!call.rows.stale && !rows.cluster.rotation.empty() &&
        !api.store.cluster.GetOrEmpty("token_secret_spare").value_or("").empty()) {
      problems.Add("RotationUnfinished",
                   "the secrets are being changed, and the old ones still work");
    } else if (!call.rows.stale) {
      for (const NodeId& node : NodesWithOldSecrets(*reported))
        problems.Add("RotationUnfinished",
                     "the secrets have changed, but the old ones still work there", node.value);
    }
    status.own_database = !rows.cluster.database_hosts.empty();
    status.saved_at = ToNumber<double>(rows.cluster.saved_at).value_or(0);
  }
  if (call.rows.stale) problems.Add("DatabaseAway", "the database does not answer");
  problems.WriteTo(status, call.caller);
  return status;
}

Result<std::string> IsLive(Context&, const Call&) { return "ok"; }

Result<std::string> IsReady(Context& api, const Call&) {
  if (api.rows.Read().stale)
    return Fail(Code::kUnavailable, "the database does not answer this node");
  return "ok";
}

bool IsFromNode(Context& api, const http::Request& request) {
  if (!NodeTokens::IsIn(request)) return false;
  const auto sender = api.node_tokens.Verify(request, std::chrono::system_clock::now());
  return sender && IsPeer(*sender);
}

// It waits for nothing, because other nodes ask it for /status.
Answer ShowHealth(Context& api, const Call& call) {
  const HealthView report =
      IsFromNode(api, call.request) ? api.health.FullReport() : api.health.Report();
  json body = ToApi(report);
  const auto away = report.problems.find("DatabaseAway");
  if (away == report.problems.end()) return FromRows(call, body);
  constexpr int kUnavailable = 503;
  body.update(ErrorBody(kUnavailable, {.message = away->second}));
  return http::Response{.status = kUnavailable, .body = JsonText(body)};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kGetStatus, Show);
  table.Add(endpoints::kCheckLiveness, IsLive);
  table.Add(endpoints::kCheckReadiness, IsReady);
  table.Add(endpoints::kCheckHealth, ShowHealth);
}

}  // namespace sf::api::status
