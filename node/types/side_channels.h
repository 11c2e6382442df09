// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <vector>

namespace sf {

/// The agent in a guest listens on this virtio-serial port.
inline constexpr char kAgentChannel[] = "sf-agent";
/// The Python client asks for the agent by this name since its version 0.8.
inline constexpr char kAgentChannelAlias[] = "sf-agent2";

/// Returns whether an instance with these side channels has the port of the agent.
inline bool HasAgentChannel(const std::vector<std::string>& side_channels) {
  return std::ranges::any_of(side_channels, [](const std::string& name) {
    return name == kAgentChannel || name == kAgentChannelAlias;
  });
}

/// Returns the virtio-serial ports of an instance with these side channels: one for each name, and
/// that of the agent if only its alias is named.
inline std::vector<std::string> SerialPorts(const std::vector<std::string>& side_channels) {
  std::vector<std::string> ports;
  const auto add = [&ports](const std::string& name) {
    if (!std::ranges::contains(ports, name)) ports.push_back(name);
  };
  std::ranges::for_each(side_channels, add);
  if (HasAgentChannel(side_channels)) add(kAgentChannel);
  return ports;
}

}  // namespace sf
