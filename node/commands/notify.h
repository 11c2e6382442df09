// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

/// Only a change of the settings needs the database.
Command NotifyCommand();

}  // namespace sf
