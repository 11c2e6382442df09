// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/types/artifact.h"

namespace sf::cli {

/// Writes a blob to a file that must not exist yet, and shows the progress of `total` bytes (0:
/// unknown). The file appears only when it is whole. "-" is standard output.
Result<void> WriteBlob(ApiClient& client, const std::string& blob, const std::string& path,
                       std::uint64_t total = 0);

/// Does the same for a file or a folder. Also writes the files that a thin snapshot needs, beside
/// it.
Result<void> DownloadBlob(ApiClient& client, BlobView blob, std::filesystem::path path);

Result<void> DownloadNewest(ApiClient& client, const ArtifactView& artifact,
                            const std::filesystem::path& path);

}  // namespace sf::cli
