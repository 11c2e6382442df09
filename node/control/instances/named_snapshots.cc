// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/named_snapshots.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include <ctime>
#include <utility>

#include "node/base/text.h"
#include "node/control/instances/architecture_fit.h"
#include "node/control/instances/instance_create.h"
#include "node/store/features.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::control {
namespace {

NamedSnapshotView ViewOfSnapshot(const NamedSnapshot& snapshot, const Instance& now) {
  const Instance& then = snapshot.instance;
  NamedSnapshotView view;
  view.name = snapshot.name;
  view.artifact_uuid = snapshot.artifact.value;
  view.instance_uuid = then.uuid.value;
  view.state = FromName<SnapshotState>(snapshot.state).value_or(SnapshotState::kError);
  if (!snapshot.error_message.empty()) view.error_message = snapshot.error_message;
  view.created_at = snapshot.created_at;
  view.has_run_since =
      MayRun(then) || MayRun(now) || now.uuid != then.uuid || now.power_ons != then.power_ons;
  view.has_nvram = snapshot.parts.contains(kNvramDevice);
  view.has_tpm = snapshot.parts.contains(kTpmDevice);
  view.copied_bytes = snapshot.copied_bytes;
  view.total_bytes = snapshot.total_bytes;
  for (const auto& [device, blob] : snapshot.parts) {
    view.size += blob.size;
    if (blob.is_missing) view.error_message = kMissingFile;
  }
  for (const InstanceDisk& disk : then.disks) {
    const auto part = snapshot.parts.find(disk.device);
    if (part != snapshot.parts.end())
      view.disks.push_back({disk.device, part->second.uuid.value, part->second.virtual_size});
  }
  return view;
}

}  // namespace

Result<NamedSnapshotView> TakeNamedSnapshot(Context& context, const Request& request,
                                            const Instance& instance,
                                            const NamedSnapshotCreate& asked) {
  if (!IsName(asked.name)) {
    return WrongField("name",
                      "must be 1 to 63 letters, digits, dots, hyphens and underscores, and begin "
                      "with a letter or a digit");
  }
  TRY(context.store.nodes.CheckAllKnow(store::kRestoreSchema));
  TRY(CheckIsCreated(instance));
  const InstanceSpec& spec = instance.spec;
  std::vector<std::string> devices;
  for (const InstanceDisk& disk : instance.disks) {
    if (disk.type != "cdrom") devices.push_back(disk.device);
  }
  if (devices.empty()) return Fail(Code::kConflict, "{} has only CDs, and no disk", spec.name);
  if (AsGiven(spec.architecture, spec).uefi) devices.emplace_back(kNvramDevice);
  if (spec.windows && !MayRun(instance)) devices.emplace_back(kTpmDevice);

  const std::string origin = fmt::format("snapshot {} of {}, {:%Y-%m-%d}", asked.name, spec.name,
                                         fmt::gmtime(std::time(nullptr)));
  TRY(context.store.named_snapshots.Request(instance, asked.name, devices, origin));
  context.wake(instance.node);
  if (spec.windows && MayRun(instance)) {
    request.warnings.push_back(
        fmt::format("the snapshot lacks the TPM, because {} is running; stop it first if its disks "
                    "are encrypted",
                    spec.name));
  }
  return ViewOfSnapshot(TRY(FindNamedSnapshot(context, instance, asked.name)), instance);
}

Result<std::vector<NamedSnapshotView>> ListNamedSnapshots(Context& context,
                                                          const Instance& instance) {
  std::vector<NamedSnapshotView> views;
  for (const NamedSnapshot& snapshot : TRY(context.store.named_snapshots.List(instance)))
    views.push_back(ViewOfSnapshot(snapshot, instance));
  return views;
}

Result<NamedSnapshot> FindNamedSnapshot(Context& context, const Instance& instance,
                                        const std::string& name) {
  std::vector<std::string> others;
  for (NamedSnapshot& snapshot : TRY(context.store.named_snapshots.List(instance))) {
    if (snapshot.name == name) return std::move(snapshot);
    others.push_back(snapshot.name);
  }
  if (others.empty()) others.emplace_back("no named snapshot");
  return InField("snapshot",
                 Fail(Code::kNotFound, "snapshot {:.63} not found; {} has {:.500}", name,
                      instance.spec.name, fmt::to_string(fmt::join(others, ", "))));
}

Result<void> WarnIfNamedSnapshot(Context& context, const Request& request, const Instance& instance,
                                 const std::string& image) {
  for (const NamedSnapshot& snapshot : TRY(context.store.named_snapshots.List(instance))) {
    if (image != "sf://snapshot/" + snapshot.artifact.value) continue;
    request.warnings.push_back(
        fmt::format("this image is only the first disk of snapshot {0}; a restore (sf: --snapshot "
                    "{0}) brings back the same guest with all disks",
                    snapshot.name));
  }
  return {};
}

Result<void> DeleteNamedSnapshot(Context& context, const Instance& instance,
                                 const std::string& name) {
  const ArtifactId artifact = TRY(FindNamedSnapshot(context, instance, name)).artifact;
  return Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    TRY(within.store.artifacts.Delete(artifact));
    return within.store.events.Add({.object_type = "instance",
                                    .object = instance.uuid.value,
                                    .message = fmt::format("snapshot {} deleted", name)});
  });
}

}  // namespace sf::control
