// SPDX-License-Identifier: Apache-2.0
// /dry-run tries several changes together, and makes none.
#include "node/control/dry_run.h"

#include "node/api/resources.h"
#include "node/types/codec.h"

namespace sf::api::dry_run {
namespace {

Answer Try(Context& api, const Call& call) {
  const nlohmann::json* const given = Fields(call.body).Any("steps");
  if (given == nullptr) return WrongField("steps", "is missing");
  const auto steps = TRY(ReadRequest<std::vector<DryRunStep>>(*given, "steps"));
  return Json(ToApi(TRY(control::TrySteps(api.control, call.caller, steps))));
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back(Delegable({"POST", "/dry-run", Try, Access::kUser, kAnyNode, Form::kRead}));
}

}  // namespace sf::api::dry_run
