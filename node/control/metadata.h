// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "node/base/result.h"
#include "node/store/metadata.h"

namespace sf::control {

/// Checks an entry of the metadata of any object.
Result<void> CheckMetadata(const std::string& key, const nlohmann::json& value);
/// Checks an entry of an instance's metadata: `tags` and `affinity` have a fixed format.
Result<void> CheckInstanceMetadata(const std::string& key, const nlohmann::json& value);
/// Checks all entries of the field `metadata` of a request.
Result<void> CheckAllMetadata(const nlohmann::json& metadata, decltype(&CheckMetadata) check);

/// Stores the entries in which `to` differs from `from`. Other entries of the object stay.
Result<void> ChangeMetadata(store::Store& store, const store::MetadataTable& table,
                            const std::string& object, const nlohmann::json& from,
                            const nlohmann::json& to);

}  // namespace sf::control
