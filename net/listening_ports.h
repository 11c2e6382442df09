// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>

namespace sf::net {

/// The TCP and UDP ports at which programs of this host wait for other hosts. Those that listen
/// only on the loopback address are not among them.
///
/// Thread: worker (blocks).
std::set<std::uint16_t> ListeningPorts();

}  // namespace sf::net
