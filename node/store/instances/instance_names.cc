// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/instance_names.h"

#include "node/types/error.h"

namespace sf::store {
namespace {

Result<void> CheckNoNamesake(Session& session, const NamespaceId& owner, const std::string& name,
                             const InstanceId& besides, std::string_view lock) {
  const auto rows = TRY(session.Query(
      fmt::format("SELECT 1 FROM instances FORCE INDEX (by_name) WHERE namespace = ? AND name = ?"
                  " AND uuid <> ? AND state NOT IN ('delete-wait', 'deleted') LIMIT 1 {}",
                  lock),
      owner, name, besides));
  if (rows.empty()) return {};
  return Because(Reason::kNameInUse,
                 InField("name", Fail(Code::kConflict,
                                      "instance {} already exists; choose another name", name)));
}

}  // namespace

Result<void> CheckNameIsFree(Session& session, const NamespaceId& owner, const std::string& name) {
  return CheckNoNamesake(session, owner, name, InstanceId(), "");
}

Result<void> ClaimName(Session& session, const NamespaceId& owner, const std::string& name,
                       const InstanceId& holder) {
  return CheckNoNamesake(session, owner, name, holder, "LOCK IN SHARE MODE");
}

}  // namespace sf::store
