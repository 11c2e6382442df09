// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/types/change.h"

// These functions find out what a restart would change.
namespace sf::control {

/// Whether a restart can change this field.
bool IsForRestart(const Difference& difference);

/// Returns the size that the guest sees of the disk at `position`.
Result<std::uint64_t> BytesOfDisk(Context& context, const Instance& instance, std::size_t position);

/// Returns the settings of `wanted` that a restart gives to `old`, but no interfaces. Of the disks
/// that `old` has, only the sizes count, in whole GB. kInvalid if one would shrink.
Result<RestartWish> WishFor(Context& context, const Instance& old, const InstanceSpec& wanted);

/// Returns whether `wish` adds or enlarges a disk.
bool GrowsDisks(const RestartWish& wish);

}  // namespace sf::control
