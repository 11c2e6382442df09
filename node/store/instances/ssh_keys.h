// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/model/instance.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Leaves `instance` only the SSH keys in `remaining`, which may be empty. kNotReady if its row has
/// changed since it was read, for example by a rebuild that has copied all its keys.
Result<void> RecordRemainingSshKeys(Database& database, EventStore& events,
                                    const Instance& instance, const std::string& remaining);

/// Records for the guest of `lineage` the key that people have put into settings.
Result<void> RecordSshKeyOnDisk(Database& database, const InstanceId& lineage,
                                const std::string& digest);

}  // namespace sf::store
