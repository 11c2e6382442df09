// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <vector>

namespace sf {

/// The virtio-serial port on which the agent in a guest listens.
inline constexpr char kAgentChannel[] = "sf-agent";
/// The name by which the Python client asks for the agent since its version 0.8.
inline constexpr char kAgentChannelAlias[] = "sf-agent2";

/// Whether an instance with these side channels has the port of the agent.
inline bool HasAgentChannel(const std::vector<std::string>& side_channels) {
  return std::ranges::any_of(side_channels, [](const std::string& name) {
    return name == kAgentChannel || name == kAgentChannelAlias;
  });
}

/// The virtio-serial ports of an instance with these side channels: one for each name, and that of
/// the agent if only its alias is named.
inline std::vector<std::string> SerialPorts(std::vector<std::string> side_channels) {
  if (HasAgentChannel(side_channels) && std::ranges::count(side_channels, kAgentChannel) == 0)
    side_channels.emplace_back(kAgentChannel);
  return side_channels;
}

}  // namespace sf
