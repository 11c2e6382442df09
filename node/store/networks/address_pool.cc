// SPDX-License-Identifier: Apache-2.0
#include "node/store/networks/address_pool.h"

#include "node/store/networks/lan_rules.h"
#include "node/store/records.h"
#include "node/store/row_lock.h"
#include "node/types/error.h"

#include <sstream>

namespace sf::store {
namespace {

constexpr int kAddressAttempts = 10;

/// The first address of `range` that is neither taken nor in `skipped`.
Result<IpAddress> FirstFree(Session& session, const LockedNetwork& network, AddressRange range,
                            const std::set<IpAddress>& skipped) {
  const IpAddress last = range.last;
  for (IpAddress first = range.first; first <= last; ++first.value) {
    // The lowest free address is the first one, or follows a taken one.
    const auto rows = TRY(session.Query(
        "SELECT MIN(c.address) FROM (SELECT ? AS address UNION ALL SELECT address + 1 FROM"
        " addresses WHERE network_uuid = ? AND address >= ? AND address < ?) c WHERE NOT EXISTS"
        " (SELECT 1 FROM addresses a WHERE a.network_uuid = ? AND a.address = c.address)",
        first.value, network.uuid, first.value, last.value, network.uuid));
    if (rows.at(0).IsNull(0)) break;
    first.value = static_cast<std::uint32_t>(rows[0].Integer(0));
    if (!skipped.contains(first)) return first;
  }
  return WithShortage(Shortage::kAddress,
                      Fail(Code::kNoCapacity, "network {} has no free address", network.uuid));
}

// A node may have got an address of the range since the network was made.
Result<IpAddress> ChooseOnLan(Session& session, const LockedNetwork& network, const Lan& lan,
                              const std::string& wanted) {
  std::set<IpAddress> skipped = TRY(SelectNodeAddresses(session));
  if (wanted.empty()) {
    skipped.insert(lan.dns_server);  // A guest becomes the name server only on request.
    return FirstFree(session, network, lan.ForInstances(), skipped);
  }
  const auto address = IpAddress::Parse(wanted);
  if (!address || !lan.ForInstances().Contains(*address)) {
    return Fail(Code::kInvalid, "{:.40} is outside {}, the range for instances in network {}",
                wanted, ToString(lan.ForInstances()), network.name);
  }
  if (!skipped.contains(*address)) return *address;
  return Because(Reason::kAddressInUse,
                 Fail(Code::kConflict, "{} is the address of a node or PUBLISH_ADDRESS", wanted));
}

Result<IpAddress> Choose(Session& session, const LockedNetwork& network,
                         const std::string& wanted) {
  if (network.lan) return ChooseOnLan(session, network, *network.lan, wanted);
  const Netblock& block = network.netblock;
  if (wanted.empty())
    return FirstFree(session, network, {{block.gateway().value + 1}, {block.broadcast().value - 1}},
                     network.in_use);
  const auto address = IpAddress::Parse(wanted);
  if (!address) return Fail(Code::kInvalid, "{:.40} is not an IPv4 address", wanted);
  if (!block.Contains(*address)) {
    return Fail(Code::kInvalid, "{} is outside {}, the netblock of network {}", wanted,
                ToString(block), network.uuid);
  }
  if (!block.IsForInstances(*address)) {
    return Fail(Code::kInvalid,
                "{:.40} cannot be assigned: the first two addresses and the last address of {} "
                "(network {}) are reserved",
                wanted, ToString(block), network.uuid);
  }
  if (network.in_use.contains(*address)) {
    return Fail(Code::kInvalid, "the address {} is used by the router of network {}", wanted,
                network.uuid);
  }
  return *address;
}

}  // namespace

Result<LockedNetwork> LockNetwork(Session& session, const NetworkId& id) {
  TRY(LockRow(session, kNetworkRows, id));
  const auto rows =
      TRY(session.Query("SELECT namespace, state, netblock, provide_nat, provide_dns, "
                        "CONCAT(floating_gateway, ' ', routed), name, netblock6, lan"
                        " FROM networks WHERE uuid = ?",
                        id));
  if (rows.empty()) return Fail(Code::kNotFound, "network {} not found", id);
  NetworkState state = {};
  TRY(FromText(rows[0].Text(1), state));
  const Netblock netblock = TRY(Netblock::Parse(rows[0].Text(2)));
  LockedNetwork network{.uuid = id,
                        .name_space = NamespaceId(rows[0].Text(0)),
                        .state = state,
                        .netblock = netblock,
                        .provide_nat = rows[0].Integer(3) != 0,
                        .provide_dns = rows[0].Integer(4) != 0,
                        .name = rows[0].Text(6)};
  if (network.state == NetworkState::kDeleted) {
    return Fail(Code::kNotFound, "network {} not found", id);
  }
  if (!rows[0].IsNull(8)) {
    TRY(FromText(rows[0].Text(8), network.lan.emplace()));
    return network;
  }
  if (!rows[0].IsNull(7)) network.netblock6 = TRY(Ipv6Netblock::Parse(rows[0].Text(7)));
  std::istringstream in_use(rows[0].Text(5));
  for (std::string address; in_use >> address;) {
    network.in_use.insert(TRY(IpAddress::Parse(address)));
  }
  return network;
}

Result<std::string> TakeAddress(Session& session, const LockedNetwork& network,
                                const std::string& wanted, std::string_view owner) {
  // The network's lock holds only on one host of a replicated database. While the nodes switch
  // hosts, a row from the other one can arrive between the choice and the insert.
  for (int attempt = 0; attempt < kAddressAttempts; ++attempt) {
    const IpAddress address = TRY(Choose(session, network, wanted));
    const auto taken = session.Execute(
        "INSERT INTO addresses (network_uuid, address, owner_uuid) VALUES (?, ?, ?)", network.uuid,
        address.value, owner);
    if (taken) return ToString(address);
    if (taken.error().code != Code::kConflict) return std::unexpected(taken.error());
    if (wanted.empty()) continue;
    return WithShortage(Shortage::kAddress,
                        Because(Reason::kAddressInUse,
                                Fail(Code::kConflict, "the address {} is in use in network {}",
                                     ToString(address), network.name)));
  }
  return Fail(Code::kUnavailable, "network {} is too busy to assign an address; try again",
              network.name);
}

Result<std::string> TakeFloatingAddress(Session& session, std::string_view owner,
                                        std::set<IpAddress> but, const std::string& preferred) {
  LockedNetwork floating = TRY(LockNetwork(session, kFloatingNetwork));
  floating.in_use = std::move(but);
  for (const Row& node : TRY(session.Query("SELECT ip FROM nodes WHERE state <> 'deleted'"))) {
    if (const auto address = IpAddress::Parse(node.Text(0))) floating.in_use.insert(*address);
  }
  auto taken = TakeAddress(session, floating, preferred, owner);
  if (!taken && !preferred.empty() &&
      (taken.error().reason == Reason::kAddressInUse || taken.error().code == Code::kInvalid))
    taken = TakeAddress(session, floating, "", owner);
  if (!taken && taken.error().code == Code::kNoCapacity) {
    taken.error().message = "all floating addresses are in use";
  }
  return taken;
}

}  // namespace sf::store
