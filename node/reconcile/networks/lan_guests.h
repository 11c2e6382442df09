// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/lan_guard.h"
#include "node/store/cache/picture.h"

namespace sf::reconcile {

/// The guests of the namespace system are left out, because they are the operator's own machines.
net::LanGuests LanGuestsIn(const store::Picture& rows, const net::MeshSettings& settings);

}  // namespace sf::reconcile
