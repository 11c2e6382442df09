// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "node/base/ipv6.h"
#include "node/model/network.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// A network whose row this transaction has locked. Until the transaction ends, no other can take
/// an address of the network, add an interface to it or delete it.
struct LockedNetwork {
  NetworkId uuid;
  NamespaceId name_space;
  NetworkState state = NetworkState::kCreated;
  Netblock netblock;
  bool provide_nat = false;
  /// The gateway's outside addresses, which a large netblock may contain.
  std::set<IpAddress> in_use = {};
  bool provide_dns = false;
  std::string name = {};  ///< for messages
  std::optional<Ipv6Netblock> netblock6 = {};
  std::optional<Lan> lan = {};
};

/// kNotFound if it does not exist or is deleted.
Result<LockedNetwork> LockNetwork(Session& session, const NetworkId& id);

/// Takes the address `wanted` for `owner`, or the first free one if `wanted` is empty. Never the
/// network address, the gateway's (the first host address), the broadcast address or one `in_use`.
/// On a LAN, only an address of its range that no node has.
/// kInvalid if instances cannot have `wanted`, kConflict if it is taken, and kNoCapacity if all
/// are taken.
Result<std::string> TakeAddress(Session& session, const LockedNetwork& network,
                                const std::string& wanted, std::string_view owner);

/// Takes a free address of the built-in network, except those of nodes and those in `but`.
/// That is `preferred`, if possible.
Result<std::string> TakeFloatingAddress(Session& session, std::string_view owner,
                                        std::set<IpAddress> but = {},
                                        const std::string& preferred = {});

}  // namespace sf::store
