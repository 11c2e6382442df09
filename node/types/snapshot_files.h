// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

// Besides its disks, a snapshot has files with the UEFI variables and the state of the TPM.
namespace sf {

// A snapshot treats them like disks with these names.
inline constexpr char kNvramDevice[] = "nvram";
inline constexpr char kTpmDevice[] = "tpm";

inline constexpr std::size_t kMaxTpmStateBytes = 1 << 20;

/// A node appends the blob's UUID to each file of a snapshot. QEMU ignores that mark in a disk, but
/// neither the firmware nor the TPM's emulator does.
std::string_view WithoutSnapshotMark(std::string_view file);

/// Returns whether `file` begins with the header of swtpm, and has the length that this names.
bool IsTpmState(std::string_view file);

}  // namespace sf
