// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/snapshot_taker.h"

#include <algorithm>
#include <fstream>
#include <functional>
#include <ranges>
#include <utility>

#include "compute/capacity.h"
#include "compute/tpm.h"
#include "images/image_file.h"
#include "images/image_index.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/pause.h"
#include "node/store/images/uncleaned_disks.h"
#include "node/types/action.h"

namespace sf::reconcile {
namespace {

using std::chrono::seconds;

/// Retries, so that a finished copy is not lost if the database is away for a moment.
constexpr int kRecordAttempts = 60;

/// So many files may be below a thin copy. A disk with more gets a complete one, as each file is
/// one more to bring to the node that needs the disk.
constexpr std::size_t kMostBases = 3;

template <class T>
Result<T> Insist(const std::stop_token& stop, const std::function<Result<T>()>& record) {
  for (int attempt = 1;; ++attempt) {
    Result<T> done = record();
    const bool away = !done && done.error().code == Code::kUnavailable;
    if (!away || attempt == kRecordAttempts || !Pause(seconds(1), stop)) return done;
  }
}

/// Appends a mark. Otherwise, two copies of an unchanged disk would have the same content, and so
/// be the same blob, but each was promised its own UUID. QEMU ignores what follows the last
/// cluster, and MakeNvram() what follows the last block.
Result<void> Mark(const std::filesystem::path& file, const BlobId& blob) {
  std::ofstream stream(file, std::ios::binary | std::ios::app);
  stream << blob.value;
  stream.close();
  if (!stream) return Fail(Code::kNoCapacity, "cannot append to {}", file.string());
  return {};
}

store::Publication PublicationOf(const Instance& instance, const Snapshot& snapshot) {
  if (snapshot.saves_image()) {
    return {.name_space = snapshot.image_namespace,
            .type = "label",
            .source_url = LabelUrl(snapshot.image_namespace, snapshot.image_name),
            .blob = snapshot.blob,
            .action = Action::kLabelSet};
  }
  return {.name_space = instance.spec.name_space,
          .type = "snapshot",
          .source_url = SnapshotUrl(instance.uuid, snapshot.device),
          .blob = snapshot.blob,
          .action = Action::kSnapshotStored,
          .extra = {{"instance", instance.uuid.value}}};
}

}  // namespace

Result<void> SnapshotTaker::Take(const InstanceId& id, bool running, const std::stop_token& stop) {
  Steps steps("snapshot", metrics_);
  const std::vector<Snapshot> wanted = TRY(store_.snapshots.UnderWayOf(id));
  if (wanted.empty()) return {};
  // An earlier snapshot may have left its job. If libvirt is slow, the next pass tries again.
  auto cleared = hypervisor_.AbortCopy(id);
  if (!cleared && cleared.error().code == Code::kUnavailable) return cleared;
  const Instance instance = TRY(store_.instances.Find(id));
  const std::vector<Copy> copies = CopiesOf(instance, wanted);

  // Only this job claims snapshots, and it also ends them. So these were begun before the last
  // start.
  const bool interrupted = std::ranges::any_of(
      wanted, [](const Snapshot& snapshot) { return snapshot.state == "creating"; });
  auto taken = interrupted
                   ? Result<void>(Fail(Code::kInternal, "node {} was stopped during the snapshot",
                                       settings_.self))
                   : TakeAll(instance, copies, running, steps, stop);
  if (taken) {
    log::Info("snapshot taken instance={} disks={} seconds={:.3f}", id, copies.size(),
              steps.seconds());
    return {};
  }
  if (taken.error().code == Code::kNotReady) return {};
  if (const auto aborted = hypervisor_.AbortCopy(id); !aborted) {
    log::Warn("a copy goes on instance={} error={}", id, aborted.error().message);
  }
  RemoveFiles(copies);
  log::Warn("snapshot failed instance={} error={}", id, taken.error().message);
  return store_.snapshots.Fail(id, taken.error().message);
}

std::vector<SnapshotTaker::Copy> SnapshotTaker::CopiesOf(
    const Instance& instance, const std::vector<Snapshot>& snapshots) const {
  const compute::InstanceFiles files(settings_.instances_folder, instance.uuid);
  std::vector<Copy> copies;
  for (const Snapshot& snapshot : snapshots) {
    if (!snapshot.is_disk()) {
      const auto file = snapshot.device == kTpmDevice ? compute::TpmStateFile(instance.uuid, files)
                                                      : files.nvram();
      copies.push_back({snapshot, file, files.Copy(snapshot.device)});
      continue;
    }
    const auto disk = std::ranges::find(instance.disks, snapshot.device, &InstanceDisk::device);
    const auto position = static_cast<std::size_t>(disk - instance.disks.begin());
    copies.push_back({snapshot, files.Disk(position), files.Copy(snapshot.device)});
  }
  return copies;
}

Result<void> SnapshotTaker::TakeAll(const Instance& instance, std::vector<Copy> copies,
                                    bool running, Steps& steps, const std::stop_token& stop) {
  const InstanceId& id = instance.uuid;
  // It comes first, because the guest may stop meanwhile, and its disks grow.
  const auto flushed = running ? steps.Run("flush", [&] { return flush_(id); }) : Result<void>();
  for (Copy& copy : copies) copy.snapshot.flushed = flushed.has_value();
  const auto state = hypervisor_.State(id);
  if (!state && state.error().code != Code::kNotFound) return std::unexpected(state.error());
  const bool runs = state && !IsOff(*state);
  if (runs != running)
    return Fail(Code::kNotReady,
                "instance {} was started or stopped meanwhile; the snapshot will be retried", id);
  const bool is_named = copies.front().snapshot.is_named;
  Method method;
  TRY(steps.Run("bases", [&]() -> Result<void> {
    if (is_named && running) method = TRY(ChooseMethod(instance, copies));
    return FindBases(instance.spec.name_space, copies);
  }));
  const std::uint64_t total_bytes =
      TRY(steps.Run("room", [&] { return CheckSpace(instance, copies, method, running); }));
  TRY(steps.Run("claim", [&] { return store_.snapshots.Claim(id); }));
  if (!flushed && flushed.error().code != Code::kNotReady) {
    (void)store_.events.Add({Action::kSnapshotUnflushed, id, {{"error", flushed.error().message}}});
  }
  // The record returns only after a success, so any failure from here on leads to a full copy.
  const compute::InstanceFiles files(settings_.instances_folder, id);
  if (is_named) TRY(ForgetCheckpoint(files));
  TRY(steps.Run("copy", [&]() -> Result<void> {
    if (!running) return CopyStopped(id, copies, total_bytes, stop);
    auto copied = CopyRunning(id, copies, method, stop);
    if (copied || !method.difference || copied.error().code != Code::kTooLarge) return copied;
    method = MakeFull(id, copies, copied.error().message);
    TRY(CheckSpace(instance, copies, method, running));
    return CopyRunning(id, copies, method, stop);
  }));
  TRY(steps.Run("keep", [&]() -> Result<void> {
    if (is_named) return KeepNamed(instance, copies, steps, stop);
    for (const Copy& copy : copies) TRY(Keep(instance, copy, steps, stop));
    return {};
  }));
  if (!method.checkpoint.name.empty())
    log::IfFailed("recording a checkpoint", RecordCheckpoint(files, method.checkpoint));
  return {};
}

Result<SnapshotTaker::Method> SnapshotTaker::ChooseMethod(const Instance& instance,
                                                          std::vector<Copy>& copies) {
  const InstanceId& id = instance.uuid;
  const auto last = ReadCheckpoint({settings_.instances_folder, id});
  if (!last) return MakeFull(id, copies, "it has no base");
  std::vector<std::string> devices;
  for (const Copy& copy : copies) {
    if (copy.snapshot.is_disk()) devices.push_back(copy.snapshot.device);
  }
  const auto snapshots = TRY(store_.named_snapshots.List(instance));
  const auto plan = PlanDifferences(id, devices, *last, snapshots, blobs_, hypervisor_);
  if (!plan) return MakeFull(id, copies, plan.error().message);
  for (Copy& copy : copies) {
    if (!copy.snapshot.is_disk()) continue;
    copy.base = plan->bases.at(copy.snapshot.device);
    copy.is_difference = true;
  }
  return Method{.checkpoint = {last->name, last->differences + 1}, .difference = *plan};
}

SnapshotTaker::Method SnapshotTaker::MakeFull(const InstanceId& id, std::vector<Copy>& copies,
                                              const std::string& reason) {
  log::Info("a snapshot is a full copy instance={} reason={}", id, reason);
  Method method;
  for (Copy& copy : copies) {
    copy.base = {};
    copy.is_difference = false;
    if (copy.snapshot.is_disk() && method.checkpoint.name.empty())
      method.checkpoint.name = copy.snapshot.blob.value;
  }
  return method;
}

Result<void> SnapshotTaker::FindBases(const NamespaceId& owner, std::vector<Copy>& copies) {
  for (Copy& copy : copies) {
    if (!copy.snapshot.thin || !copy.snapshot.is_disk()) continue;
    const auto image = TRY(images::ReadBackingFile(copy.disk));
    if (!image) continue;
    // A thin snapshot lets its owner read all files below it, so she needs that right already.
    const NamespaceId parent = TRY(store_.namespaces.Find(owner)).parent;
    const auto readable = TRY(store_.blobs.List({.of = {owner},
                                                 .or_shared = true,
                                                 .parent = parent,
                                                 .sha256 = image->stem().string(),
                                                 .with_readable_bases = true}));
    if (readable.empty()) continue;
    // Its base counts for the quota only while an artifact has the difference itself.
    if (readable[0].blob.is_difference) continue;
    const Blob base = TRY(shelf_.StoreImage(image->stem()));
    if (TRY(store_.blobs.BasesOf(base.uuid)).size() < kMostBases) copy.base = base.uuid;
  }
  return {};
}

Result<std::uint64_t> SnapshotTaker::CheckSpace(const Instance& instance,
                                                const std::vector<Copy>& copies,
                                                const Method& method, bool running) const {
  std::uint64_t needed = method.difference ? method.difference->bytes : 0;
  for (const Copy& copy : copies) {
    if (!copy.snapshot.is_disk() || copy.is_difference) continue;
    // A thin copy of a running disk is made from a full one.
    if (!copy.is_thin() || running) needed += TRY(images::QemuImgMeasure(copy.disk));
    if (copy.is_thin()) needed += TRY(TRY(File::OpenForReading(copy.disk)).Size());
  }
  if (copies.front().snapshot.is_named)
    TRY(store_.named_snapshots.CheckFits(instance, static_cast<std::int64_t>(needed)));
  TRY(CheckRoom(instance.spec.name_space, needed));
  return needed;
}

Result<void> SnapshotTaker::CheckRoom(const NamespaceId& owner, std::uint64_t needed) const {
  (void)shelf_.MakeRoom(needed, owner);  // Its error does not matter if there is room.
  const std::uint64_t free = TRY(compute::ReadDiskSpace(settings_.instances_folder)).free_bytes;
  const std::uint64_t kept = shelf_.KeptFree();
  if (free >= needed + kept) return {};
  return Fail(Code::kNoCapacity,
              "not enough disk space: {} bytes are needed, but node {} has {} free, of which {} "
              "are reserved",
              needed, settings_.self, free, kept);
}

Result<Blob> SnapshotTaker::Describe(const Copy& copy) {
  Blob blob;
  blob.uuid = copy.snapshot.blob;
  blob.fetched_at = images::UnixNow();
  blob.depends_on = copy.base;
  blob.is_difference = copy.is_difference;
  blob.flushed = copy.snapshot.flushed;
  if (!copy.snapshot.is_disk()) return blob;
  std::uint64_t bytes = 0;
  if (copy.base.empty()) {
    bytes = TRY(images::IdentifyDiskImage(copy.file, {.max_virtual_bytes = images::kLargestDisk}))
                .virtual_bytes;
  } else {
    bytes = TRY(images::IdentifyThinCopy(copy.file));
    // QEMU's tools can use both files if they are in one folder and have their UUIDs as names.
    TRY(images::QemuImgName(copy.file, copy.base.value));
  }
  blob.virtual_size = static_cast<std::int64_t>(bytes);
  blob.source_format = ToString(images::DiskFormat::kQcow2);
  return blob;
}

Result<Blob> SnapshotTaker::KeepFile(const Copy& copy) {
  Blob blob = TRY(Describe(copy));
  TRY(Mark(copy.file, blob.uuid));
  const images::BlobFile file = TRY(blobs_.KeepOwn(copy.file));
  blob.sha256 = file.digests.sha256;
  blob.sha512 = file.digests.sha512;
  blob.size = static_cast<std::int64_t>(file.bytes);
  return blob;
}

Result<void> SnapshotTaker::RecordFile(const Instance& instance, const Copy& copy, const Blob& blob,
                                       const std::stop_token& stop) {
  return Insist<void>(stop, [&]() -> Result<void> {
    TRY(store_.blobs.Store(settings_.self, blob));
    if (blob.virtual_size == 0) return {};  // It has UEFI variables or the state of a TPM.
    return store::NoteIfUncleaned(store_.database, blob.uuid, instance, copy.snapshot.device);
  });
}

Result<void> SnapshotTaker::KeepNamed(const Instance& instance, std::vector<Copy> copies,
                                      const Steps& steps, const std::stop_token& stop) {
  // The first disk becomes the newest version.
  std::ranges::stable_sort(copies, std::greater(), [&instance](const Copy& copy) {
    return std::ranges::find(instance.disks, copy.snapshot.device, &InstanceDisk::device);
  });
  std::vector<Blob> blobs;
  blobs.reserve(copies.size());
  for (const Copy& copy : copies) blobs.push_back(TRY(KeepFile(copy)));
  // The rows come last, because a blob without an artifact lasts only for an hour.
  std::vector<BlobId> parts;
  for (const auto& [copy, blob] : std::views::zip(copies, blobs)) {
    TRY(RecordFile(instance, copy, blob, stop));
    parts.push_back(blob.uuid);
  }
  const ArtifactId& artifact = copies.front().snapshot.artifact;
  const NewEvent event{Action::kSnapshotTaken,
                       instance.uuid,
                       {{"artifact_uuid", artifact.value}, {"stages_ms", steps.milliseconds()}},
                       steps.seconds()};
  return Insist<void>(
      stop, [&] { return store_.named_snapshots.Publish(instance, artifact, parts, event); });
}

Result<void> SnapshotTaker::Keep(const Instance& instance, const Copy& copy, const Steps& steps,
                                 const std::stop_token& stop) {
  const Snapshot& snapshot = copy.snapshot;
  const Blob blob = TRY(KeepFile(copy));
  TRY(RecordFile(instance, copy, blob, stop));
  std::vector<std::string> displaced;
  const Artifact artifact = TRY(Insist<Artifact>(stop, [&] {
    return store_.artifacts.Publish(PublicationOf(instance, snapshot),
                                    snapshot.saves_image() ? nullptr : &displaced);
  }));
  for (const std::string& message : displaced) {
    // The artifact has the same event.
    (void)store_.events.Add({Action::kSnapshotDisplaced, instance.uuid, {{"reason", message}}});
  }
  return Insist<void>(stop, [&] {
    return store_.snapshots.Done(snapshot, {Action::kSnapshotDiskTaken,
                                            instance.uuid,
                                            {{"device", snapshot.device},
                                             {"blob_uuid", blob.uuid.value},
                                             {"artifact_uuid", artifact.uuid.value},
                                             {"bytes", blob.size},
                                             {"stages_ms", steps.milliseconds()}},
                                            steps.seconds()});
  });
}

}  // namespace sf::reconcile
