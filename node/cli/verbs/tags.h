// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/types/tags.h"

namespace sf::cli {

/// Returns the tags that were typed for the parameter `key`. kInvalid if one cannot be added.
Result<Tags> NewTagsIn(const Arguments& given, std::string_view key);

/// Returns the verbs tag and untag.
std::vector<Verb> TagVerbs();

/// Returns the tags of the namespace's instances, for completion; none after an error.
Tags TagsInUse(ApiClient& client);

}  // namespace sf::cli
