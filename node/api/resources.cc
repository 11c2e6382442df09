// SPDX-License-Identifier: Apache-2.0
#include "node/api/resources.h"

#include "node/types/codec.h"

namespace sf::api {

Result<std::optional<NamespaceId>> ListedNamespace(const Call& call,
                                                   const std::optional<std::string>& named) {
  if (!named) return call.caller.IsAdmin() ? std::nullopt : std::optional(call.caller.name_space);
  if (call.caller.Owns(NamespaceId(*named))) return NamespaceId(*named);
  return Fail(Code::kNotFound, "namespace {:.63} not found", *named);
}

}  // namespace sf::api
