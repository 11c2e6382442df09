// SPDX-License-Identifier: Apache-2.0
// /apply-lock lets clients that change a whole namespace take turns.
#include "node/types/apply_lock.h"

#include "node/api/resources.h"
#include "node/control/access/apply_lock.h"
#include "node/types/codec.h"
#include "node/types/endpoints/service.h"

namespace sf::api::apply_lock {
namespace {

using control::LockChange;

template <LockChange Change>
Result<void> ChangeLock(Context& api, const Call& call, const ApplyLockRequest& request) {
  return control::ChangeApplyLock(api.control, call.caller, request, Change);
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kTakeApplyLock, ChangeLock<LockChange::kTake>);
  table.Add(endpoints::kRenewApplyLock, ChangeLock<LockChange::kRenew>);
  table.Add(endpoints::kReleaseApplyLock, ChangeLock<LockChange::kRelease>);
}

}  // namespace sf::api::apply_lock
