// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <thread>

namespace sf {

/// Ends this process with status 1 if it reads and writes less than a megabyte during a `period`.
/// Nothing else interrupts a call that hangs on a mount. The watch ends with the returned thread.
[[nodiscard]] std::jthread ExitWhenStalled(std::chrono::seconds period);

}  // namespace sf
