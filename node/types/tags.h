// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"
#include "node/types/field.h"

namespace sf {

/// This key of an instance's metadata holds the list of its tags.
inline constexpr const char* kTagsKey = "tags";

using Tags = std::vector<std::string>;

/// Returns the tags in `value`, which is the metadata's entry or null.
Tags ReadTags(const nlohmann::json& value);
Tags TagsOf(const nlohmann::json& metadata);
bool HasTag(const nlohmann::json& metadata, std::string_view tag);

/// Returns kInvalid unless a list can show `tag`, and a person can type it. The metadata itself
/// accepts any text.
Result<void> CheckNewTag(const std::string& tag);
/// Checks those of the `wanted` tags that are not `present` already. kInvalid blames `field`.
Result<void> CheckNewTags(const Tags& present, const Tags& wanted, const std::string& field);

struct TagChange {
  static constexpr std::string_view kExample = R"({"add": ["lesson4"], "remove": ["lesson3"]})";

  Tags add = {};
  Tags remove = {};

  /// Keeps the order of `tags`, and adds none twice.
  Tags AppliedTo(Tags tags) const;
};

void ListApiFields(TagChange& request, auto field) {
  constexpr std::size_t kMaxTags = 100;
  field("add", request.add, {.about = "Tags to add, after the removals", .most_entries = kMaxTags});
  field("remove", request.remove,
        {.about = "Tags to remove. A missing one is not an error", .most_entries = kMaxTags});
}

}  // namespace sf
