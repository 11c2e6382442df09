// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/drive_keys.h"

#include "compute/instance_files.h"
#include "images/config_drive.h"

namespace sf::reconcile {

std::set<InstanceId> DriveKeys::Outdated(const std::vector<Instance>& instances) {
  const std::lock_guard lock(mutex_);
  auto known = std::exchange(updated_for_, {});
  std::set<InstanceId> outdated;
  for (const Instance& instance : instances) {
    auto last = known.extract(instance.uuid);
    if (!last || last.mapped() != instance.spec.ssh_key.value_or(""))
      outdated.insert(instance.uuid);
    updated_for_.insert(std::move(last));
  }
  return outdated;
}

Result<void> DriveKeys::Update(const Instance& instance) {
  const compute::InstanceFiles files(instances_folder_, instance.uuid);
  const std::string keys = instance.spec.ssh_key.value_or("");
  for (const auto& drive : {files.config_drive(), files.open_config_drive()}) {
    auto done = images::RemoveOtherSshKeys(drive, keys);
    if (!done && done.error().code != Code::kNotFound && done.error().code != Code::kCorrupt)
      return done;
  }
  const std::lock_guard lock(mutex_);
  updated_for_[instance.uuid] = keys;
  return {};
}

}  // namespace sf::reconcile
