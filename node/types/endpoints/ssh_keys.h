// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/types/endpoints/endpoint.h"
#include "node/types/key_removal.h"

namespace sf::endpoints {

inline constexpr Endpoint<KeyRemovalRequest, KeyRemovalView> kRemoveSshKey = {
    {.id = "removeSshKey",
     .method = kPost,
     .path = "/instances/{ref}/remove-key",
     .summary = "Remove SSH keys from the settings of an instance, and from all its accounts "
                "through the agent. Warnings list the places where they remain.",
     .errors = {406, 409, 507}}};

}  // namespace sf::endpoints
