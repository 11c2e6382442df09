// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "node/base/result.h"

namespace sf {

/// Makes renames of our tables in a replica's data directory synchronous, as `chattr +D` does. Does
/// nothing if there is no replica, or if the file system lacks that attribute.
///
/// ALTER TABLE renames the table's definition, and MariaDB does not flush the directory. After a
/// power cut, the old definition would not match the data, and the table would be unreadable.
Result<void> MakeRenamesDurable(const std::filesystem::path& data_directory);

}  // namespace sf
