// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/types/change.h"
#include "node/types/instance_request.h"

namespace sf::control {

/// Changes the settings that `asked` names, and keeps the disks. Only a pin changes in place, and
/// all others need a restart.
Result<ChangeView> SetInstance(Context& context, const Request& request, const Instance& instance,
                               const InstanceSet& asked);

}  // namespace sf::control
