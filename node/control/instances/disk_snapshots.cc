// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/disk_snapshots.h"

#include "node/control/instances/architecture_fit.h"
#include "node/control/instances/instance_create.h"

namespace sf::control {
namespace {

/// Returns all disks and the firmware's variables, one of them, or by default the first disk.
std::vector<std::string> DevicesToCopy(const Instance& instance, const SnapshotRequest& wanted) {
  constexpr const char* kVariables = "nvram";
  std::vector<std::string> devices;
  for (const InstanceDisk& disk : instance.disks) {
    if (disk.type == "cdrom") continue;
    if (wanted.device ? disk.device == *wanted.device : wanted.all || devices.empty())
      devices.push_back(disk.device);
  }
  const bool has_variables = AsGiven(instance.spec.architecture, instance.spec).uefi;
  if (has_variables && (wanted.device ? *wanted.device == kVariables : wanted.all))
    devices.emplace_back(kVariables);
  return devices;
}

/// Returns a warning for each earlier snapshot that new ones of `devices` will displace.
Result<std::vector<std::string>> Displaced(store::Store& store, const Instance& instance,
                                           const std::vector<std::string>& devices) {
  std::vector<std::string> warnings;
  for (const std::string& device : devices) {
    for (const Artifact& earlier :
         TRY(store.artifacts.List({.source_url = SnapshotUrl(instance.uuid, device)}))) {
      if (std::ssize(earlier.versions) < earlier.max_versions) continue;
      warnings.push_back(fmt::format(
          "this deletes the oldest snapshot of {}, blob {}, because max_versions of artifact {} is "
          "{}",
          device, earlier.versions.front().blob.uuid, earlier.uuid, earlier.max_versions));
    }
  }
  return warnings;
}

}  // namespace

Result<std::vector<Snapshot>> RequestDiskSnapshots(Context& context, const Request& request,
                                                   const Instance& instance,
                                                   const SnapshotRequest& wanted) {
  TRY(CheckIsCreated(instance));
  const std::vector<std::string> devices = DevicesToCopy(instance, wanted);
  if (wanted.device && wanted.all)
    request.warnings.emplace_back("all has no effect together with device");
  std::vector<Snapshot> requested;
  if (devices.empty()) {
    request.warnings.push_back(fmt::format("no snapshot is taken, because {} has no disk{}{:.40}",
                                           instance.spec.name, wanted.device ? " " : "",
                                           wanted.device.value_or("")));
    return requested;
  }
  // In one transaction, no snapshot is finished between the request and the count.
  std::vector<std::string> displaced;
  TRY(context.store.Together(store::Finish::kCommit, [&](store::Store& store) -> Result<void> {
    requested = TRY(store.snapshots.Request(instance, devices, wanted.thin));
    displaced = TRY(Displaced(store, instance, devices));
    return {};
  }));
  request.warnings.insert(request.warnings.end(), displaced.begin(), displaced.end());
  context.wake(instance.node);
  return requested;
}

}  // namespace sf::control
