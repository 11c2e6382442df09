// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "images/growing_file.h"
#include "images/room.h"
#include "node/base/file.h"
#include "node/base/result.h"

namespace sf::images {

/// Unpacks a compressed file, or the only disk image in a tar or zip archive, into `destination`.
/// Returns the number of unpacked bytes; nothing if the content shows that the file is neither.
/// kTooLarge if there are more than `limit`. Zeros become holes. After an error, the caller removes
/// `destination`.
Result<std::optional<std::uint64_t>> Decompress(const std::filesystem::path& source,
                                                const std::filesystem::path& destination,
                                                std::uint64_t limit,
                                                const std::stop_token& stop = {},
                                                const EnsureRoom& room = {});

/// The same for `file` while it is written, in a thread that ends after the file does. kUnavailable
/// if it was emptied meanwhile.
std::future<Result<std::optional<std::uint64_t>>> DecompressWhileWritten(
    std::shared_ptr<GrowingFile> growing, File file, std::filesystem::path destination,
    std::uint64_t limit, std::stop_token stop, EnsureRoom room);

/// Writes `files` (path inside the volume -> content) as an ISO 9660 volume with Joliet and Rock
/// Ridge names. Replaces an existing file at `path`.
Result<void> WriteIso(const std::filesystem::path& path, const std::string& volume_id,
                      const std::map<std::string, std::string>& files);

/// Returns the content of the file `name` in the ISO 9660 volume `image`. kCorrupt.
Result<std::string> ReadFromIso(std::string_view image, std::string_view name);

}  // namespace sf::images
