// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "node/base/file.h"
#include "node/base/result.h"
#include "node/http/message.h"

namespace sf {

/// Passes a whole file to the sink, in pieces.
using FileSource = std::function<Result<void>(const http::ByteSink&)>;

FileSource SourceOfFile(std::filesystem::path path);

/// Writes the file `target` so that it survives a power failure. kCorrupt if the bytes have another
/// digest. A failure leaves `target` as it was.
Result<void> CopyChecked(const FileSource& source, const std::string& sha256,
                         const std::filesystem::path& target, Readable readable);

}  // namespace sf
