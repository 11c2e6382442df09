// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

/// It needs neither the daemon nor the database.
Command LostFoundCommand();

}  // namespace sf
