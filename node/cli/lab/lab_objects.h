// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/cli/client.h"
#include "node/types/group.h"
#include "node/types/instance_view.h"
#include "node/types/lab_owner.h"
#include "node/types/network.h"

namespace sf::cli {

/// Holds the objects of a namespace, without those that are being deleted.
struct LabObjects {
  std::vector<NetworkView> networks;
  std::vector<InstanceView> instances;  ///< They include the members of groups.
  std::vector<GroupView> groups;
  std::vector<InstanceView> leaving = {};  ///< These instances are being deleted.
  /// Maps UUIDs to names, also for networks in delete-wait.
  std::map<std::string, std::string> network_names = {};

  /// Returns `ref` itself if it is not the UUID of a network.
  std::string NameOfNetwork(const std::string& ref) const;
};

Result<LabObjects> ReadNamespace(ApiClient& client);

/// Returns the name of the file that made the object with this metadata, or null if no file did.
inline nlohmann::json OwnerIn(const nlohmann::json& metadata) {
  return metadata.value(kLabOwner, nlohmann::json());
}

/// Returns "belongs to the file lab", or "was not created by a lab file".
std::string DescribeOwner(const nlohmann::json& owner);

// These functions format values as a file has them.
std::string ShortMemory(std::int64_t megabytes);  ///< Returns a text such as "512M" or "2G".
std::string ShortTime(std::int64_t seconds);      ///< Returns "90s", "2h", "never" or the like.

}  // namespace sf::cli
