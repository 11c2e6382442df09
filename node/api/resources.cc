// SPDX-License-Identifier: Apache-2.0
#include "node/api/resources.h"

#include "node/types/codec.h"

namespace sf::api {

Result<Owners> ListedOwners(const Call& call, const ListScope& scope) {
  const std::optional<NamespaceId> owner =
      scope.name_space ? NamespaceId(*scope.name_space) : call.caller.DefaultScope();
  if (owner && !call.caller.Owns(*owner))
    return Fail(Code::kNotFound, "namespace {:.63} not found", *owner);
  if (!owner || !scope.children) return Owners{owner};
  const std::vector<NamespaceId> family = call.rows.picture->WithChildren(*owner);
  return Owners(family.begin(), family.end());
}

}  // namespace sf::api
