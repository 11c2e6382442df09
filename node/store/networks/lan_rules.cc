// SPDX-License-Identifier: Apache-2.0
#include "node/store/networks/lan_rules.h"

#include <algorithm>
#include <sstream>

#include "node/model/namespace.h"
#include "node/store/networks/address_pool.h"
#include "node/store/select.h"
#include "node/types/error.h"

namespace sf::store {

Result<std::vector<Network>> SelectLans(Session& session) {
  return SelectRecords<Network>(session, "n",
                                "networks n WHERE n.lan IS NOT NULL AND n.state <> 'deleted'", {});
}

Result<std::set<IpAddress>> SelectNodeAddresses(Session& session) {
  std::set<IpAddress> addresses;
  for (const Row& row : TRY(session.Query("SELECT CONCAT_WS(' ', ip, public_ip, addresses4) FROM "
                                          "nodes WHERE state <> 'deleted'"))) {
    std::istringstream words(row.Text(0));
    for (std::string word; words >> word;) {
      if (const auto address = IpAddress::Parse(word)) addresses.insert(*address);
    }
  }
  return addresses;
}

Result<void> CheckRangeIsFree(Session& session, const NetworkId& id, const Lan& lan) {
  const auto refuse = [&lan](const std::string& why) {
    return InField("range", Fail(Code::kConflict, "range {} {}", ToString(lan.range), why));
  };
  const Netblock floating = TRY(LockNetwork(session, kFloatingNetwork)).netblock;
  if (lan.range.Overlaps({floating.network(), floating.broadcast()}))
    return refuse("overlaps the floating network " + ToString(floating));
  for (const IpAddress address : TRY(SelectNodeAddresses(session))) {
    if (lan.range.Contains(address))
      return refuse(
          fmt::format("contains {}, the address of a node or PUBLISH_ADDRESS", ToString(address)));
  }
  const NamespaceId owner(
      TRY(session.Query("SELECT namespace FROM networks WHERE uuid = ?", id)).at(0).Text(0));
  for (const Network& other : TRY(SelectLans(session))) {
    if (other.uuid == id || !other.lan) continue;
    std::string name = fmt::format("network {} in namespace {}", other.name, other.name_space);
    if (other.state == NetworkState::kDeleteWait)
      name += ", which is kept until its instances are deleted";
    if (lan.range.Overlaps(other.lan->range))
      return refuse(fmt::format("overlaps {} of {}", ToString(other.lan->range), name));
    if (lan.range.Contains(other.lan->router)) return refuse("contains the router of " + name);
    if (other.lan->range.Contains(lan.router)) {
      return InField("router", Fail(Code::kConflict, "router {} is in the range of {}",
                                    ToString(lan.router), name));
    }
    // A tenant's guest must not get the queries of another namespace.
    if (other.name_space == owner) continue;
    if (owner != kSystemNamespace && lan.range.Contains(other.lan->dns_server))
      return refuse("contains the name server of " + name);
    if (other.name_space != kSystemNamespace && other.lan->range.Contains(lan.dns_server)) {
      return InField("dns_server", Fail(Code::kConflict, "name server {} is in the range of {}",
                                        ToString(lan.dns_server), name));
    }
  }
  return {};
}

Result<void> CheckMacIsFreeOnLans(Session& session, const NetworkId& id, const std::string& mac) {
  const auto others =
      TRY(session.Query("SELECT 1 FROM networks n JOIN interfaces f ON f.network_uuid = n.uuid"
                        " WHERE n.lan IS NOT NULL AND n.uuid <> ? AND f.mac = ? AND f.live = 1",
                        id, mac));
  if (others.empty()) return {};
  return Because(Reason::kAddressInUse,
                 Fail(Code::kConflict, "the MAC address {} is in use on a LAN", mac));
}

Result<void> CheckReachHolds(Session& session, const NamespaceId& name) {
  const auto lans = TRY(session.Query(
      "SELECT n.name, s.reach FROM networks n JOIN namespaces s ON s.name = n.namespace"
      " WHERE s.name = ? AND s.reach <> '' AND n.lan IS NOT NULL AND n.state <> 'deleted'",
      name));
  if (lans.empty()) return {};
  Reach reach;
  TRY(ReadColumn(lans[0], 1, reach));
  if (std::ranges::contains(reach, kInternet)) return {};
  return Fail(Code::kConflict,
              "namespace {} cannot have both a reach without internet and the LAN network {}, "
              "which has no gateway that could enforce the list",
              name, lans[0].Text(0));
}

}  // namespace sf::store
