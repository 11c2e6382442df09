// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/model/artifact.h"
#include "node/options/config_file.h"

namespace sf {

struct NeededFile {
  Blob blob;
  std::string name;  ///< It is for messages, and safe to print.
};

/// The files and options that a revived cluster needs besides the rows of a backup.
struct BackupContents {
  /// Stored blobs that are in use, and named images from URLs, whose source may have changed.
  std::vector<NeededFile> files;
  OptionTexts options;  ///< The rows show only these of the shared options.
};

/// Reads a backup of any schema. kCorrupt if it is damaged.
Result<BackupContents> ReadContents(const std::filesystem::path& backup);

}  // namespace sf
