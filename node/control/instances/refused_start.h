// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/model/instance.h"

namespace sf::control {

/// If others have taken the capacity that `instance` released on its node, adds to `refusal` what
/// its owner can do. Returns any other error unchanged.
Error AdviseOnRefusedStart(Context& context, const Instance& instance, Error refusal);

}  // namespace sf::control
