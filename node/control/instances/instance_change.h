// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/types/change.h"

namespace sf::control {

// An instance outside a group is changed in one of three ways. Some fields change in place, and
// some by a restart: see restart.h. For all others a successor takes its name and its interfaces,
// in one transaction. The successor is built when the old guest has stopped, and the old disks stay
// for an undo.

/// Makes `instance` match a whole request, in place if that is possible.
Result<ChangeView> ChangeInstance(Context& context, const Request& request,
                                  const Instance& instance);

struct RebuiltInstance {
  Instance successor;
  ChangeView change;
};

/// Replaces `instance` even if nothing differs, with the newest versions of its images. The
/// request may have `image`, `cpus` and `memory`.
Result<RebuiltInstance> RebuildInstance(Context& context, const Request& request,
                                        const Instance& instance);

/// Returns kConflict for a group's member or an ended instance, and kNotReady while it starts.
Result<void> CheckMayBeRebuilt(const Instance& instance);

/// Describes the replacement of `instance` by `wanted`, even if nothing differs.
ChangeView AsReplacement(const Instance& instance, const WantedInstance& wanted);

}  // namespace sf::control
