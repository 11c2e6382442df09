// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

/// Moves the database of a running cluster from a server of the operator to this node, as if
/// `setup` had made it here. The other nodes follow: see node/store/database_move.h.
Command MoveDatabaseCommand();

}  // namespace sf
