// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/types/group.h"
#include "node/types/instance_view.h"
#include "node/types/network.h"

namespace sf::cli {

class ApiClient;

/// The key in the metadata whose value is the name of the file that owns an object.
inline constexpr const char* kOwner = "sf-apply";

/// The objects of a namespace, without those that are being deleted.
struct LabObjects {
  std::vector<NetworkView> networks;
  std::vector<InstanceView> instances;  ///< also the members of groups
  std::vector<GroupView> groups;
  std::vector<InstanceView> leaving = {};                 ///< the instances that are being deleted
  std::map<std::string, std::string> network_names = {};  ///< by UUID, also of those in delete-wait

  /// `ref` itself, if it is not the UUID of a network.
  std::string NameOfNetwork(const std::string& ref) const;
};

Result<LabObjects> ReadNamespace(ApiClient& client);

/// The name of the file that has made the object with this metadata; null if none has.
inline nlohmann::json OwnerIn(const nlohmann::json& metadata) {
  return metadata.value(kOwner, nlohmann::json());
}

/// "belongs to the file lab", or "was not made by a file".
std::string DescribeOwner(const nlohmann::json& owner);

// These write values as a file has them.
std::string ShortMemory(std::int64_t megabytes);  ///< "512M", "2G"
std::string ShortTime(std::int64_t seconds);      ///< "90s", "2h", "never"

}  // namespace sf::cli
