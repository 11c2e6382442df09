// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"
#include "node/types/key_history.h"

// These verbs of `sf namespace` concern its keys.
namespace sf::cli {

/// Returns a line for each kind of access that the key or person `deleted` has left, with its
/// remedy.
std::vector<std::string> DescribeGrants(const KeyGrantsView& grants, const std::string& deleted);

Verb ListKeysVerb();
Verb AddKeyVerb();
Verb UpdateKeyVerb();
Verb DeleteKeyVerb();

}  // namespace sf::cli
