// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// Returns the flags that every command takes.
const std::vector<Parameter>& GlobalFlags();

/// Returns the flag of `verb` with this name, or else the global one, or null. `verb` may be null.
const Parameter* FindFlag(const Verb* verb, std::string_view name);

/// These read the values of GlobalFlags().
Flags LoginFlagsIn(const Arguments& globals);
Style StyleIn(const Arguments& globals);

}  // namespace sf::cli
