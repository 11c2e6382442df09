// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"

namespace sf::cli {

/// Exit statuses; `sf --help` lists them.
constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;
int ExitCodeOf(Code code);

/// Prints `error` on standard error, and returns its exit status.
int ReportError(const Error& error);

}  // namespace sf::cli
