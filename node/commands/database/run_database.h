// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

/// sf-database.service runs this as root before each start.
Command GuardDatabaseCommand();

/// Waits until this host's copy may start, and becomes mariadbd. sf-database.service runs this, and
/// its user can read neither SQL_URL nor the cluster's secrets.
Command RunDatabaseCommand();

}  // namespace sf
