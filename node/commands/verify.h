// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "node/base/result.h"

namespace sf {

/// `sf-node verify`: rereads the stored files of this host, and waits for the daemon to repair the
/// damaged ones. Fails if one stays damaged, or cannot be checked.
Result<void> VerifyStoredFiles(const std::filesystem::path& storage);

}  // namespace sf
