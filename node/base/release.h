// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace sf {

/// Only this release may run beside ours, during a rolling upgrade. sf-upgrade names it, too.
inline constexpr std::string_view kPreviousVersion = "0.8.0";

/// Returns the version and the commit of this program, such as "0.2.0+g1a2b3c4".
std::string ThisRelease();

/// Returns only the version, such as "0.2.0".
std::string ThisVersion();

/// Compares the versions of two releases, and ignores their commits. A text without a version, such
/// as an empty one, is the oldest.
bool IsOlderRelease(std::string_view release, std::string_view other);

}  // namespace sf
