// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

Command RestoreCommand();

}  // namespace sf
