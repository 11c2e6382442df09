// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/files/file_tree.h"
#include "node/types/artifact.h"
#include "node/types/restore.h"

namespace sf::cli {

/// Writes a file that must not exist yet, and shows the progress of `total` bytes (0: unknown). The
/// file appears only when it is whole. The umask applies to `mode`. "-" is standard output.
Result<void> WriteDownload(const ByteSource& content, const std::string& path, unsigned mode,
                           std::uint64_t total = 0);

ByteSource BytesOfBlob(ApiClient& client, std::string blob);

/// Writes a blob to a file or a folder. Also writes the files that a thin snapshot needs, beside
/// it. A difference is merged with its base, by qemu-img.
Result<void> DownloadBlob(ApiClient& client, BlobView blob, std::filesystem::path path);

Result<void> DownloadNewest(ApiClient& client, const ArtifactView& artifact,
                            const std::filesystem::path& path);

/// Writes each part, or else only `device`, as a standalone file: into a folder, or the first one
/// to `path`, and the others beside it with their devices in their names.
Result<void> DownloadSnapshot(ApiClient& client, const NamedSnapshotView& snapshot,
                              const std::string& device, const std::filesystem::path& path);

}  // namespace sf::cli
