// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/model/network.h"

// The rights to networks on a LAN, and what their instances need of a node.
namespace sf::control {

/// kForbidden for a network on a LAN, unless the caller is an administrator.
Result<void> CheckMayChange(const Caller& caller, const Network& network);

/// kForbidden if a user chooses a MAC address on a LAN, where it could be that of any host.
/// kInvalid for that of the router in a private network.
Result<void> CheckMayChooseMac(const Caller& caller, const Network& network,
                               const InterfaceSpec& nic);

/// The same for all interfaces, after their lookup. They may keep the addresses of `present`.
Result<void> CheckMayChooseMacs(const Context& context, const Caller& caller,
                                const InstanceSpec& spec,
                                const std::vector<Interface>& present = {});

/// The bridges that the node of this instance must have.
Result<std::vector<std::string>> BridgesFor(const Context& context, const InstanceSpec& spec);

/// For a network on a LAN, warns of the nodes that cannot run its guests, and of a netblock that
/// does not fit the nodes' addresses on the bridge.
Result<void> WarnOfBridges(const Context& context, const Request& request, const Network& network);

/// See WarningAboutLanDhcp().
void WarnOfLanDhcp(const Context& context, const Instance& instance, const Interface& interface,
                   std::vector<std::string>& warnings);

}  // namespace sf::control
