// SPDX-License-Identifier: Apache-2.0
#include "node/control/metadata.h"

#include <algorithm>

#include "node/control/instances/affinity.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"
#include "node/types/tags.h"

namespace sf::control {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxMetadataKey = 255;
constexpr int kMaxAffinityWeight = 1'000'000;

/// Returns whether `value` means "nothing". Clients send different values for that.
bool IsFalsy(const json& value) {
  return value.is_null() || value == false || value == json("") || value == 0 ||
         (value.is_structured() && value.empty());
}

}  // namespace

Result<void> CheckMetadata(const std::string& key, const json& value) {
  if (key.empty() || key.size() > kMaxMetadataKey) {
    return Fail(Code::kInvalid, "a metadata key must be 1 to {} bytes long", kMaxMetadataKey);
  }
  // No path can contain such a key, so it could not be removed.
  if (std::any_of(key.begin(), key.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; })) {
    return Fail(Code::kInvalid, "a metadata key must not contain control characters");
  }
  if (IsFalsy(value))
    return Fail(Code::kInvalid,
                "metadata {:.60} has no value: the API does not accept false, 0 or an empty value; "
                "send it as a string",
                key);
  return {};
}

Result<void> CheckInstanceMetadata(const std::string& key, const json& value) {
  TRY(CheckMetadata(key, value));
  if (key == "tags") {
    const auto is_text = [](const json& tag) { return tag.is_string(); };
    if (!value.is_array() || !std::all_of(value.begin(), value.end(), is_text)) {
      return Fail(Code::kInvalid, "metadata tags is not a list of strings");
    }
  }
  if (key == "affinity") {
    if (!value.is_object()) return Fail(Code::kInvalid, "metadata affinity is not an object");
    if (HasTagLists(value)) return CheckTagLists(value);
    for (const auto& [tag, weight] : value.items()) {
      // The sum of such weights cannot overflow.
      const auto whole = ToWholeNumber(weight);
      if (!whole || *whole < -kMaxAffinityWeight || *whole > kMaxAffinityWeight) {
        return Fail(Code::kInvalid, "metadata affinity {:.60} is not a whole number from {} to {}",
                    tag, -kMaxAffinityWeight, kMaxAffinityWeight);
      }
    }
  }
  return {};
}

Result<void> CheckAllMetadata(const json& metadata, decltype(&CheckMetadata) check) {
  for (const auto& entry : metadata.items()) {
    const auto checked = check(entry.key(), entry.value());
    if (!checked) return InField("metadata." + entry.key(), std::unexpected(checked.error()));
  }
  return {};
}

Result<void> SetMetadata(Context& context, const Annotated& object, const std::string& key,
                         const std::optional<nlohmann::json>& value) {
  if (value)
    TRY(object.is_instance ? CheckInstanceMetadata(key, *value) : CheckMetadata(key, *value));
  if (value && object.is_instance && key == kTagsKey)
    TRY(CheckNewTags(TagsOf(object.metadata), ReadTags(*value), "value"));
  if (object.holder.empty())
    return store::UpdateMetadata(context.store, object.table, object.key, key, value);
  return store::UpdateBlobMetadata(context.store, object.key, object.holder, object.metadata, key,
                                   value);
}

Result<void> ChangeMetadata(store::Store& store, const store::MetadataTable& table,
                            const std::string& object, const json& from, const json& to) {
  for (const auto& entry : from.items()) {
    if (!to.contains(entry.key()))
      TRY(store::UpdateMetadata(store, table, object, entry.key(), std::nullopt));
  }
  for (const auto& entry : to.items()) {
    if (from.value(entry.key(), json()) == entry.value()) continue;
    TRY(store::UpdateMetadata(store, table, object, entry.key(),
                              std::optional<json>(std::in_place, entry.value())));
  }
  return {};
}

}  // namespace sf::control
