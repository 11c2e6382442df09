// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/options/config.h"
#include "node/store/store.h"

// The commands that decide who reaches the database: see node/daemon/database_guard.h.
namespace sf {

/// sf-node database close.
Result<void> CloseDatabase(const Config& config);
/// The same for `setup`, which has just made the database. It prints nothing.
Result<void> CloseNewDatabase(store::Store& store);

/// sf-node database admit, and deny.
Result<void> ChangeDatabaseClients(const Invocation& invocation);

/// Loads the rules before the copy on this host starts. It reads no options, so that a typo in them
/// does not stop the database.
Result<void> GuardLocalCopy();

/// Returns when every copy admits this host, or after the time that a running one needs for it.
void AwaitAdmission(const Config& config);

/// A line that says who reaches the database.
std::string DescribeDatabaseClients(const Config& config);

}  // namespace sf
