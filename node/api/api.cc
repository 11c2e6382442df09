// SPDX-License-Identifier: Apache-2.0
#include "node/api/api.h"

#include "node/api/resources.h"
#include "node/base/release.h"

namespace sf::api {

namespace {

/// Returns the node on the host of a far database, if it can stand in for this one. A node with
/// another release might have other rules.
std::optional<NodeId> NodeBesideDatabase(const Context& api) {
  if (api.store.database.round_trip() < store::kFarRoundTrip) return std::nullopt;
  const std::string host = api.store.database.host_name();
  const auto cluster = api.cluster();
  const auto member = std::ranges::find_if(cluster->members, [&](const MemberView& one) {
    return one.state == gossip::MemberState::kAlive && ToString(IpAddress{one.address.ip}) == host;
  });
  if (member == cluster->members.end() || member->self || !member->advert) return std::nullopt;
  const gossip::Identity& identity = member->advert->identity;
  if (identity.version != ThisRelease() || identity.api_tls != api.https) return std::nullopt;
  return member->name;
}

Answer AnswerAtRightNode(Context& api, const Route& route, const Call& call) {
  if (route.answered_by != kAnyNode) {
    const NodeId node = TRY(route.answered_by(api, call));
    if (node != api.self) return KnownThere(node, TRY(api.forward.To(node, call)));
  } else if (route.is_delegable && call.caller.via.empty()) {
    if (const auto node = NodeBesideDatabase(api)) {
      if (auto answer = TRY(api.forward.Delegate(*node, call))) return *std::move(answer);
    }
  }
  return route.handler(api, call);
}

}  // namespace

RouteTable AllRoutes() {
  RouteTable table;
  // Uploads come before artifacts, because "upload" is no artifact.
  for (const auto add :
       {pages::AddRoutes,        namespaces::AddRoutes,       instances::AddRoutes,
        ports::AddRoutes,        snapshots::AddRoutes,        streams::AddRoutes,
        usage::AddRoutes,        agent_operations::AddRoutes, groups::AddRoutes,
        networks::AddRoutes,     interfaces::AddRoutes,       joins::AddRoutes,
        nodes::AddRoutes,        uploads::AddRoutes,          labels::AddRoutes,
        named_images::AddRoutes, artifacts::AddRoutes,        blobs::AddRoutes,
        dry_run::AddRoutes,      apply_lock::AddRoutes,       events::AddRoutes,
        devices::AddRoutes,      status::AddRoutes,           client_program::AddRoutes}) {
    add(table);
  }
  return table;
}

Api::Api(ApiOptions options)
    : context(std::move(options)),
      router(context.auth, context.node_tokens, context.rows, context.metrics) {
  for (const Route& route : AllRoutes()) {
    router.Add(route, std::bind_front(AnswerAtRightNode, std::ref(context), route));
  }
  const auto& log_ins = context.auth.figures();
  context.metrics.Counter(
      "shakenfist_logins_total", "How log-ins ended; refused: without a look at the key.", "result",
      {{"good", log_ins.good}, {"wrong", log_ins.wrong}, {"refused", log_ins.refused}});
  context.metrics.Counter("shakenfist_api_requests_busy_total",
                          "Calls that were turned away, as so many of their kind were under way.",
                          "what",
                          {{"uploads", context.arriving_uploads.refused()},
                           {"downloads", context.downloads.refused()},
                           {"copies", context.copies.refused()},
                           {"forwards", context.forward.slots().refused()},
                           {"streams", context.streams.slots().refused()}});
}

}  // namespace sf::api
