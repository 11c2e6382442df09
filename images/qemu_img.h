// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <stop_token>
#include <string>
#include <vector>

#include "node/base/result.h"

namespace sf::images {

/// The formats that we accept from users. qemu-img is always told the format, and never detects it.
enum class DiskFormat { kRaw, kQcow2, kVmdk, kVhd, kVhdx, kVdi };
std::string ToString(DiskFormat format);

/// The virtual size of the image at `path`. Call this only if our own checks have found no
/// references, because qemu-img opens the files that a header names. It runs confined (see
/// ChildLimits), so the file becomes readable by all: its folder must protect it.
Result<std::uint64_t> QemuImgVirtualSize(const std::filesystem::path& path, DiskFormat format);

/// Converts an untrusted image to a qcow2 of at most `max_bytes`, confined in the same way.
Result<void> QemuImgImport(const std::filesystem::path& source, DiskFormat format,
                           const std::filesystem::path& destination, std::uint64_t max_bytes,
                           std::chrono::seconds deadline, const std::stop_token& stop);

/// The maximum size of a qcow2 with the content of the overlay at `path`, which may be in use.
Result<std::uint64_t> QemuImgMeasure(const std::filesystem::path& path);

/// Writes the content of `source` to `destination` as qcow2. Files to which `source` refers are
/// read, so it must have no references, or be an overlay of our own.
Result<void> QemuImgConvert(const std::filesystem::path& source, DiskFormat format,
                            const std::filesystem::path& destination, std::chrono::seconds deadline,
                            const std::stop_token& stop = {});

/// Writes the first `bytes` that a guest sees of `source`, a qcow2 without references.
Result<void> QemuImgCopyHead(const std::filesystem::path& source, std::uint64_t bytes,
                             const std::filesystem::path& destination);

/// Writes only what the overlay at `source` has besides `base`, the file below it.
Result<void> QemuImgConvertThin(const std::filesystem::path& source,
                                const std::filesystem::path& base,
                                const std::filesystem::path& destination,
                                std::chrono::seconds deadline, const std::stop_token& stop);

/// Writes only the clusters in which `source`, a qcow2 without references, differs from `base`.
Result<void> QemuImgSubtract(const std::filesystem::path& source, const std::filesystem::path& base,
                             const std::filesystem::path& destination,
                             std::chrono::seconds deadline, const std::stop_token& stop);

/// Has the header of the overlay at `path` name the file `base` below it. Opens neither this one
/// nor the one before.
Result<void> QemuImgName(const std::filesystem::path& path, const std::string& base);

/// Enlarges the disk in our own overlay at `path`.
Result<void> QemuImgGrow(const std::filesystem::path& path, std::uint64_t virtual_bytes);

/// Has QEMU note the writes to our own overlay at `path`. It fails while QEMU uses the file.
Result<void> QemuImgAddBitmap(const std::filesystem::path& path, const std::string& bitmap);

/// Removes all dirty bitmaps from our own overlay at `path`. It fails while QEMU uses the file.
Result<void> QemuImgRemoveBitmaps(const std::filesystem::path& path);

/// Writes one disk from `layers`. Each of them adds to the next one. Ignores the base files that
/// their headers name.
Result<void> QemuImgFlatten(const std::vector<std::filesystem::path>& layers,
                            const std::filesystem::path& destination, std::chrono::seconds deadline,
                            const std::stop_token& stop);

}  // namespace sf::images
