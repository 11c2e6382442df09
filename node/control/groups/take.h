// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/model/group.h"
#include "node/types/group_request.h"

namespace sf::control {

/// Takes a ready member out of `group`, which then makes another one.
Result<Instance> TakeMember(Context& context, const Group& group, const TakeRequest& request);

}  // namespace sf::control
