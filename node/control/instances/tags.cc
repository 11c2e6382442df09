// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/tags.h"

#include <fmt/format.h>

#include "node/base/json_text.h"
#include "node/store/metadata.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"
#include "node/types/lab_owner.h"

namespace sf::control {
namespace {

void WarnIfTagsDoNotLast(const Instance& instance, std::vector<std::string>& warnings) {
  const std::string& name = instance.spec.name;
  if (!instance.member.group.empty()) {
    warnings.push_back(fmt::format(
        "{} is a member of a group, so its replacement will have the tags of the group", name));
  } else if (instance.metadata.contains(kLabOwner)) {
    warnings.push_back(
        fmt::format("{} belongs to the lab file {:.100}, so the next sf apply resets its tags to "
                    "those in metadata.tags of that file",
                    name, TextAt(instance.metadata, kLabOwner)));
  }
}

Result<void> CheckTagChange(const Instance& instance, const TagChange& change) {
  const Tags present = TagsOf(instance.metadata);
  TRY(CheckNewTags(present, change.add, "add"));
  for (const std::string& tag : change.remove) {
    if (TagChange{.remove = {tag}}.AppliedTo(present) != present) continue;
    return InField("remove", Fail(Code::kNotFound, "tag '{:.60}' not found on instance {}", tag,
                                  instance.spec.name));
  }
  return {};
}

}  // namespace

Result<Tags> ChangeTags(Context& context, const Instance& instance, const TagChange& change,
                        std::vector<std::string>& warnings) {
  if (IsEnding(instance.state))
    return Fail(Code::kConflict, "instance {} is {}", instance.uuid, ToString(instance.state));
  TRY(CheckTagChange(instance, change));
  Tags tags;
  const auto edit = [&](const nlohmann::json& stored) {
    tags = change.AppliedTo(ReadTags(stored));
    return tags.empty() ? nlohmann::json() : nlohmann::json(tags);
  };
  if (TRY(store::EditMetadata(context.store, store::kInstanceMetadata, instance.uuid.value,
                              kTagsKey, edit)))
    WarnIfTagsDoNotLast(instance, warnings);
  return tags;
}

}  // namespace sf::control
