// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/lab_deadlines.h"

#include "node/types/error.h"
#include "node/types/lab_owner.h"

namespace sf::control {

Result<void> SetLabDeadline(Context& context, const Caller& caller,
                            const LabDeadlineRequest& request) {
  // Trust alone gives no right to delete an instance.
  const NamespaceId owner(request.name_space.value_or(caller.name_space.value));
  if (!caller.Owns(owner))
    return InField("namespace", Fail(Code::kNotFound, "namespace {:.63} not found", owner));
  if (request.name.size() > kMaxLabNameBytes)
    return WrongField("name", "must have at most {} bytes for a deadline", kMaxLabNameBytes);
  if (request.delete_after_s > 0 && request.delete_after_s < kShortestNoticeS)
    return WrongField("delete_after", "must be at least a minute, or never");
  return context.store.lab_deadlines.Set({owner, request.name}, request.delete_after_s);
}

}  // namespace sf::control
