// SPDX-License-Identifier: Apache-2.0
// /dry-run tries several changes together, and makes none.
#include "node/control/dry_run.h"

#include "node/api/openapi/unknown_fields.h"
#include "node/api/resources.h"
#include "node/types/codec.h"
#include "node/types/endpoints/service.h"
#include "node/types/group_request.h"
#include "node/types/instance_request.h"
#include "node/types/network_request.h"

namespace sf::api::dry_run {
namespace {

/// Returns the type of the request that the real step would have.
const Shape* ShapeOfRequest(const DryRunStep& step) {
  if (step.kind == ObjectKind::kNetwork)
    return step.uuid ? ShapeOf<NetworkUpdate>() : ShapeOf<NetworkCreate>();
  if (step.kind == ObjectKind::kGroup)
    return step.uuid ? ShapeOf<GroupUpdate>() : ShapeOf<GroupCreate>();
  return step.uuid ? ShapeOf<InstanceUpdate>() : ShapeOf<NewInstanceRequest>();
}

Result<std::vector<StepOutcome>> Try(Context& api, const Call& call, const DryRunRequest& request) {
  for (std::size_t i = 0; i < request.steps.size(); ++i) {
    const DryRunStep& step = request.steps[i];
    TRY(CheckFieldNames(*ShapeOfRequest(step), step.request, fmt::format("steps[{}].request", i)));
  }
  return control::TrySteps(api.control, call.caller, request.steps);
}

}  // namespace

void AddRoutes(RouteTable& table) { table.AddDelegable(endpoints::kTrySteps, Try); }

}  // namespace sf::api::dry_run
