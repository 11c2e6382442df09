// SPDX-License-Identifier: Apache-2.0
#include "node/api/forwarding/peer_health.h"

#include <future>
#include <map>
#include <utility>

#include "node/api/forwarding/peer_blobs.h"
#include "node/protocols/http_client.h"
#include "node/types/codec.h"
#include "node/types/endpoints/service.h"

namespace sf::api {
namespace {

/// Returns the report of a node. It is empty if the node's release makes no reports.
Result<HealthView> AskOneForHealth(Context& api, const NodeId& node) {
  constexpr std::chrono::milliseconds kReportTimeout{800};
  if (node == api.self) return api.full_health_report();
  http::Request request;
  request.method = "GET";
  request.target = endpoints::kCheckHealth.path;
  const std::string url = TRY(ApiUrlOf(*api.cluster(), node)) + request.target;
  const std::string token =
      api.node_tokens.Sign(request, Caller::System(), node, std::chrono::system_clock::now());
  const HttpResponse answer = TRY(HttpClient().Request({.url = url,
                                                        .headers = {{"Authorization", token}},
                                                        .trust = {*api.authorities()},
                                                        .timeout = kReportTimeout}));
  return ReadAnswer<HealthView>(nlohmann::json::parse(answer.body, nullptr, false))
      .value_or(HealthView());
}

}  // namespace

health::Reports AskForHealth(Context& api, const std::vector<NodeRecord>& nodes) {
  std::map<NodeId, std::future<Result<HealthView>>> requests;
  for (const NodeRecord& node : nodes)
    requests[node.name] = std::async(std::launch::async, AskOneForHealth, std::ref(api), node.name);
  health::Reports reports;
  for (auto& [node, request] : requests) reports.emplace(node, request.get());
  return reports;
}

health::ClusterHealth CheckCluster(Context& api) {
  const auto [rows, stale] = api.rows.Read(store::Heartbeats::kNeeded);
  health::Reports reports = AskForHealth(api, rows->nodes);
  const bool secrets_are_changing =
      !stale && !rows->cluster.rotation.empty() &&
      !api.store.cluster.GetOrEmpty("token_secret_spare").value_or("").empty();
  health::Alerts alerts =
      health::JudgeCluster({*rows, stale, *api.cluster(), reports}, secrets_are_changing);
  return {rows, std::move(reports), std::move(alerts)};
}

}  // namespace sf::api
