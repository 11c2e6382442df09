// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace sf {

using JsonObject = std::map<std::string, nlohmann::json>;

/// Holds the names and values that the owner of an object has given it.
struct MetadataView : JsonObject {
  static constexpr std::string_view kSchema = "Metadata";
  static constexpr std::string_view kExample = R"({"owner": "ops"})";
};

}  // namespace sf
