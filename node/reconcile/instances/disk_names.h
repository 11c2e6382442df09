// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/model/instance.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Gives the disks of an unbuilt `instance` their final names, and records them. A new guest with a
/// CD gets the names that it sees, and a restored one keeps those of its snapshot. `has_new_cd`: an
/// image has turned out to be a CD.
///
/// Thread: worker.
Result<void> SettleDiskNames(store::Store& store, Instance& instance, bool has_new_cd);

}  // namespace sf::reconcile
