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

using std::chrono::steady_clock;
using std::chrono::system_clock;

/// The token is dated `ahead` of this node's clock. The report is empty if the node's release makes
/// no reports.
Result<health::Report> RequestReport(Context& api, const NodeId& node,
                                     system_clock::duration ahead) {
  constexpr std::chrono::milliseconds kReportTimeout{800};
  http::Request request;
  request.method = "GET";
  request.target = endpoints::kCheckHealth.path;
  const std::string url = TRY(ApiUrlOf(*api.cluster(), node)) + request.target;
  const auto sent_at = system_clock::now();
  const auto began = steady_clock::now();
  const std::string token = api.node_tokens.Sign(request, Caller::System(), node, sent_at + ahead);
  const HttpResponse answer = TRY(HttpClient().Request({.url = url,
                                                        .headers = {{"Authorization", token}},
                                                        .trust = {*api.authorities()},
                                                        .timeout = kReportTimeout}));
  const auto took = steady_clock::now() - began;
  const auto body = nlohmann::json::parse(answer.body, nullptr, false);
  health::Report report{ReadAnswer<HealthView>(body).value_or(HealthView())};
  if (report.time) {
    const auto most = std::chrono::duration<double>(*report.time) - sent_at.time_since_epoch();
    report.clock = {most - took, most};
  }
  return report;
}

Result<health::Report> AskOneForHealth(Context& api, const NodeId& node) {
  if (node == api.self) return health::Report{api.full_health_report(), health::ClockOffset()};
  health::Report report = TRY(RequestReport(api, node, /*ahead=*/{}));
  if (!report.clock || report.clock->IsTolerable()) return report;
  // The node may have refused the token for its date, and left out all that only nodes may see.
  const auto ahead = std::chrono::duration_cast<system_clock::duration>(report.clock->Proven());
  return RequestReport(api, node, ahead).value_or(report);
}

}  // namespace

health::Reports AskForHealth(Context& api, const std::vector<NodeRecord>& nodes) {
  std::map<NodeId, std::future<Result<health::Report>>> requests;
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
