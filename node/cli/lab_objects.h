// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/types/group.h"
#include "node/types/instance_view.h"
#include "node/types/network.h"

namespace sf::cli {

/// The key in the metadata whose value is the name of the file that owns an object.
inline constexpr const char* kOwner = "sf-apply";

/// The objects of a namespace, without those that are being deleted.
struct LabObjects {
  std::vector<NetworkView> networks;
  std::vector<InstanceView> instances;  ///< also the members of groups
  std::vector<GroupView> groups;
  std::vector<InstanceView> leaving = {};  ///< the instances that are being deleted
};

/// The name of the file that has made the object with this metadata; null if none has.
inline nlohmann::json OwnerIn(const nlohmann::json& metadata) {
  return metadata.value(kOwner, nlohmann::json());
}

/// The file that would make `present`. `dns` has the records of its networks, by UUID. Pure.
nlohmann::json ToLab(const LabObjects& present,
                     const std::map<std::string, std::vector<DnsEntry>>& dns,
                     const std::string& name);

}  // namespace sf::cli
