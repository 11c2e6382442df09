// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "node/control/context.h"
#include "node/model/network.h"
#include "node/types/reach.h"

namespace sf::control {

/// Returns kForbidden if an entry that a network's reach gains exceeds the reach of `owner`.
Result<void> CheckReachIsAllowed(const Context& context, const NamespaceId& owner,
                                 const Reach& present, const Reach& wanted);

Result<Network> SetNetworkReach(Context& context, const Network& network,
                                const nlohmann::json& list);

/// A network in use is deleted with its last interface.
Result<Network> DeleteNetwork(Context& context, const Caller& caller, Network network);

Result<Network> UndeleteNetwork(Context& context, const Caller& caller, const Network& network);

/// Returns the floating address that is now routed to the network.
Result<std::string> RouteAddress(Context& context, const NetworkId& id);

Result<void> UnrouteAddress(Context& context, const NetworkId& id, const std::string& text);

Result<void> SetDnsRecord(Context& context, const NetworkId& id, const DnsRecord& record);

Result<void> DeleteDnsRecord(Context& context, const NetworkId& id, const std::string& name);

}  // namespace sf::control
