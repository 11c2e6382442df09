// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/tags.h"

#include <string>

#include "node/base/text.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

Result<nlohmann::json> AdditionOf(const Arguments& given) {
  return ToApi(TagChange{.add = TRY(NewTagsIn(given, "tags"))});
}

Result<nlohmann::json> RemovalOf(const Arguments& given) {
  return ToApi(TagChange{.remove = All(given, "tags")});
}

}  // namespace

Result<Tags> NewTagsIn(const Arguments& given, std::string_view key) {
  Tags tags;
  for (const std::string& word : All(given, key)) {
    tags.emplace_back(Trimmed(word));
    TRY(CheckNewTag(tags.back()));
  }
  return tags;
}

Tags TagsInUse(ApiClient& client) {
  Tags tags;
  const auto query = In<InstanceQuery>(client.name_space());
  for (const InstanceView& one :
       client.Call(endpoints::kListInstances, {}, query).value_or(std::vector<InstanceView>()))
    tags.append_range(TagsOf(one.metadata));
  return tags;
}

std::vector<Verb> TagVerbs() {
  // An older release may have stored an empty tag.
  const std::vector<Parameter> parameters = {
      {"instance", "its name or UUID"}, MayBeEmpty({"tags", "one or more tags", {}, Type::kMany})};
  return {
      MakeVerb("tag", endpoints::kChangeTags, "Add tags to an instance, and print all its tags.",
               "tag web1 staging", Lines(), parameters, &AdditionOf),
      MakeVerb("untag", endpoints::kChangeTags,
               "Remove tags from an instance, and print the remaining ones.", "untag web1 staging",
               Lines(), parameters, &RemovalOf)};
}

}  // namespace sf::cli
