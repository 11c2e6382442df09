// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/control/context.h"
#include "node/types/key_history.h"

// Whoever has set another key or a trust still knows its secret, or can use it. So a deletion
// returns kConflict until its request says what becomes of those. The caller's own key never
// counts, and is never deleted along with another, so that the rotation of a key locks nobody out.
namespace sf::control {

Result<DeletedKey> DeleteKey(Context& context, const Caller& caller, const Namespace& space,
                             const std::string& name, const KeyDeletion& wanted);

/// Deletes her keys in all namespaces. It also finds what she has set if she has none left.
Result<DeletedKey> RemovePerson(Context& context, const Caller& caller, const std::string& email,
                                const KeyDeletion& wanted);

}  // namespace sf::control
