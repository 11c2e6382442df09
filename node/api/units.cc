// SPDX-License-Identifier: Apache-2.0
#include "node/api/units.h"

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/number.h"
#include "node/base/typed_value.h"

namespace sf::api {
namespace {

std::optional<std::int64_t> InUnitOf(std::string_view parent, std::string_view field,
                                     const std::string& text) {
  if (field == "memory") return ToSize(text, std::uint64_t{1} << 20);
  if (field == "disk" || field == "spare_disk" || field == "disk_size" ||
      (parent == "disk" && field == "size"))
    return ToSize(text, kGigabyte);
  if ((field == "delete_after" || field == "every") && text == "never") return 0;
  if (field == "delete_after" || field == "expires_in" || field == "stop_after" || field == "every")
    return ToSeconds(text);
  return std::nullopt;
}

// The limit on the depth of a body also limits this recursion. It never enters metadata.
void ResolveUnitsIn(nlohmann::json& part, std::string_view name) {
  if (part.is_array()) {
    for (nlohmann::json& entry : part) ResolveUnitsIn(entry, name);
  }
  if (!part.is_object()) return;
  for (const auto& [field, value] : part.items()) {
    if (field == "steps" || field == "request" || field == "instance" || field == "limits" ||
        field == "disk" || field == "snapshots")
      ResolveUnitsIn(value, field);
    if (!value.is_string()) continue;
    const auto& text = value.get_ref<const std::string&>();
    // Digits keep their spelling, because older releases compare that of a group's request.
    if (const auto number = InUnitOf(name, field, text); number && !ToNumber<std::int64_t>(text))
      value = *number;
  }
}

}  // namespace

void ResolveUnits(nlohmann::json& body) { ResolveUnitsIn(body, ""); }

}  // namespace sf::api
