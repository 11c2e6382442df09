// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/model/instance.h"

namespace sf::reconcile {

/// Takes the SSH keys that an instance has lost off its config drive. A guest without cloud-init
/// would install them again at each boot.
///
/// Thread: any.
class DriveKeys {
 public:
  explicit DriveKeys(std::filesystem::path instances_folder)
      : instances_folder_(std::move(instances_folder)) {}

  /// Returns those of this node's `instances` that need Update(), and forgets all other instances.
  std::set<InstanceId> Outdated(const std::vector<Instance>& instances);
  /// A drive that is missing or damaged is no error, because no guest can read a key from it.
  Result<void> Update(const Instance& instance);

 private:
  const std::filesystem::path instances_folder_;
  std::mutex mutex_;
  std::map<InstanceId, std::string> updated_for_;  ///< the `ssh_key` of the last Update()
};

}  // namespace sf::reconcile
