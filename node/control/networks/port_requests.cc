// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/port_requests.h"

#include <algorithm>
#include <utility>

#include "node/types/error.h"

namespace sf::control {

Result<PortSpec> ToPortSpec(const PortCreate& request, const std::string& where) {
  PortSpec port{request.port, request.to.value_or(request.port), request.is_public};
  port.protocol = request.protocol.value_or(Protocol::kBoth);
  const std::string prefix = where.empty() ? "" : where + ".";
  port.from = TRY(ParseSources(request.from, prefix + "from"));
  const PortRange range = request.range();
  if (range.is_single()) return port;
  if (range.last < range.first)
    return WrongField(prefix + "last_port", "is below port {}", port.port);
  if (port.to != port.port)
    return WrongField(prefix + "to",
                      "differs from port, but the ports of a range keep their numbers");
  port.last_port = range.last;
  return port;
}

Result<void> AddPortSpec(const PortCreate& request, const std::string& where,
                         std::vector<PortSpec>& ports) {
  PortSpec port = TRY(ToPortSpec(request, where));
  const auto same = FindOverlap(ports, port.range());
  if (same == ports.end()) {
    ports.push_back(std::move(port));
    return {};
  }
  // People name a port once for TCP and once for UDP.
  same->protocol = port.protocol = Union(same->protocol, port.protocol);
  if (*same != port)
    return WrongField(where, "repeats port {}", ToString(same->range().Intersection(port.range())));
  return {};
}

Result<PortSpec> ReadPortChange(const PortCreate& request,
                                const std::vector<PublishedPort>& present) {
  PortSpec port = TRY(ToPortSpec(request, ""));
  const auto old = std::ranges::find(present, port.range(), &PublishedPort::range);
  if (!port.from || old == present.end()) return port;
  port.to = request.to.value_or(old->to);
  port.protocol = request.protocol.value_or(old->protocol);
  port.is_public = port.is_public || old->is_public;
  return port;
}

}  // namespace sf::control
