// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"

namespace sf {

/// sf-database.service runs this as root before each start.
Result<void> PrepareDatabaseStart();

/// Waits until this host's copy may start, and becomes mariadbd. Returns without an error if this
/// host no longer has a copy. sf-database.service runs this, and its user can read neither SQL_URL
/// nor the cluster's secrets.
Result<void> RunDatabase();

}  // namespace sf
