// SPDX-License-Identifier: Apache-2.0
// These steps of InstanceBuilder give an instance disks that a guest has used already.
#include <ranges>

#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/file.h"
#include "node/reconcile/instances/instance_builder.h"

namespace sf::reconcile {
namespace {

/// Returns the sizes of the disks, after removing the added ones that have no data.
Result<std::vector<std::uint64_t>> DropEmptyDisks(const compute::InstanceFiles& files,
                                                  std::size_t former, std::size_t count) {
  for (; count > former; --count) {
    const auto has_data = images::HasData(files.Disk(count - 1));
    if (has_data ? *has_data : has_data.error().code != Code::kNotFound) break;
    TRY(RemoveAll(files.Disk(count - 1)));
  }
  std::vector<std::uint64_t> sizes;
  sizes.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    sizes.push_back(TRY(images::ReadVirtualBytes(files.Disk(i))));
  return sizes;
}

}  // namespace

Result<void> InstanceBuilder::TakeOverFiles(const Instance& instance) {
  auto taken = disposal_.HandOver(instance);
  // As long as the disks exist, the next pass tries again.
  if (!taken && taken.error().code != Code::kNotFound) taken.error().code = Code::kUnavailable;
  if (!taken || TRY(Runs(instance.uuid))) return taken;
  // The old text would show a boot that is complete.
  return RemoveAll(FilesOf(instance.uuid).console_log());
}

Result<void> InstanceBuilder::TakeIncomingFiles(const Instance& instance,
                                                const Restart& move) const {
  const compute::InstanceFiles files = FilesOf(instance.uuid);
  if (Exists(files.folder())) return {};
  return ReplaceFile(IncomingFilesOf(move).folder(), files.folder(), Durability::kLasting);
}

// It never shrinks or overwrites a disk, because an earlier attempt may have started the guest.
Result<void> InstanceBuilder::GrowDisks(const Instance& instance, const RestartWish& wish) const {
  const compute::InstanceFiles files = FilesOf(instance.uuid);
  if (TRY(Runs(instance.uuid))) return {};
  const auto former = instance.spec.former_uuids | std::views::transform(&InstanceId::value);
  TRY(WriteWhole(files.former_uuids(), fmt::format("{}\n", fmt::join(former, "\n")),
                 Readable::kByOwner, Durability::kOrdinary));
  for (std::size_t i = 0; i < wish.disk_bytes.size(); ++i) {
    const std::uint64_t bytes = wish.disk_bytes[i];
    if (bytes == 0) continue;
    if (i >= wish.former_disks && !Exists(files.Disk(i))) {
      TRY(images::WriteOverlay(files.Disk(i), bytes, std::nullopt));
      TRY(MakePrivate(files.Disk(i)));
      TRY(FlushToDisk(files.Disk(i)));
    } else if (TRY(images::ReadVirtualBytes(files.Disk(i))) < bytes) {
      // qemu-img refuses a disk whose bitmap was in use at a crash.
      if (TRY(images::HasBitmaps(files.Disk(i)))) TRY(images::QemuImgRemoveBitmaps(files.Disk(i)));
      TRY(images::QemuImgGrow(files.Disk(i), bytes));
    }
  }
  return {};
}

// The disks on the old node are current only as long as no guest has run on their copies. So a
// move gives way only if this attempt has taken those, and it puts them back to record that.
Result<void> InstanceBuilder::GiveWay(const Instance& instance, const Restart& restart,
                                      bool had_files, const Error& error) {
  const compute::InstanceFiles files = FilesOf(instance.uuid);
  if (TRY(Runs(instance.uuid)) || (restart.moves && had_files))
    return Fail(Code::kConflict, "its guest may have run here");
  if (!restart.moves) {
    const auto sizes = TRY(DropEmptyDisks(files, restart.wish.former_disks, instance.disks.size()));
    return give_way_(instance.uuid, error.message, sizes);
  }
  const bool has_files = Exists(files.folder());
  if (has_files)
    TRY(ReplaceFile(files.folder(), IncomingFilesOf(restart).folder(), Durability::kLasting));
  auto given = give_way_(instance.uuid, error.message, {});
  if (!given && has_files && given.error().code != Code::kUnavailable)
    TRY(TakeIncomingFiles(instance, restart));
  return given;
}

}  // namespace sf::reconcile
