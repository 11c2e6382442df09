// SPDX-License-Identifier: Apache-2.0
// /lab-deadlines has the times at which the objects of lab files are deleted.
#include "node/control/access/lab_deadlines.h"

#include "node/api/resources.h"
#include "node/types/codec.h"
#include "node/types/endpoints/service.h"

namespace sf::api::lab_deadlines {
namespace {

Result<std::vector<LabDeadlineView>> List(Context& api, const Call& call, const Scope& scope) {
  const auto named = TRY(ListedOwners(call, {scope})).front();
  return api.store.lab_deadlines.List(named.value_or(call.caller.name_space));
}

Result<void> Set(Context& api, const Call& call, const LabDeadlineRequest& request) {
  return control::SetLabDeadline(api.control, call.caller, request);
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListLabDeadlines, List);
  table.Add(endpoints::kSetLabDeadline, Set);
}

}  // namespace sf::api::lab_deadlines
