// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/id.h"
#include "node/base/ipv6.h"
#include "node/base/netblock.h"
#include "node/base/result.h"
#include "node/model/lan.h"
#include "node/types/network.h"
#include "node/types/reach.h"

namespace sf {

/// The built-in network of the floating addresses. It has no mesh, and cannot be deleted.
inline const NetworkId kFloatingNetwork{"f10a7176-0000-4000-8000-000000000000"};

/// The domain of the names of instances. Many systems ask DNS servers only for names with a dot.
inline constexpr char kGuestDomain[] = "sf.internal";

/// A name in the network's DNS besides those of its guests.
struct DnsRecord {
  std::string name;  ///< in lower case
  IpAddress address;
  bool operator==(const DnsRecord&) const = default;
};

/// A virtual network: one broadcast domain over all nodes, by VXLAN or by a LAN.
struct Network {
  NetworkId uuid;
  std::string name;
  NamespaceId name_space;
  Netblock netblock;
  bool provide_dhcp = false;
  bool provide_nat = false;
  bool provide_dns = false;
  std::string floating_gateway;  ///< source address of its guests' traffic; empty without NAT
  std::vector<std::string> routed = {};  ///< floating addresses that are routed to it, untranslated
  std::vector<DnsRecord> dns_records = {};
  std::uint32_t vni = 0;  ///< 24 bits; 0 for the built-in one
  NetworkState state = NetworkState::kCreated;
  nlohmann::json metadata = nlohmann::json::object();
  double created_at = 0;  ///< seconds since the epoch, by the database's clock
  std::int64_t version = 0;
  Reach reach = {};
  Reach namespace_reach = {};
  bool any_address = false;  ///< its guests may use any addresses among themselves
  /// Only a network with IPv6 has one. NetworkStore::Create() chooses the value.
  std::optional<Ipv6Netblock> netblock6 = {};
  std::optional<Lan> lan = {};  ///< If it is set, the network has no mesh and no gateway.
  bool isolated = false;        ///< Its guests get frames only from the gateway. It never changes.

  /// The gateway enforces this list. A network without NAT has no way out, and so no list.
  Reach Reachable() const { return provide_nat ? Narrowed(reach, namespace_reach) : Reach(); }
  bool HasResolver() const { return provide_dns || !Reachable().empty(); }
};

}  // namespace sf
