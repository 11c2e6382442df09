// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/model/interface.h"
#include "node/model/network.h"
#include "node/types/network_request.h"

namespace sf::api {

/// The used addresses in the block of `network`, and the outside addresses that lead to it, in the
/// format of the API. The built-in network has those of all others: for it, pass the `networks` and
/// `interfaces` of the whole cluster, otherwise only those of `network`. Pure.
std::vector<AddressView> AddressesOf(const Network& network, const std::vector<Network>& networks,
                                     const std::vector<Interface>& interfaces);

}  // namespace sf::api
