// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

namespace sf::cli {

/// `sf namespace invite`: makes a key, and prints how its owner logs in.
inline constexpr std::string_view kParentHelp =
    "parent of the new namespace (default: your own, except for system)";

Verb InviteVerb();

}  // namespace sf::cli
