// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/network_edits.h"

#include <algorithm>

#include "node/control/networks/lans.h"
#include "node/types/error.h"

namespace sf::control {

Result<void> CheckReachIsAllowed(const Context& context, const NamespaceId& owner,
                                 const Reach& present, const Reach& wanted) {
  if (wanted.empty()) return {};
  const Reach allowed = TRY(context.store.namespaces.Find(owner)).reach;
  for (const std::string& entry : wanted) {
    const Reach one = {entry};
    if (entry == kNoReach || std::ranges::contains(present, entry) || Narrowed(one, allowed) == one)
      continue;
    return InField("reach", Fail(Code::kForbidden,
                                 "reach has {}, which namespace {} may not reach in full; an "
                                 "administrator can allow it with sf namespace reach",
                                 ReachView(one).at(0).get<std::string>(), owner));
  }
  return {};
}

Result<Network> SetNetworkReach(Context& context, const Network& network,
                                const nlohmann::json& list) {
  if (network.lan)
    return Fail(Code::kConflict,
                "network {} is on a LAN, so there is no gateway that could limit its guests' reach",
                network.name);
  if (!network.provide_nat)
    return Fail(Code::kConflict, "network {} has no NAT, so its guests have no outside access",
                network.uuid);
  const auto reach = ParseReach(list);
  if (!reach) return InField("reach", std::unexpected(reach.error()));
  TRY(CheckReachIsAllowed(context, network.name_space, network.reach, *reach));
  TRY(context.store.networks.SetReach(network.uuid, *reach));
  WakeAll(context);
  return context.store.networks.Find(network.uuid);
}

Result<Network> DeleteNetwork(Context& context, const Caller& caller, Network network) {
  TRY(CheckMayChange(caller, network));
  TRY(context.store.networks.Delete(network.uuid, /*wait=*/true));
  WakeAll(context);
  // The deletion is stored, even if the database does not answer now.
  network.state = NetworkState::kDeleteWait;
  return context.store.networks.Find(network.uuid).value_or(network);
}

Result<Network> UndeleteNetwork(Context& context, const Caller& caller, const Network& network) {
  TRY(CheckMayChange(caller, network));
  TRY(context.store.networks.Undelete(network.uuid));
  return context.store.networks.Find(network.uuid);
}

Result<std::string> RouteAddress(Context& context, const NetworkId& id) {
  if (const Network network = TRY(context.store.networks.Find(id)); network.isolated) {
    return Fail(Code::kInvalid,
                "network {} is isolated, but any of its guests could claim a routed address; use a "
                "floating address",
                network.name);
  }
  std::string address = TRY(context.store.networks.Route(id));
  WakeHolder(context);
  return address;
}

Result<void> UnrouteAddress(Context& context, const NetworkId& id, const std::string& text) {
  const auto address = IpAddress::Parse(text);
  if (!address)
    return Fail(Code::kNotFound, "address {:.40} not found among those routed to network {}", text,
                id);
  TRY(context.store.networks.Unroute(id, *address));
  WakeHolder(context);
  return {};
}

Result<void> SetDnsRecord(Context& context, const NetworkId& id, const DnsRecord& record) {
  TRY(context.store.networks.SetDnsRecord(id, record));
  WakeHolder(context);
  return {};
}

Result<void> DeleteDnsRecord(Context& context, const NetworkId& id, const std::string& name) {
  TRY(context.store.networks.DeleteDnsRecord(id, name));
  WakeHolder(context);
  return {};
}

}  // namespace sf::control
