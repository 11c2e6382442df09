// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "node/types/field.h"

namespace sf {

struct MetadataValueRequest {
  static constexpr std::string_view kExample = R"({"value": "ops"})";

  nlohmann::json value = {};
};

void ListApiFields(MetadataValueRequest& request, auto field) {
  field("value", request.value, {.about = "Not null, false, 0 or empty", .required = true});
}

struct MetadataEntryRequest {
  static constexpr std::string_view kExample = R"({"key": "owner", "value": "ops"})";

  std::string key = {};
  nlohmann::json value = {};
};

void ListApiFields(MetadataEntryRequest& request, auto field) {
  field("key", request.key, {.required = true});
  field("value", request.value, {.about = "Not null, false, 0 or empty", .required = true});
}

}  // namespace sf
