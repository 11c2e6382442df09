// SPDX-License-Identifier: Apache-2.0
// /apply-lock lets clients that change a whole namespace take turns.
#include "node/types/apply_lock.h"

#include "node/api/resources.h"
#include "node/base/uuid.h"
#include "node/types/codec.h"

namespace sf::api::apply_lock {
namespace {

using store::ApplyLockStore;

template <auto Change>
Answer ChangeLock(Context& api, const Call& call) {
  const auto request = TRY(ReadRequest<ApplyLockRequest>(call.body));
  if (!IsUuid(request.holder)) return WrongField("holder", "is not a UUID");
  const NamespaceId name_space(request.name_space.value_or(call.caller.name_space.value));
  if (!call.caller.Manages(name_space))
    return InField("namespace", Fail(Code::kNotFound, "namespace {:.63} not found", name_space));
  TRY((api.store.apply_locks.*Change)(name_space, request.holder));
  return Json(nullptr);
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"POST", "/apply-lock", ChangeLock<&ApplyLockStore::Take>});
  table.push_back({"PUT", "/apply-lock", ChangeLock<&ApplyLockStore::Renew>});
  table.push_back({"DELETE", "/apply-lock", ChangeLock<&ApplyLockStore::Release>});
}

}  // namespace sf::api::apply_lock
