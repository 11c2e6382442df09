// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/control/context.h"
#include "node/types/key_removal.h"

namespace sf::control {

/// Removes the public keys in `ssh_key` from the settings of the instance, and asks its agent, if
/// that is ready, to remove them from the guest. Warns of each place where they remain. It is safe
/// to repeat.
Result<KeyRemovalView> RemoveSshKeys(Context& context, const Request& request, const InstanceId& id,
                                     const std::string& ssh_key);

}  // namespace sf::control
