// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/id.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Returns kConflict if an instance of `owner` has this name, unless it is being deleted. A
/// concurrent request may still take the name.
Result<void> CheckNameIsFree(Session& session, const NamespaceId& owner, const std::string& name);

/// The same for a name that this transaction has just given to `holder`. It waits for other
/// transactions that have written the name. If they wait, too, the database ends all but one.
Result<void> ClaimName(Session& session, const NamespaceId& owner, const std::string& name,
                       const InstanceId& holder);

}  // namespace sf::store
