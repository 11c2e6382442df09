// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/model/network.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The networks on a LAN, except deleted ones.
Result<std::vector<Network>> SelectLans(Session& session);

Result<std::set<IpAddress>> SelectNodeAddresses(Session& session);

/// kConflict if the range of network `id` has an address of a node, of the floating network or of
/// another LAN. Locks the floating network, so that two ranges are never checked at once.
Result<void> CheckRangeIsFree(Session& session, const NetworkId& id, const Lan& lan);

/// kConflict if another network on a LAN has this MAC address, because they may share a segment.
Result<void> CheckMacIsFreeOnLans(Session& session, const NetworkId& id, const std::string& mac);

/// kConflict if a namespace has both a network on a LAN and a reach without the internet. Only the
/// operator creates such a network, and so opens that LAN on purpose.
/// Call it after either change, with the namespace locked.
Result<void> CheckReachHolds(Session& session, const NamespaceId& name);

}  // namespace sf::store
