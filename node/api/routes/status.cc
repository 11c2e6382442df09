// SPDX-License-Identifier: Apache-2.0
// /status serves people. /livez, /readyz and /healthz serve load balancers.
#include <chrono>
#include <utility>
#include <vector>

#include "node/api/api.h"
#include "node/api/forwarding/peer_blobs.h"
#include "node/api/forwarding/peer_health.h"
#include "node/api/resources.h"
#include "node/api/views.h"
#include "node/base/number.h"
#include "node/health/conditions.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"

namespace sf::api::status {
namespace {

using nlohmann::json;

health::Reports RecentReports(Context& api, const store::Picture& rows) {
  constexpr std::chrono::seconds kCacheTime{10};
  CachedReports cached = *api.cached_reports.Read();
  if (const auto now = std::chrono::steady_clock::now(); now > cached.expires) {
    cached.expires = now + kCacheTime;
    api.cached_reports.Write(cached);  // Other requests use the old reports meanwhile.
    cached.by_node = AskForHealth(api, rows.nodes);
    api.cached_reports.Write(cached);
  }
  return cached.by_node;
}

void AddAlerts(const health::Alerts& alerts, const Caller& caller, StatusView& status) {
  health::Summary summary = health::Summarize(
      alerts, caller.IsAdmin() ? health::Audience::kOperator : health::Audience::kTenant);
  status.problems = std::move(summary.problems);
  status.notices = std::move(summary.notices);
}

Result<StatusView> ShowNamespace(Context& api, const Call& call, const NamespaceId& owner) {
  const store::Picture& rows = *call.rows.picture;
  StatusView status{.instances = std::ssize(rows.List(store::InstanceFilter{.name_space = owner}))};
  std::vector<Artifact> artifacts;
  if (!call.rows.stale) {
    // A full quota is no problem: a class has a quota that fits its lab exactly.
    status.limits = TRY(api.store.namespaces.Find(owner)).limits;
    status.used = TRY(api.store.namespaces.Use(owner));
    artifacts = TRY(api.store.artifacts.List({.visible_to = {owner}}));
  }
  const auto reports = status.instances > 0 ? RecentReports(api, rows) : health::Reports();
  AddAlerts(
      health::JudgeNamespace({rows, call.rows.stale, *api.cluster(), reports}, owner, artifacts),
      call.caller, status);
  return status;
}

StatusView ShowCluster(Context& api, const Call& call) {
  const auto [rows, reports, alerts] = CheckCluster(api);
  const auto cluster = api.cluster();
  StatusView status{.instances = std::ssize(rows->List(store::InstanceFilter{})),
                    .saved_at = ToNumber<double>(rows->cluster.saved_at).value_or(0)};
  // Rows that the daemon has recalled from its disk lack the id and the database's hosts. They may
  // also say that a node is stopping which has started since.
  const bool are_recalled = rows->cluster.id.empty();
  if (!are_recalled) status.own_database = !rows->cluster.database_hosts.empty();
  std::vector<NodeStatus>& nodes = status.nodes.emplace();
  for (NodeRecord node : rows->nodes) {
    if (are_recalled && reports.at(node.name)) node.state = "created";
    CorrectState(node, *cluster, call.rows.stale);
    nodes.push_back({View(node, *cluster, rows->cluster),
                     reports.at(node.name).value_or(health::Report()).figures});
  }
  AddAlerts(alerts, call.caller, status);
  return status;
}

Result<StatusView> Show(Context& api, const Call& call, const Scope& scope) {
  const auto only = TRY(ListedOwners(call, {scope})).front();
  return only ? ShowNamespace(api, call, *only) : ShowCluster(api, call);
}

Result<std::string> IsLive(Context&, const Call&) { return "ok"; }

Result<std::string> IsReady(Context& api, const Call&) {
  if (api.rows.Read().stale)
    return Fail(Code::kUnavailable, "the database is unavailable from this node");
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
      IsFromNode(api, call.request) ? api.full_health_report() : api.health_report();
  json body = ToApi(report);
  const auto away = report.problems.find(std::string(health::kDatabaseAway.name));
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
