// SPDX-License-Identifier: Apache-2.0
#include "node/api/openapi/typed_schemas.h"

#include <limits>
#include <string>
#include <type_traits>

#include "node/base/check.h"
#include "node/types/apply_lock.h"
#include "node/types/change.h"
#include "node/types/codec.h"
#include "node/types/device.h"
#include "node/types/group.h"
#include "node/types/image.h"
#include "node/types/instance_view.h"
#include "node/types/network.h"

namespace sf::api {
namespace {

using nlohmann::ordered_json;

enum class Direction : std::uint8_t { kRequest, kAnswer };

/// Returns the type of a member, in the notation that the first field of openapi.json explains.
template <class T>
std::string TypeOf(const FieldRules& rules) {
  if constexpr (ApiType<T>) {
    return std::string(T::kSchema);
  } else if constexpr (OptionalValue<T>) {
    return TypeOf<typename T::value_type>(rules) + "?";
  } else if constexpr (ListValue<T>) {
    return "[" + TypeOf<typename T::value_type>(rules) + "]";
  } else if constexpr (HasNames<T>) {
    std::string names;
    for (const auto& each : NamesOf(T()))
      names += fmt::format("{}{}", names.empty() ? "=" : " ", each.name);
    return names;
  } else if constexpr (std::is_same_v<T, bool>) {
    return "boolean";
  } else if constexpr (std::is_integral_v<T>) {
    return rules.least == FieldRules().least
               ? "integer"
               : fmt::format("integer>={}<={}", rules.least, rules.most);
  } else if constexpr (std::is_floating_point_v<T>) {
    return "number";
  } else {
    return std::is_same_v<T, std::string> ? "string" : std::string(rules.shape);
  }
}

std::string Explanation(const FieldRules& rules, const nlohmann::json& usual) {
  std::string text(rules.about);
  const auto add = [&text](const std::string& sentence) {
    text += (text.empty() ? "" : ". ") + sentence;
  };
  if (!usual.empty() && usual != nlohmann::json("") && !usual.is_object())
    add("Default: " + usual.dump());
  if (rules.most_entries != FieldRules().most_entries)
    add(fmt::format("At most {} entries", rules.most_entries));
  return text.empty() ? "" : ": " + text;
}

template <ApiType T>
void AddSchema(ordered_json& schemas, Direction direction) {
  ordered_json& schema = schemas[std::string(T::kSchema)];
  T usual;
  ListApiFields(usual, [&](const char* key, const auto& member, const FieldRules& rules) {
    const bool has_default = direction == Direction::kRequest && !rules.required;
    std::string type = TypeOf<std::remove_cvref_t<decltype(member)>>(rules);
    if (has_default && !type.ends_with('?')) type += '?';
    schema["fields"][fmt::format("{}{}", key, has_default || rules.omitted_if_unset ? "?" : "")] =
        type + Explanation(rules, has_default ? ToApi(member) : nlohmann::json());
  });
  SF_CHECK(schema.contains("example"));
  if (direction == Direction::kRequest) return;
  const auto example = ReadAnswer<T>(nlohmann::json::parse(schema["example"].dump()));
  SF_CHECK(example.has_value());
  schema["example"] = ordered_json::parse(ToApi(*example).dump());
}

/// Adds the fields that tell a node what to do with a request, and makes the schema for a PUT.
void AddInstructions(ordered_json& schemas, const std::string& noun) {
  ordered_json update = schemas[noun + "Create"];
  update["fields"]["replace?"] =
      "boolean: Allow a change that replaces the object or deletes disks";
  update["fields"]["dry_run?"] = "boolean: Check all that the real call checks, and change nothing";
  schemas[noun + "Update"] = std::move(update);
}

}  // namespace

void AddTypedSchemas(ordered_json& schemas) {
  AddSchema<DiskSpec>(schemas, Direction::kRequest);
  AddSchema<VideoSpec>(schemas, Direction::kRequest);
  AddSchema<InterfaceCreate>(schemas, Direction::kRequest);
  AddSchema<PortCreate>(schemas, Direction::kRequest);
  AddSchema<InstancePortCreate>(schemas, Direction::kRequest);
  AddSchema<MemberCreate>(schemas, Direction::kRequest);
  AddSchema<InstanceCreate>(schemas, Direction::kRequest);
  AddSchema<DnsEntry>(schemas, Direction::kRequest);
  AddSchema<NetworkCreate>(schemas, Direction::kRequest);
  AddSchema<GroupCreate>(schemas, Direction::kRequest);
  AddSchema<DryRunStep>(schemas, Direction::kRequest);
  AddSchema<ApplyLockRequest>(schemas, Direction::kRequest);
  for (const char* const noun : {"Instance", "Network", "Group"}) AddInstructions(schemas, noun);
  schemas["InstanceCreate"]["fields"]["dry_run?"] =
      "boolean: Check all that the real call checks, and create nothing. The answer is a Placement";
  schemas["InstanceCreate"]["fields"]["password?"] =
      "boolean?: Make a password, which cloud-init gives to the image's default user. Only the "
      "answer to this request shows it";

  AddSchema<DiskView>(schemas, Direction::kAnswer);
  AddSchema<PublishedPort>(schemas, Direction::kAnswer);
  AddSchema<PublicAddress>(schemas, Direction::kAnswer);
  AddSchema<InterfaceView>(schemas, Direction::kAnswer);
  AddSchema<LoginView>(schemas, Direction::kAnswer);
  AddSchema<InstanceView>(schemas, Direction::kAnswer);
  AddSchema<NetworkView>(schemas, Direction::kAnswer);
  AddSchema<GroupMemberView>(schemas, Direction::kAnswer);
  AddSchema<GroupView>(schemas, Direction::kAnswer);
  AddSchema<ImageView>(schemas, Direction::kAnswer);
  AddSchema<DeviceView>(schemas, Direction::kAnswer);
  AddSchema<Difference>(schemas, Direction::kAnswer);
  AddSchema<ChangeView>(schemas, Direction::kAnswer);
  AddSchema<StepOutcome>(schemas, Direction::kAnswer);
  schemas["Error"]["fields"]["reason"] =
      TypeOf<Reason>({}) + ": For programs. Later releases may add reasons";
}

}  // namespace sf::api
