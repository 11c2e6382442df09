// SPDX-License-Identifier: Apache-2.0
// These steps of SnapshotTaker copy the disks.
#include <algorithm>
#include <future>
#include <ranges>
#include <system_error>

#include "images/integrity.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/pause.h"
#include "node/reconcile/images/snapshot_taker.h"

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

/// Copies the UEFI variables or the state of the TPM. swtpm replaces its file by a rename, so what
/// is read from one open file is consistent, also while the guest runs.
Result<void> CopyFile(const std::filesystem::path& from, const std::filesystem::path& to) {
  constexpr std::size_t kMaxBytes = 128 << 20;
  return WriteWhole(to, TRY(ReadWhole(from, kMaxBytes)), Readable::kByOwner, Durability::kOrdinary);
}

void Remove(const std::filesystem::path& file) {
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) log::Warn("a copy was not removed path={} error={}", file.string(), error.message());
}

/// Where libvirt writes the full copy from which the thin one at `file` is made.
std::filesystem::path FullCopyFor(std::filesystem::path file) {
  return file.replace_extension(".full.qcow2");
}

}  // namespace

void SnapshotTaker::RemoveFiles(const std::vector<Copy>& copies) {
  for (const Copy& copy : copies) {
    Remove(copy.file);
    Remove(FullCopyFor(copy.file));
  }
}

Result<void> SnapshotTaker::CopyStopped(const InstanceId& id, const std::vector<Copy>& copies,
                                        std::uint64_t total_bytes, const std::stop_token& stop) {
  RemoveFiles(copies);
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

// libvirt makes thin copies only with a mirror, which can lose writes in QEMU 8.0 to 10.0.8. So a
// thin copy is a full one, minus its image.
Result<void> SnapshotTaker::CopyRunning(const InstanceId& id, const std::vector<Copy>& copies,
                                        const Method& method, const std::stop_token& stop) {
  RemoveFiles(copies);
  std::vector<compute::DiskCopy> disks;
  for (const Copy& copy : copies) {
    if (!copy.snapshot.is_disk()) continue;
    disks.push_back({copy.snapshot.device, copy.is_thin() ? FullCopyFor(copy.file) : copy.file});
  }
  if (!disks.empty()) TRY(Begin(id, disks, method));
  // The firmware and the TPM seldom write to their files, so these are practically of the disks'
  // moment.
  for (const Copy& copy : copies) {
    if (!copy.snapshot.is_disk()) TRY(CopyFile(copy.disk, copy.file));
  }
  if (disks.empty()) return {};
  const bool has_limit = method.difference && method.difference->may_outgrow;
  TRY(has_limit ? FollowWithin(id, disks, method.difference->bytes, stop) : Follow(id, stop));
  for (const Copy& copy : copies) {
    if (!copy.is_thin()) continue;
    const auto image = TRY(images::ReadBackingFile(copy.disk));
    TRY(images::QemuImgSubtract(FullCopyFor(copy.file), image.value_or(""), copy.file,
                                kOfflineDeadline, stop));
    Remove(FullCopyFor(copy.file));
  }
  return {};
}

Result<void> SnapshotTaker::Begin(const InstanceId& id, const std::vector<compute::DiskCopy>& disks,
                                  const Method& method) {
  const std::string& checkpoint = method.checkpoint.name;
  std::string new_checkpoint;
  if (!checkpoint.empty() && !method.difference) {
    log::IfFailed("removing old checkpoints", hypervisor_.RemoveCheckpoints(id));
    new_checkpoint = compute::CheckpointXml(disks, checkpoint);
  }
  const std::string xml =
      TRY(compute::CopyXml(disks, templates_, /*since=*/method.difference ? checkpoint : ""));
  auto begun = hypervisor_.BeginCopy(id, xml, new_checkpoint);
  if (begun || begun.error().code != Code::kUnavailable) return begun;
  // A call without an answer may still take effect. Follow() finds out whether it did.
  log::Warn("a snapshot waits for libvirt error={}", begun.error().message);
  return {};
}

Result<void> SnapshotTaker::FollowWithin(const InstanceId& id,
                                         const std::vector<compute::DiskCopy>& disks,
                                         std::uint64_t max_bytes, const std::stop_token& stop) {
  const std::vector<std::filesystem::path> files(
      std::from_range, disks | std::views::transform(&compute::DiskCopy::path));
  bool is_too_large = false;
  // It follows an aborted copy to its end, because libvirt then removes the files of that name.
  auto followed = Follow(id, stop, [&] {
    is_too_large = is_too_large || images::TotalBytes(files) > max_bytes;
    if (is_too_large) log::IfFailed("aborting a difference", hypervisor_.AbortCopy(id));
  });
  if (stop.stop_requested() || (!is_too_large && images::TotalBytes(files) <= max_bytes))
    return followed;
  return Fail(Code::kTooLarge, "more than a fifth has changed since its base");
}

Result<void> SnapshotTaker::Follow(const InstanceId& id, const std::stop_token& stop,
                                   const std::function<void()>& on_poll) {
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
    if (progress && on_poll) on_poll();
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

}  // namespace sf::reconcile
