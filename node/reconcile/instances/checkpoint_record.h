// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "compute/instance_files.h"
#include "node/base/result.h"

// A file beside the disks names the one checkpoint that the next snapshot may add to. Any doubt
// removes that file, which needs neither libvirt nor free space, and so leads to a full copy.
//
// Thread: worker (blocks).
namespace sf::reconcile {

struct CheckpointRecord {
  std::string name = {};         ///< It is the UUID of the full copy of the first disk.
  std::int64_t differences = 0;  ///< So many snapshots have added to that copy.
};

std::optional<CheckpointRecord> ReadCheckpoint(const compute::InstanceFiles& files);
Result<void> RecordCheckpoint(const compute::InstanceFiles& files, const CheckpointRecord& record);
Result<void> ForgetCheckpoint(const compute::InstanceFiles& files);

/// Call when QEMU has just ended in an orderly way.
void NoteCleanStop(const compute::InstanceFiles& files, std::size_t disks);
/// Call before QEMU starts. Unless the disks are as at NoteCleanStop(), this forgets the checkpoint
/// and removes their bitmaps.
Result<void> DropDoubtfulCheckpoint(const compute::InstanceFiles& files, std::size_t disks);

}  // namespace sf::reconcile
