// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/instance_names.h"

#include "node/types/error.h"

namespace sf::store {

Result<void> CheckNameIsFree(Session& session, const NamespaceId& owner, const std::string& name) {
  const auto rows =
      TRY(session.Query("SELECT 1 FROM instances WHERE namespace = ? AND name = ?"
                        " AND state NOT IN ('delete-wait', 'deleted') LIMIT 1",
                        owner, name));
  if (rows.empty()) return {};
  return Because(Reason::kNameInUse,
                 InField("name", Fail(Code::kConflict,
                                      "instance {} already exists; choose another name", name)));
}

}  // namespace sf::store
