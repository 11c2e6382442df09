// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/base/result.h"

namespace sf {

/// From now on, this thread and its children can only run the system's programs, and use `files`.
/// Does nothing if the kernel has no Landlock.
Result<void> ConfineThread(const std::vector<int>& files);

}  // namespace sf
