// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/options/command.h"

// `sf-node database`: the copies of the database that `setup` made.
namespace sf {

/// Whether no other host has a copy that is ready.
bool HasOnlyCopy(const Config& config);

Command DatabaseCommand();

/// Restarts the copy on this host if it offers no TLS. When all copies do, tells the nodes to use
/// it.
Result<void> EncryptDatabase(const Config& config);

/// After a machine has joined: gives it a copy if there are fewer than kDatabaseCopies, and prints
/// whether it has one, and what that means.
void OfferDatabaseCopy(const Config& config);

}  // namespace sf
