// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>

#include "node/types/enum_names.h"

namespace sf {

/// What the cluster knows about a file as the image of a disk.
enum class Inspection : std::uint8_t {
  kPending,  ///< Nothing is known yet: no node has unpacked and converted it.
  kDisk,
  kNoDisk,
  kFailed,  ///< A node could not find out, for example for lack of room. It may be tried again.
};

constexpr auto NamesOf(Inspection /*any*/) {
  return std::to_array<Named<Inspection>>({{Inspection::kPending, "pending"},
                                           {Inspection::kDisk, "disk"},
                                           {Inspection::kNoDisk, "no_disk"},
                                           {Inspection::kFailed, "failed"}});
}

}  // namespace sf
