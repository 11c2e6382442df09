// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/types/lab_deadline.h"

namespace sf::control {

Result<void> SetLabDeadline(Context& context, const Caller& caller,
                            const LabDeadlineRequest& request);

}  // namespace sf::control
