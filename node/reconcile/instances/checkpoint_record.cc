// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/checkpoint_record.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/fields.h"
#include "node/base/file.h"

namespace sf::reconcile {

void ListFields(CheckpointRecord& record, auto field) {
  field("name", record.name, kRequired);
  field("differences", record.differences, kRequired);
}

namespace {

std::filesystem::file_time_type LastWriteToDisks(const compute::InstanceFiles& files,
                                                 std::size_t disks) {
  auto last = std::filesystem::file_time_type::min();
  std::error_code ignored;
  for (std::size_t i = 0; i < disks; ++i)
    last = std::max(last, std::filesystem::last_write_time(files.Disk(i), ignored));
  return last;
}

}  // namespace

std::optional<CheckpointRecord> ReadCheckpoint(const compute::InstanceFiles& files) {
  const std::string text = ReadWhole(files.checkpoint()).value_or("");
  const auto record = Decoded<CheckpointRecord>(
      nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false), "a checkpoint");
  return record ? std::optional(*record) : std::nullopt;
}

Result<void> RecordCheckpoint(const compute::InstanceFiles& files, const CheckpointRecord& record) {
  return WriteWhole(files.checkpoint(), Encoded(record).dump() + "\n", Readable::kByOwner,
                    Durability::kOrdinary);
}

Result<void> ForgetCheckpoint(const compute::InstanceFiles& files) {
  return RemoveAll(files.checkpoint());
}

// The record gets the modification time of the disks, so a wrong clock does not matter.
void NoteCleanStop(const compute::InstanceFiles& files, std::size_t disks) {
  std::error_code no_record;
  std::filesystem::last_write_time(files.checkpoint(), LastWriteToDisks(files, disks), no_record);
}

Result<void> DropDoubtfulCheckpoint(const compute::InstanceFiles& files, std::size_t disks) {
  std::error_code no_record;
  const auto stopped = std::filesystem::last_write_time(files.checkpoint(), no_record);
  if (!no_record && stopped == LastWriteToDisks(files, disks)) return {};
  TRY(ForgetCheckpoint(files));
  for (std::size_t i = 0; i < disks; ++i) {
    if (TRY(images::HasBitmaps(files.Disk(i)))) TRY(images::QemuImgRemoveBitmaps(files.Disk(i)));
  }
  return {};
}

}  // namespace sf::reconcile
