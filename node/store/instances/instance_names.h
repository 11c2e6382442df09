// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/id.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Returns kConflict if an instance of `owner` has this name, unless it is being deleted. Only the
/// lock of the namespace keeps a concurrent request from taking the name.
Result<void> CheckNameIsFree(Session& session, const NamespaceId& owner, const std::string& name);

}  // namespace sf::store
