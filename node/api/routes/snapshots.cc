// SPDX-License-Identifier: Apache-2.0
// /instances/{ref}/snapshot: requests become rows, and the instance's node copies the disks.
#include "node/api/resources.h"
#include "node/control/instances/architecture_fit.h"
#include "node/control/instances/instance_create.h"

namespace sf::api::snapshots {
namespace {

using nlohmann::json;

/// The memory of the firmware, which is not a disk.
constexpr char kNvram[] = "nvram";

/// The requested devices: all disks and the nvram, one of them, or by default the first disk.
std::vector<std::string> Wanted(const Instance& instance, bool all,
                                const std::optional<std::string>& device) {
  std::vector<std::string> devices;
  for (const InstanceDisk& disk : instance.disks) {
    if (disk.type == "cdrom") continue;
    const bool wanted = device ? disk.device == *device : all || devices.empty();
    if (wanted) devices.push_back(disk.device);
  }
  const bool has_nvram = control::AsGiven(instance.spec.architecture, instance.spec).uefi;
  if (has_nvram && (device ? *device == kNvram : all)) devices.emplace_back(kNvram);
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

/// Runs on the node of the instance. If that is away, the call must fail: a snapshot that is taken
/// when the node is back would be too late.
Answer Take(Context& api, const Call& call) {
  const Instance instance = TRY(instances::Resolve(api, call));
  TRY(control::CheckIsCreated(instance));
  const Fields fields(call.body);
  const bool all = TRY(fields.Flag("all", false));
  const auto device = TRY(fields.NonEmpty("device"));
  // A node with an older release would delete the image below the copy.
  const bool thin = TRY(fields.Flag("thin", false)) &&
                    api.store.nodes.CheckAllKnow(store::kThinSchema).has_value();
  const std::vector<std::string> devices = Wanted(instance, all, device);
  if (device) call.Ignores({"all"}, "together with device");
  if (!thin) call.Ignores({"thin"}, "until all nodes are upgraded");
  json answer = json::object();
  if (devices.empty()) {
    call.warnings.push_back(fmt::format("no snapshot is taken, because {} has no disk{}{:.40}",
                                        instance.spec.name, device ? " " : "",
                                        device.value_or("")));
    return Json(answer);
  }
  // In one transaction, no snapshot is finished between the request and the count.
  std::vector<Snapshot> requested;
  std::vector<std::string> displaced;
  TRY(api.store.Together(store::Finish::kCommit, [&](store::Store& store) -> Result<void> {
    requested = TRY(store.snapshots.Request(instance, devices, thin));
    displaced = TRY(Displaced(store, instance, devices));
    return {};
  }));
  call.warnings.insert(call.warnings.end(), displaced.begin(), displaced.end());
  for (const Snapshot& snapshot : requested) {
    answer[snapshot.device] = {{"source_url", SnapshotUrl(snapshot.instance, snapshot.device)},
                               {"artifact_uuid", snapshot.artifact.value},
                               {"blob_uuid", snapshot.blob.value}};
  }
  api.wake(instance.node);
  return Json(answer);
}

Answer List(Context& api, const Call& call) {
  return Json(ViewAll(TRY(api.store.snapshots.List(TRY(instances::Resolve(api, call))))));
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/instances/{ref}/snapshot", List});
  table.push_back({"POST", "/instances/{ref}/snapshot", Take, Access::kUser, instances::Host});
}

}  // namespace sf::api::snapshots
