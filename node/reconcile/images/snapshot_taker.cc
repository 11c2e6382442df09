// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/snapshot_taker.h"

#include <algorithm>
#include <fstream>
#include <functional>
#include <future>
#include <system_error>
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
#include "node/reconcile/images/difference_plan.h"
#include "node/store/nodes/upgrade.h"
#include "node/types/action.h"

namespace sf::reconcile {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::seconds;

constexpr auto kMinCopyPoll = std::chrono::milliseconds(25);
constexpr auto kMaxCopyPoll = std::chrono::milliseconds(200);
constexpr auto kTellPeriod = seconds(1);
/// A copy is cancelled if it makes no progress for this long, or if libvirtd reports nothing.
constexpr auto kStallLimit = seconds(300);
constexpr auto kOfflineDeadline = std::chrono::hours(6);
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

Result<void> CopyFile(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code error;
  std::filesystem::copy_file(from, to, error);
  if (!error) return {};
  return Fail(Code::kInternal, "cannot copy {}: {}", from.string(), error.message());
}

void Remove(const std::filesystem::path& file) {
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) log::Warn("a copy was not removed path={} error={}", file.string(), error.message());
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
  for (const Copy& copy : copies) Remove(copy.file);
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
  CheckpointRecord checkpoint;
  TRY(steps.Run("bases", [&]() -> Result<void> {
    if (is_named && running) checkpoint = TRY(ChooseCheckpoint(instance, copies));
    return FindBases(copies, running);
  }));
  std::uint64_t total_bytes = 0;
  TRY(steps.Run("room", [&]() -> Result<void> {
    total_bytes = TRY(Measure(copies));
    if (is_named) TRY(CheckQuota(instance, copies, total_bytes));
    return CheckRoom(total_bytes);
  }));
  TRY(steps.Run("claim", [&] { return store_.snapshots.Claim(id); }));
  if (!flushed && flushed.error().code != Code::kNotReady) {
    (void)store_.events.Add({Action::kSnapshotUnflushed, id, {{"error", flushed.error().message}}});
  }
  // The record returns only after a success, so any failure from here on leads to a full copy.
  const compute::InstanceFiles files(settings_.instances_folder, id);
  if (is_named) TRY(ForgetCheckpoint(files));
  TRY(steps.Run("copy", [&]() -> Result<void> {
    for (const Copy& copy : copies) Remove(copy.file);
    return running ? CopyRunning(id, copies, checkpoint, stop)
                   : CopyStopped(id, copies, total_bytes, stop);
  }));
  TRY(steps.Run("keep", [&]() -> Result<void> {
    if (is_named) return KeepNamed(instance, copies, steps, stop);
    for (const Copy& copy : copies) TRY(Keep(instance, copy, steps, stop));
    return {};
  }));
  if (!checkpoint.name.empty())
    log::IfFailed("recording a checkpoint", RecordCheckpoint(files, checkpoint));
  return {};
}

Result<CheckpointRecord> SnapshotTaker::ChooseCheckpoint(const Instance& instance,
                                                         std::vector<Copy>& copies) {
  CheckpointRecord fresh;
  std::vector<std::string> devices;
  for (const Copy& copy : copies) {
    if (!copy.snapshot.is_disk()) continue;
    if (devices.empty()) fresh.name = copy.snapshot.blob.value;
    devices.push_back(copy.snapshot.device);
  }
  const auto last = ReadCheckpoint({settings_.instances_folder, instance.uuid});
  if (!last) return fresh;
  const auto snapshots = TRY(store_.named_snapshots.List(instance));
  const auto plan = [&]() -> Result<Differences> {
    TRY(store_.database.Transaction<void>(store::CheckAllUpgraded));
    return PlanDifferences(instance.uuid, devices, *last, snapshots, blobs_, hypervisor_);
  }();
  if (!plan) {
    log::Info("a snapshot is a full copy instance={} reason={}", instance.uuid,
              plan.error().message);
    return fresh;
  }
  for (Copy& copy : copies) {
    if (!copy.snapshot.is_disk()) continue;
    copy.base = plan->at(copy.snapshot.device).base;
    copy.changed_bytes = plan->at(copy.snapshot.device).bytes;
  }
  return CheckpointRecord{last->name, last->differences + 1};
}

