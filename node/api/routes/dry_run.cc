// SPDX-License-Identifier: Apache-2.0
// /dry-run tries several changes together, and makes none.
#include "node/control/dry_run.h"

#include "node/api/resources.h"
#include "node/types/codec.h"
#include "node/types/endpoints/service.h"

namespace sf::api::dry_run {
namespace {

Result<std::vector<StepOutcome>> Try(Context& api, const Call& call, const DryRunRequest& request) {
  return control::TrySteps(api.control, call.caller, request.steps);
}

}  // namespace

void AddRoutes(RouteTable& table) { table.AddDelegable(endpoints::kTrySteps, Try); }

}  // namespace sf::api::dry_run
