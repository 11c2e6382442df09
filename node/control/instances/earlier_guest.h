// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/model/snapshot.h"
#include "node/types/restore.h"

// Restores, clones and undos describe their instance with these functions.
namespace sf::control {

/// Returns a successor of `now` that is the guest of `then`.
Instance AsEarlierGuest(const Context& context, const Instance& now, const Instance& then);

/// Lets `wanted` start from the files of `snapshot`. Only the same guest gets the TPM.
Result<void> UseSnapshot(Context& context, const Request& request, const NamedSnapshot& snapshot,
                         const RestoreOverrides& overrides, Instance& wanted);

}  // namespace sf::control