// libvirt makes thin copies of several running disks at different moments, so these are complete.
Result<void> SnapshotTaker::FindBases(std::vector<Copy>& copies, bool running) {
  if (running && copies.size() > 1) return {};
  for (Copy& copy : copies) {
    if (!copy.snapshot.thin || !copy.snapshot.is_disk()) continue;
    const auto image = TRY(images::ReadBackingFile(copy.disk));
    if (!image) continue;
    const Blob base = TRY(shelf_.StoreImage(image->stem()));
    // The owner of a thin snapshot may read all files below it, but a difference may be shared.
    if (base.is_difference) continue;
    if (TRY(store_.blobs.BasesOf(base.uuid)).size() < kMostBases) copy.base = base.uuid;
  }
  return {};
}

Result<std::uint64_t> SnapshotTaker::Measure(const std::vector<Copy>& copies) {
  std::uint64_t needed = 0;
  for (const Copy& copy : copies) {
    if (copy.changed_bytes) {
      needed += *copy.changed_bytes;
    } else if (copy.snapshot.is_disk()) {
      needed += copy.base.empty() ? TRY(images::QemuImgMeasure(copy.disk))
                                  : TRY(TRY(File::OpenForReading(copy.disk)).Size());
    }
  }
  return needed;
}

Result<void> SnapshotTaker::CheckQuota(const Instance& instance, const std::vector<Copy>& copies,
                                       std::uint64_t bytes) const {
  std::vector<BlobId> bases(copies.size());
  std::ranges::transform(copies, bases.begin(), &Copy::base);
  return store_.named_snapshots.CheckFits(instance, static_cast<std::int64_t>(bytes), bases);
}

Result<void> SnapshotTaker::CheckRoom(std::uint64_t needed) const {
  (void)shelf_.MakeRoom(needed);  // An error there is not one here, if there is room.
  const std::uint64_t free = TRY(compute::ReadDiskSpace(settings_.instances_folder)).free_bytes;
  const std::uint64_t kept = shelf_.KeptFree();
  if (free >= needed + kept) return {};
  return Fail(Code::kNoCapacity,
              "not enough disk space: {} bytes are needed, but node {} has {} free, of which {} "
              "are reserved",
              needed, settings_.self, free, kept);
}

Result<void> SnapshotTaker::CopyStopped(const InstanceId& id, const std::vector<Copy>& copies,
                                        std::uint64_t total_bytes, const std::stop_token& stop) {
  auto copied = std::async(std::launch::async, [&]() -> Result<void> {
    for (const Copy& copy : copies) TRY(CopyStoppedDisk(copy, stop));
    return {};
  });
  while (copied.wait_for(kTellPeriod) != std::future_status::ready) {
    std::uint64_t bytes = 0;
    for (const Copy& copy : copies) {
      std::error_code not_begun;
      const auto size = std::filesystem::file_size(copy.file, not_begun);
      if (!not_begun) bytes += size;
    }
    (void)store_.snapshots.RecordProgress(id, static_cast<std::int64_t>(bytes),
                                          static_cast<std::int64_t>(std::max(bytes, total_bytes)));
  }
  return copied.get();
}

Result<void> SnapshotTaker::CopyStoppedDisk(const Copy& copy, const std::stop_token& stop) {
  if (!copy.snapshot.is_disk()) return CopyFile(copy.disk, copy.file);
  if (copy.base.empty()) {
    return images::QemuImgConvert(copy.disk, images::DiskFormat::kQcow2, copy.file,
                                  kOfflineDeadline, stop);
  }
  const auto image = TRY(images::ReadBackingFile(copy.disk));
  return images::QemuImgConvertThin(copy.disk, image.value_or(""), copy.file, kOfflineDeadline,
                                    stop);
}

