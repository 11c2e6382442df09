// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>

#include "node/base/ipv6.h"
#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf::net {

/// An address with a port, which is 0 for protocols without ports.
template <class Address>
struct EndpointOf {
  Address address;
  std::uint16_t port = 0;
  auto operator<=>(const EndpointOf&) const = default;
};
using Endpoint = EndpointOf<IpAddress>;

/// A flow that the kernel tracks, by its first packet.
template <class Address>
struct FlowOf {
  bool inward = false;  ///< its destination is translated
  EndpointOf<Address> from;
  EndpointOf<Address> to;
  EndpointOf<Address> seen_from;  ///< the translated source
  EndpointOf<Address> led_to;     ///< the translated destination
  bool is_udp = false;
};
using Flow = FlowOf<IpAddress>;
using Ipv6Flow = FlowOf<Ipv6Address>;

/// Makes the kernel forget such flows of the current network namespace, so that their next packets
/// are translated by the current rules. Otherwise, it remembers a flow as long as packets come.
Result<void> ForgetFlows(const std::function<bool(const Flow&)>& which);
Result<void> ForgetFlows(const std::function<bool(const Ipv6Flow&)>& which);

}  // namespace sf::net
