// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

// These verbs of `sf namespace` concern its keys.
namespace sf::cli {

Verb ListKeysVerb();
Verb AddKeyVerb();
Verb UpdateKeyVerb();
Verb DeleteKeyVerb();

}  // namespace sf::cli
