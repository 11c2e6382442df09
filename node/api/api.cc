// SPDX-License-Identifier: Apache-2.0
#include "node/api/api.h"

#include "node/api/resources.h"
#include "node/base/log.h"
#include "node/control/access/added_ssh_keys.h"
#include "node/types/endpoints/ssh_keys.h"

namespace sf::api {
namespace {

bool MayAddSshKeys(const endpoints::Operation& endpoint) {
  return (endpoint.method == endpoints::kPost || endpoint.method == endpoints::kPut) &&
         endpoint.form == Form::kJson && endpoint.id != endpoints::kRemoveSshKey.id;
}

}  // namespace

std::vector<Route> AllRoutes() {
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
        devices::AddRoutes,      status::AddRoutes,           client_program::AddRoutes,
        restore::AddRoutes,      lab_deadlines::AddRoutes,    sso::AddRoutes}) {
    add(table);
  }
  return table.routes;
}

Api::Api(ApiOptions options)
    : context(std::move(options)),
      router(context.auth, context.node_tokens, context.rows, context.metrics) {
  router.DelegateBy(std::bind_front(&Delegation::Try, &context.delegation));
  for (const Route& route : AllRoutes()) {
    router.Add(route,
               [this, handler = route.handler, find_node = route.answered_by,
                may_add_ssh_keys = MayAddSshKeys(route.endpoint)](const Call& call) -> Answer {
                 const NodeId node =
                     find_node == kAnyNode ? context.self : TRY(find_node(context, call));
                 Answer answer =
                     node == context.self ? handler(context, call) : context.forward.To(node, call);
                 if (may_add_ssh_keys && answer && answer->status == 200 &&
                     ReadField<bool>(call.body, "dry_run") != true)
                   log::IfFailed("recording SSH keys",
                                 control::NoteSshKeysInRequest(context.control, call.body));
                 return answer;
               });
  }
  const auto& log_ins = context.auth.figures();
  context.metrics.Counter(
      "shakenfist_logins_total",
      "Login attempts by result; refused: rate-limited without checking the key.", "result",
      {{"good", log_ins.good}, {"wrong", log_ins.wrong}, {"refused", log_ins.refused}});
  context.metrics.Counter("shakenfist_api_requests_busy_total",
                          "Requests rejected because too many of their kind were in progress.",
                          "what",
                          {{"uploads", context.arriving_uploads.refused()},
                           {"downloads", context.downloads.refused()},
                           {"copies", context.copies.refused()},
                           {"forwards", context.forward.slots().refused()},
                           {"streams", context.streams.slots().refused()}});
}

}  // namespace sf::api
