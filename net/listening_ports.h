// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>

namespace sf::net {

/// Returns the TCP and UDP ports on which programs of this host listen, except those that are bound
/// only to the loopback address.
///
/// Thread: worker (blocks).
std::set<std::uint16_t> ListeningPorts();

}  // namespace sf::net
