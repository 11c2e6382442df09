// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>

#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf::net {

/// An address with a port, which is 0 for protocols without ports.
struct Endpoint {
  IpAddress address;
  std::uint16_t port = 0;
  auto operator<=>(const Endpoint&) const = default;
};

/// A flow that the kernel tracks, by its first packet.
struct Flow {
  bool inward = false;  ///< its destination is translated
  Endpoint from;
  Endpoint to;
  Endpoint seen_from;  ///< the translated source
  Endpoint led_to;     ///< the translated destination
  bool is_udp = false;
};

/// Makes the kernel forget such flows of the current network namespace, so that their next packets
/// are translated by the current rules. Otherwise, it remembers a flow as long as packets come.
Result<void> ForgetFlows(const std::function<bool(const Flow&)>& which);

}  // namespace sf::net
