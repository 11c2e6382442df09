// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/disk_snapshots.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include "node/control/instances/instance_create.h"
#include "node/control/instances/named_snapshots.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Returns all parts of a snapshot, one of them, or by default the first disk.
std::vector<std::string> DevicesToCopy(const Instance& instance, const SnapshotRequest& wanted) {
  auto devices = DevicesOfSnapshot(instance).value_or(std::vector<std::string>());
  if (wanted.device) {
    std::erase_if(devices, [&](const std::string& device) { return device != *wanted.device; });
  } else if (!wanted.all && !devices.empty()) {
    devices.resize(1);
  }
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

using InstancesByUuid = std::map<InstanceId, Instance>;

/// Returns the instance `uuid` of `owner`. If it is forgotten, its UUID serves as its name.
Instance InstanceOfUnnamed(const InstancesByUuid& known, const InstanceId& uuid,
                           const NamespaceId& owner) {
  for (const auto& [id, instance] : known) {
    const bool is_related =
        id == uuid || instance.spec.replaces == uuid || instance.spec.lineage == uuid;
    if (is_related && instance.spec.name_space == owner) return instance;
  }
  Instance forgotten;
  forgotten.spec.name = uuid.value;
  forgotten.spec.name_space = owner;
  return forgotten;
}

NamedSnapshot AsNamed(const Artifact& artifact, const Blob& blob, const InstancesByUuid& known) {
  const std::filesystem::path url = artifact.source_url;
  const InstanceId uuid(url.parent_path().filename().string());
  const std::string device = url.filename();
  NamedSnapshot snapshot;
  snapshot.artifact = artifact.uuid;
  snapshot.name = fmt::format("{}{}", kUnnamedPrefix, blob.uuid);
  snapshot.state = "created";
  snapshot.created_at = blob.fetched_at;
  snapshot.parts[device] = blob;
  Instance& then = snapshot.instance = InstanceOfUnnamed(known, uuid, artifact.name_space);
  then.spec.lineage = LineageOf(then);
  then.uuid = uuid;
  then.power_ons = -1;  // It is not known whether the guest has run since.
  then.disks.assign(device == kNvramDevice || device == kTpmDevice ? 0 : 1, InstanceDisk());
  for (InstanceDisk& disk : then.disks) disk.device = device;
  return snapshot;
}

}  // namespace

Result<std::vector<Snapshot>> RequestDiskSnapshots(Context& context, const Request& request,
                                                   const Instance& instance,
                                                   const SnapshotRequest& wanted) {
  TRY(CheckIsCreated(instance));
  const std::vector<std::string> devices = DevicesToCopy(instance, wanted);
  if (wanted.device && wanted.all)
    request.warnings.emplace_back("all has no effect together with device");
  if (devices.empty()) {
    return InField("device", Fail(Code::kNotFound, "{} has no disk{}{:.40}", instance.spec.name,
                                  wanted.device ? " " : "", wanted.device.value_or("")));
  }
  std::vector<Snapshot> requested;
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

Result<std::vector<NamedSnapshot>> UnnamedSnapshots(Context& context,
                                                    const std::optional<NamespaceId>& owner,
                                                    const std::vector<NamedSnapshot>& named) {
  const auto artifacts = TRY(context.store.artifacts.List(
      {.url_pattern = "sf://instance/%", .owner = owner, .type = "snapshot"}));
  std::vector<NamedSnapshot> snapshots;
  if (artifacts.empty()) return snapshots;
  InstancesByUuid known;
  for (const NamedSnapshot& one : named) known[one.instance.uuid] = one.instance;
  for (const Instance& one :
       TRY(context.store.instances.List({.name_space = owner, .with_deleted = true})))
    known[one.uuid] = one;
  for (const Artifact& artifact : artifacts) {
    for (const ArtifactVersion& version : artifact.versions) {
      NamedSnapshot& snapshot = snapshots.emplace_back(AsNamed(artifact, version.blob, known));
      for (const NamedSnapshot& other : named) {
        if (LineageOf(other.instance) == LineageOf(snapshot.instance) &&
            other.created_at <= snapshot.created_at)
          snapshot.position = std::max(snapshot.position, other.position);
      }
    }
  }
  return snapshots;
}

}  // namespace sf::control
