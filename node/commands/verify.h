// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

/// `sf-node verify`: rereads the stored files of this host, and waits for the daemon to repair the
/// damaged ones. Fails if one stays damaged, or cannot be checked.
Command VerifyCommand();

}  // namespace sf
