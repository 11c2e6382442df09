// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"

namespace sf {

/// The path is fixed, so that nobody with access to the database can choose what root runs.
inline constexpr const char* kOffsiteScript = "/etc/shakenfist/offsite-copy";

/// A dangling link counts, so that it is reported.
bool HasOffsiteScript();

/// Runs the script for this backup directory, unless somebody other than root could have changed
/// it.
Result<void> RunOffsiteScript(const std::string& directory);

}  // namespace sf
