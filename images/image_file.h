// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <stop_token>
#include <string_view>

#include "images/qemu_img.h"
#include "images/room.h"
#include "node/base/result.h"

namespace sf::images {

/// The largest disk that an instance may have.
constexpr std::uint64_t kLargestDisk = std::uint64_t{64} << 40;

/// The refusal of a file of an unknown format begins with this.
constexpr std::string_view kNotADiskImage = "not a disk image: ";

struct DiskLimits {
  std::uint64_t max_unpacked_bytes = std::uint64_t{50} << 30;
  std::uint64_t max_virtual_bytes = std::uint64_t{2} << 40;
  std::chrono::seconds convert_deadline = std::chrono::hours(1);
  EnsureRoom room = {};
};

/// A disk image that we accept: it is whole, and refers to no other file.
struct DiskImage {
  DiskFormat format = DiskFormat::kRaw;
  std::uint64_t virtual_bytes = 0;
  bool changed = false;          ///< it was decompressed or converted
  std::uint64_t data_bytes = 0;  ///< see CheckForeign()
};

/// Examines an untrusted file. The error says why it is not accepted as a disk image. Files to
/// which it refers are not opened.
Result<DiskImage> IdentifyDiskImage(const std::filesystem::path& path, const DiskLimits& limits);

/// The size of a file without its holes; 0 if there is no such file.
std::uint64_t AllocatedBytes(const std::filesystem::path& path);

/// Whether a file from an archive begins like a disk image. It is not checked.
bool LooksLikeDisk(const std::filesystem::path& path);

/// Whether such a file is an ISO, with or without the boot sector of a disk.
bool LooksLikeIso(const std::filesystem::path& path);

/// Whether a cached image is an ISO without the boot sector of a disk.
bool IsCd(const std::filesystem::path& qcow2);

/// Examines the copy of a disk that adds to another one, which is not opened. Returns the size that
/// a guest sees.
Result<std::uint64_t> IdentifyThinCopy(const std::filesystem::path& path);

/// Converts `source`, which may be compressed or archived, into a qcow2 at `destination`, and
/// describes the source. It is removed, unless it is not accepted as a disk image. Temporary files
/// are in the directory of `destination`, which the caller clears after an error.
Result<DiskImage> MakeQcow2(const std::filesystem::path& source,
                            const std::filesystem::path& destination, const DiskLimits& limits,
                            const std::stop_token& stop = {});

}  // namespace sf::images
