// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

namespace sf::cli {

Verb RemoveKeyVerb();

}  // namespace sf::cli
