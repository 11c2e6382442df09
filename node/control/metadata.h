// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include <optional>
#include "node/base/result.h"
#include "node/control/context.h"
#include "node/store/metadata.h"

namespace sf::control {

/// Checks an entry of the metadata of any object.
Result<void> CheckMetadata(const std::string& key, const nlohmann::json& value);
/// Checks an entry of an instance's metadata: `tags` and `affinity` have a fixed format.
Result<void> CheckInstanceMetadata(const std::string& key, const nlohmann::json& value);
/// Checks all entries of the field `metadata` of a request.
Result<void> CheckAllMetadata(const nlohmann::json& metadata, decltype(&CheckMetadata) check);

/// Describes an object that has metadata.
struct Annotated {
  store::MetadataTable table;
  std::string key;  ///< This is the object's key in its table.
  nlohmann::json metadata;
  bool is_instance = false;  ///< Only its `tags` and `affinity` have a meaning.
  NamespaceId holder = {};   ///< For a blob, this namespace owns the metadata.
};

/// Sets an entry of the metadata, or removes it if `value` is unset.
Result<void> SetMetadata(Context& context, const Annotated& object, const std::string& key,
                         const std::optional<nlohmann::json>& value);

/// Stores the entries in which `to` differs from `from`. Other entries of the object stay.
Result<void> ChangeMetadata(store::Store& store, const store::MetadataTable& table,
                            const std::string& object, const nlohmann::json& from,
                            const nlohmann::json& to);

}  // namespace sf::control
