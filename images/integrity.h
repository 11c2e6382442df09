// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "node/base/file.h"
#include "node/base/result.h"

// Compares stored blobs and cached images with their recorded digests, and marks damaged ones.
//
// The mark is the file's sticky bit, which means nothing to Linux. It needs no disk space, holds
// for all processes and all hard links, and ends when a repair renames another file into place.
//
// Thread: any (blocks).
namespace sf::images {

/// Gets the size of each piece that was read. An error ends the reading.
using OnRead = std::function<Result<void>(std::uint64_t bytes)>;

/// Reads the disk, and not the page cache. kCorrupt if the disk cannot provide all bytes.
Result<std::string> Sha256FromDisk(const File& file, const OnRead& on_read = {});

/// Rereads a blob or an image, sets or clears its mark, and returns whether it is good. A file
/// without a recorded digest keeps its state. kNotFound if it is gone.
Result<bool> VerifyFile(const std::filesystem::path& path, const OnRead& on_read = {});

bool IsDamaged(const std::filesystem::path& path);
/// `file` was opened at `path`. If that was replaced since, the new file gets no mark.
Result<void> MarkDamaged(const File& file, const std::filesystem::path& path);

/// Tells the daemon to look at the file, by the modification time of its directory.
void AnnounceChange(const std::filesystem::path& path);

/// The blobs and images below `storage`, sorted. An image that is a hard link to its blob is
/// left out, so that no file is read twice.
std::vector<std::filesystem::path> FilesToVerify(const std::filesystem::path& storage);
/// All names of the marked files below `storage`, blobs first.
std::vector<std::filesystem::path> DamagedFiles(const std::filesystem::path& storage);

/// Files that are gone count as empty.
std::uint64_t TotalBytes(const std::vector<std::filesystem::path>& files);

}  // namespace sf::images
