// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "node/client/api_client.h"
#include "node/cli/args/verb.h"

namespace sf::cli {

/// Writes a blob to a file that must not exist yet, and shows the progress of `total` bytes (0:
/// unknown). The file appears only when it is whole. "-" is standard output.
Result<void> WriteBlob(ApiClient& client, const std::string& blob, const std::string& path,
                       std::uint64_t total = 0);

/// The same for the blob in `answer`, or for the newest one if that is an artifact. The argument
/// "destination" names the file. Also writes the files that a thin snapshot needs, beside it.
Result<void> DownloadBlob(ApiClient& client, const Arguments& given, const std::string& answer);

}  // namespace sf::cli
