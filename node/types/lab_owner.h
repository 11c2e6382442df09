// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace sf {

/// This key of an object's metadata holds the name of the lab file that owns the object. `sf apply`
/// deletes such an object if that file does not list its name.
inline constexpr const char* kLabOwner = "sf-apply";
inline constexpr std::size_t kMaxLabNameBytes = 255;

}  // namespace sf
