// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"

namespace sf::compute {

/// Runs a guest of a few instructions on KVM. The call may never return, and only the end of the
/// process frees the guest's memory, so it belongs in a process of its own.
Result<void> RunProbeGuest();

}  // namespace sf::compute
