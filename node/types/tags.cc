// SPDX-License-Identifier: Apache-2.0
#include "node/types/tags.h"

#include <algorithm>

#include "node/base/text.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf {
namespace {

/// A tag that a script has read from a file may end in a carriage return.
bool IsSameTag(std::string_view one, std::string_view other) {
  return Trimmed(one) == Trimmed(other);
}

}  // namespace

Tags ReadTags(const nlohmann::json& value) {
  Tags tags;
  if (!value.is_array()) return tags;
  for (const nlohmann::json& tag : value) {
    if (tag.is_string()) tags.push_back(tag.get<std::string>());
  }
  return tags;
}

Tags TagsOf(const nlohmann::json& metadata) {
  const auto found = metadata.find(kTagsKey);
  return found == metadata.end() ? Tags() : ReadTags(*found);
}

bool HasTag(const nlohmann::json& metadata, std::string_view tag) {
  const auto is_it = [tag](const std::string& own) { return IsSameTag(own, tag); };
  return !Trimmed(tag).empty() && std::ranges::any_of(TagsOf(metadata), is_it);
}

Result<void> CheckNewTag(const std::string& tag) {
  constexpr std::size_t kMaxBytes = 255;
  if (tag.empty() || tag.size() > kMaxBytes)
    return Fail(Code::kInvalid, "a tag must be 1 to {} bytes long", kMaxBytes);
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  if (std::ranges::any_of(tag, is_control) || Trimmed(tag) != tag) {
    return Fail(Code::kInvalid,
                "a tag must not contain control characters, or begin or end with a space");
  }
  if (tag.contains(','))
    return Fail(Code::kInvalid, "tag '{}' contains a comma; specify each tag separately", tag);
  return CheckIsNoFormula(tag, "tag");
}

Result<void> CheckNewTags(const Tags& present, const Tags& wanted, const std::string& field) {
  for (const std::string& tag : wanted) {
    if (std::ranges::contains(present, tag)) continue;
    if (const auto checked = CheckNewTag(tag); !checked)
      return InField(field, std::unexpected(checked.error()));
  }
  return {};
}

Tags TagChange::AppliedTo(Tags tags) const {
  for (const std::string& tag : remove)
    std::erase_if(tags, [&tag](const std::string& own) { return IsSameTag(own, tag); });
  for (const std::string& tag : add) {
    if (!std::ranges::contains(tags, tag)) tags.push_back(tag);
  }
  return tags;
}

}  // namespace sf
