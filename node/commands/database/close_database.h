// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/options/command.h"
#include "node/store/store.h"

// These commands decide which hosts can reach the database. See node/daemon/database_guard.h.
namespace sf {

Command CloseDatabaseCommand();
Command AdmitClientCommand();
Command DenyClientCommand();

/// Closes the database that `setup` has just made. It prints nothing.
Result<void> CloseNewDatabase(store::Store& store);

/// Loads the rules before the copy on this host starts. It reads no options, so that a typo in them
/// does not stop the database.
Result<void> GuardLocalCopy();

/// Returns when every copy admits this host, or after the time that a running copy needs to admit
/// it.
void AwaitAdmission(const Config& config);

/// Returns a line that lists the hosts that can reach the database.
std::string DescribeDatabaseClients(const Config& config);

}  // namespace sf
