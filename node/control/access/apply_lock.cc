// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/apply_lock.h"

#include "node/base/uuid.h"
#include "node/types/error.h"

namespace sf::control {

Result<void> ChangeApplyLock(Context& context, const Caller& caller,
                             const ApplyLockRequest& request, LockChange change) {
  if (!IsUuid(request.holder)) return WrongField("holder", "is not a UUID");
  const auto name_space = ManagedNamespace(caller, request.name_space);
  if (!name_space) return InField("namespace", std::unexpected(name_space.error()));
  store::ApplyLockStore& locks = context.store.apply_locks;
  if (change == LockChange::kTake) return locks.Take(*name_space, request.holder);
  if (change == LockChange::kRenew) return locks.Renew(*name_space, request.holder);
  return locks.Release(*name_space, request.holder);
}

}  // namespace sf::control
