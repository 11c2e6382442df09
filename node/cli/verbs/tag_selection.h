// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/cli/client.h"

namespace sf::cli {

/// Gives a verb of instances the flags --tag and --children.
Verb WithTagSelection(Verb verb, TagSelection selection = TagSelection::kAll);

/// Returns the instances that --tag selects for `verb`. kNotFound if none has the tag.
Result<std::vector<Target>> SelectByTag(ApiClient& client, const Verb& verb,
                                        const Arguments& given);

/// Returns "web1, web2".
std::string LabelsOf(const std::vector<Target>& targets);

}  // namespace sf::cli
