// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string_view>
#include <vector>

#include "node/base/file.h"
#include "node/base/result.h"

namespace sf::images {

/// The fields that we use of a qcow2 header (docs/interop/qcow2.txt of QEMU, versions 2 and 3).
struct Qcow2Header {
  std::uint32_t version = 0;
  std::uint32_t cluster_bits = 0;
  std::uint64_t virtual_bytes = 0;
  bool has_backing_file = false;
  bool has_data_file = false;
  bool encrypted = false;
  std::size_t bitmaps_extension = 0;  ///< its offset; 0: none
};

/// How many of the first bytes ParseQcow2Header() needs; a shorter file is passed as a whole.
constexpr std::size_t kQcow2HeadBytes = 64 << 10;

bool IsQcow2(std::string_view head);

/// Parses an untrusted header without QEMU's tools. They would open the files to which it refers,
/// so they only get images without references. kCorrupt: the header contradicts itself, points
/// outside the file, or uses an unknown feature.
Result<Qcow2Header> ParseQcow2Header(std::string_view head, std::uint64_t file_bytes);

/// kCorrupt if a part of the disk is beyond the end of `file`, as after an interrupted download.
/// QEMU would read zeros there.
Result<void> CheckIsWhole(const File& file);

/// How many bytes of the disk are in compressed clusters. Fails like CheckIsWhole().
Result<std::uint64_t> CompressedBytes(const File& file);

/// The image below an overlay made by WriteOverlay(), if any.
Result<std::optional<std::filesystem::path>> ReadBackingFile(const std::filesystem::path& overlay);

/// Whether it is a thin image or a snapshot's difference. These name their base by its UUID.
bool IsThinFile(const std::filesystem::path& path);

/// Whether a guest has written to an overlay made by WriteOverlay().
Result<bool> HasData(const std::filesystem::path& overlay);

/// Whether QEMU has stored dirty bitmaps in an overlay made by WriteOverlay().
Result<bool> HasBitmaps(const std::filesystem::path& overlay);

/// The size that a guest sees of an overlay made by WriteOverlay().
Result<std::uint64_t> ReadVirtualBytes(const std::filesystem::path& overlay);

struct Extent {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;

  bool operator==(const Extent&) const = default;
};

/// Returns the parts of the file of an overlay that may have changed since its dirty bitmap `name`
/// was added, in order. That is all of it, except for the data of clusters that the guest has
/// neither written nor discarded. No QEMU may use the file. kNotFound if the bitmap is missing or
/// incomplete, as after a crash.
Result<std::vector<Extent>> ChangedExtents(const File& overlay, std::string_view name);

/// Writes an empty version 3 image of `virtual_bytes`, rounded up to whole sectors. Where nothing
/// was written yet, it reads as `backing` (a qcow2 image with an absolute path), and as zeros
/// beyond its end. qemu-img would take a hundred times as long. Replaces an existing file.
Result<void> WriteOverlay(const std::filesystem::path& path, std::uint64_t virtual_bytes,
                          const std::optional<std::filesystem::path>& backing);

/// The first 64 KiB that a guest sees, of a file that qemu-img has written for us. Empty for zeros.
Result<std::string> ReadFirstCluster(const std::filesystem::path& path);

}  // namespace sf::images
