// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/cli/client.h"

namespace sf::cli {

/// Gives a verb of instances the flags --tag and --children.
Verb WithTagSelection(Verb verb);

/// Names an object of a command that has several.
struct Target {
  std::string reference;  ///< for requests
  std::string label;      ///< for people
};

/// Returns the instances that --tag selects for `verb`, after naming them. For a deletion, it asks
/// first. kNotFound if there are none.
Result<std::vector<Target>> SelectByTag(ApiClient& client, const Verb& verb,
                                        const Arguments& given);

}  // namespace sf::cli
