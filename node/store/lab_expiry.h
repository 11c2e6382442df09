// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/model/trusted_time.h"
#include "node/store/store.h"

namespace sf::store {

/// Deletes the objects of the lab files whose time is over. Instances end as by a deadline of their
/// own, so their disks stay for a day. A network stays if an instance outside the file uses it.
///
/// Thread: worker (blocks).
Result<void> ExpireLabFiles(Store& store, TrustedTime now);

}  // namespace sf::store