Result<void> SnapshotTaker::CopyRunning(const InstanceId& id, const std::vector<Copy>& copies,
                                        const CheckpointRecord& checkpoint,
                                        const std::stop_token& stop) {
  // A call without an answer may still take effect. Follow() finds out whether it did.
  const auto unless_refused = [](const Result<void>& begun) -> Result<void> {
    if (begun || begun.error().code != Code::kUnavailable) return begun;
    log::Warn("a snapshot waits for libvirt error={}", begun.error().message);
    return {};
  };
  if (const Copy& thin = copies.front(); thin.snapshot.thin && !thin.base.empty()) {
    TRY(unless_refused(hypervisor_.BeginThinCopy(id, thin.snapshot.device, thin.file)));
    return Follow(id, stop);
  }
  std::vector<compute::DiskCopy> disks;
  for (const Copy& copy : copies) {
    if (copy.snapshot.is_disk()) disks.push_back({copy.snapshot.device, copy.file.string()});
  }
  const std::string since = checkpoint.differences > 0 ? checkpoint.name : "";
  std::string new_checkpoint;
  if (!checkpoint.name.empty() && since.empty()) {
    log::IfFailed("removing old checkpoints", hypervisor_.RemoveCheckpoints(id));
    new_checkpoint = compute::CheckpointXml(disks, checkpoint.name);
  }
  if (!disks.empty()) {
    const std::string xml = TRY(compute::CopyXml(disks, templates_, since));
    TRY(unless_refused(hypervisor_.BeginCopy(id, xml, new_checkpoint)));
  }
  // The firmware seldom writes to this file, so its state is practically that of the
  // disks' moment.
  for (const Copy& copy : copies) {
    if (!copy.snapshot.is_disk()) TRY(CopyFile(copy.disk, copy.file));
  }
  return disks.empty() ? Result<void>() : Follow(id, stop);
}

Result<void> SnapshotTaker::Follow(const InstanceId& id, const std::stop_token& stop) {
  compute::CopyProgress last;
  Clock::time_point moved = Clock::now();
  Clock::time_point told = moved;
  // The period grows slowly, so that the last pause adds little to a short copy.
  for (auto period = kMinCopyPoll; Pause(period, stop);
       period = std::min(period + period / 10, kMaxCopyPoll)) {
    const auto progress = hypervisor_.FollowCopy(id);
    // libvirtd may be restarting. QEMU makes the copy, and continues.
    if (!progress && progress.error().code != Code::kUnavailable) {
      return std::unexpected(progress.error());
    }
    if (progress && progress->done) return {};
    if (progress && progress->bytes != last.bytes) {
      last = *progress;
      moved = Clock::now();
    }
    if (Clock::now() - moved > kStallLimit) {
      return Fail(Code::kTimeout, "the copy made no progress for {} s", kStallLimit.count());
    }
    if (Clock::now() - told > kTellPeriod) {
      told = Clock::now();
      // A figure that is not written is written by the next one.
      (void)store_.snapshots.RecordProgress(id, static_cast<std::int64_t>(last.bytes),
                                            static_cast<std::int64_t>(last.total_bytes));
    }
  }
  return Fail(Code::kUnavailable, "node {} was stopped during the snapshot", settings_.self);
}

Result<Blob> SnapshotTaker::Describe(const Copy& copy) {
  Blob blob;
  blob.uuid = copy.snapshot.blob;
  blob.fetched_at = images::UnixNow();
  blob.depends_on = copy.base;
  blob.is_difference = copy.changed_bytes.has_value();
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
  const images::BlobFile file = TRY(blobs_.Keep(copy.file));
  blob.sha256 = file.digests.sha256;
  blob.sha512 = file.digests.sha512;
  blob.size = static_cast<std::int64_t>(file.bytes);
  return blob;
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
  for (const Blob& blob : blobs) {
    TRY(Insist<Blob>(stop, [&] { return store_.blobs.Store(settings_.self, blob); }));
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
  TRY(Insist<Blob>(stop, [&] { return store_.blobs.Store(settings_.self, blob); }));
  std::vector<std::string> displaced;
  TRY(Insist<Artifact>(stop, [&] {
    return store_.artifacts.Publish({.name_space = instance.spec.name_space,
                                     .type = "snapshot",
                                     .source_url = SnapshotUrl(instance.uuid, snapshot.device),
                                     .blob = blob.uuid,
                                     .action = Action::kSnapshotStored,
                                     .extra = {{"instance", instance.uuid.value}}},
                                    &displaced);
  }));
  for (const std::string& message : displaced) {
    // The artifact has the same event.
    (void)store_.events.Add({Action::kSnapshotDisplaced, instance.uuid, {{"reason", message}}});
  }
  return Insist<void>(stop, [&] {
    return store_.snapshots.Done(blob.uuid, {Action::kSnapshotDiskTaken,
                                             instance.uuid,
                                             {{"device", snapshot.device},
                                              {"blob_uuid", blob.uuid.value},
                                              {"artifact_uuid", snapshot.artifact.value},
                                              {"bytes", blob.size},
                                              {"stages_ms", steps.milliseconds()}},
                                             steps.seconds()});
  });
}

}  // namespace sf::reconcile
