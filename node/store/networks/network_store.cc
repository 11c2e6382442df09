// SPDX-License-Identifier: Apache-2.0
#include "node/store/networks/network_store.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <random>
#include <set>
#include <sstream>

#include <fmt/ranges.h>
#include "node/model/namespace.h"
#include "node/store/access/default_quota.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/metadata.h"
#include "node/store/networks/lan_rules.h"
#include "node/store/select.h"
#include "node/types/action.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

using nlohmann::json;

constexpr int kVniAttempts = 10;
constexpr std::int64_t kMaxDnsRecords = 1000;  // of one network

Result<void> InsertNetwork(Session& session, const Network& network) {
  TRY(session.Execute(
      "INSERT INTO networks (uuid, name, namespace, netblock, provide_dhcp, provide_nat,"
      " provide_dns, floating_gateway, vni, metadata, reach, any_address, isolated, state,"
      " created_at, updated_at) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 'created',"
      " UNIX_TIMESTAMP(NOW(6)), UNIX_TIMESTAMP(NOW(6)))",
      network.uuid, network.name, network.name_space, ToString(network.netblock),
      network.provide_dhcp ? 1 : 0, network.provide_nat ? 1 : 0, network.provide_dns ? 1 : 0,
      network.floating_gateway, network.vni, network.metadata.dump(),
      fmt::format("{}", fmt::join(network.reach, " ")), network.any_address ? 1 : 0,
      network.isolated ? 1 : 0));
  return {};
}

/// Returns the derived reach. The column gets a copy of it, which the gateways of 0.6.0 enforce.
Result<Reach> MarkAsForJobs(Session& session, const NetworkId& id) {
  const Row derived =
      TRY(session.Query(fmt::format("SELECT {} FROM networks n WHERE n.uuid = ?", kDerivedReach),
                        id))
          .at(0);
  TRY(session.Execute(
      "UPDATE networks SET for_jobs = TRUE, reach = ?, initial_reach = ? WHERE uuid = ?",
      derived.Text(0), derived.Text(0), id));
  Reach reach;
  TRY(ReadColumn(derived, 0, reach));
  return reach;
}

/// Stores the IPv6 netblock that follows from the network's VNI.
Result<Ipv6Netblock> AssignNetblock6(Session& session, const Network& network) {
  const auto cluster = TRY(session.Query("SELECT value FROM cluster WHERE name = 'id'"));
  if (cluster.empty()) return Fail(Code::kInternal, "the cluster has no id");
  const auto netblock = Ipv6Netblock::OfNetwork(cluster[0].Text(0), network.vni);
  TRY(session.Execute("UPDATE networks SET netblock6 = ? WHERE uuid = ?", ToString(netblock),
                      network.uuid));
  return netblock;
}

Result<void> WriteLan(Session& session, const NetworkId& id, const Lan& lan) {
  TRY(CheckRangeIsFree(session, id, lan));
  TRY(session.Execute("UPDATE networks SET lan = ? WHERE uuid = ?", ToString(lan), id));
  return {};
}

/// Addresses of such a network would also be floating ones, which lead to other instances.
Result<void> CheckNotFloating(Session& session, const Netblock& netblock) {
  const auto rows =
      TRY(session.Query("SELECT netblock FROM networks WHERE uuid = ?", kFloatingNetwork));
  for (const Row& row : rows) {
    const Netblock floating = TRY(Netblock::Parse(row.Text(0)));
    if (!floating.Contains(netblock.network()) || !floating.Contains(netblock.broadcast())) {
      continue;
    }
    return Fail(Code::kInvalid,
                "netblock {} is inside the floating network {}: choose one outside it",
                ToString(netblock), ToString(floating));
  }
  return {};
}

Result<void> CheckFloatingChange(Session& session, const Netblock& old, const Netblock& wanted,
                                 const std::vector<Netblock>& host_networks) {
  const auto refuse = [&](const std::string& why) {
    return Fail(Code::kConflict, "the cluster keeps {}, because {} {}", ToString(old),
                ToString(wanted), why);
  };
  for (const Network& other : TRY(SelectLans(session))) {
    if (other.lan && other.lan->range.Overlaps({wanted.network(), wanted.broadcast()}))
      return refuse(fmt::format("overlaps the range of network {}", other.uuid));
  }
  const auto taken = TRY(
      session.Query("SELECT 1 FROM addresses WHERE network_uuid = ? LIMIT 1", kFloatingNetwork));
  if (taken.empty()) return {};
  if (!wanted.Overlaps(old)) return refuse("does not contain the addresses that are in use");
  // Some nodes may still have the value from before it grew.
  if (wanted.size() < old.size()) return refuse("is only a part of it");
  for (const Netblock& own : host_networks) {
    if (wanted.Overlaps(own)) return refuse("overlaps this node's network " + ToString(own));
  }
  for (const IpAddress address : TRY(SelectNodeAddresses(session))) {
    if (wanted.Contains(address))
      return refuse(
          fmt::format("contains {}, the address of a node or PUBLISH_ADDRESS", ToString(address)));
  }
  for (const Row& row : TRY(session.Query(
           "SELECT uuid, netblock FROM networks WHERE state <> 'deleted' AND uuid <> ?",
           kFloatingNetwork))) {
    if (wanted.Overlaps(TRY(Netblock::Parse(row.Text(1)))))
      return refuse(fmt::format("overlaps {} of network {}", row.Text(1), row.Text(0)));
  }
  return {};
}

/// The first /24 from 10.160.0.0 on that guests would not need for something else. The network
/// for jobs takes the last one, so that the addresses of others do not depend on whether it exists.
Result<Netblock> PickNetblock(Session& session, const Network& wanted) {
  constexpr int kMost = 32 * 256;
  std::vector<Netblock> used;
  for (const Row& row : TRY(session.Query(
           "SELECT netblock, name = ? AND state = 'created' FROM networks WHERE state <> 'deleted'"
           " AND (namespace = ? OR uuid = ?) UNION ALL SELECT CONCAT(ip, '/32'), 0 FROM nodes",
           wanted.name, wanted.name_space, kFloatingNetwork))) {
    if (row.Integer(1) != 0)
      return Because(Reason::kNameInUse,
                     Fail(Code::kConflict, "network {} already exists", wanted.name));
    if (const auto block = Netblock::Parse(row.Text(0))) used.push_back(*block);
  }
  const auto nth = [&wanted](int n) {
    if (wanted.name == kJobsNetwork) n = kMost - 1 - n;
    return *Netblock::Parse(fmt::format("10.{}.{}.0/24", 160 + n / 256, n % 256));
  };
  for (int n = 0; n < kMost; ++n) {
    if (std::ranges::none_of(used, std::bind_front(&Netblock::Overlaps, nth(n)))) return nth(n);
  }
  return nth(0);  // Networks may overlap.
}

Result<bool> HasInterfaces(Session& session, const NetworkId& id) {
  const auto rows = TRY(
      session.Query("SELECT 1 FROM interfaces WHERE network_uuid = ? AND live = 1 LIMIT 1", id));
  return !rows.empty();
}

Result<void> SetState(Session& session, EventStore& events, const NetworkId& id, NetworkState state,
                      Action action) {
  TRY(
      session.Execute("UPDATE networks SET state = ?, version = version + 1,"
                      " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ?",
                      std::string(ToString(state)), id));
  return events.Add(session, {action, id});
}

Result<void> DeleteDnsRecords(Session& session, const NetworkId& id) {
  TRY(session.Execute("DELETE FROM dns_records WHERE network_uuid = ?", id));
  return {};
}

Result<void> MarkDeleted(Session& session, EventStore& events, const NetworkId& id) {
  TRY(DeleteDnsRecords(session, id));
  TRY(DropLargeMetadata(session, kNetworkMetadata, id.value));
  TRY(session.Execute("DELETE FROM addresses WHERE owner_uuid = ?", id));
  return SetState(session, events, id, NetworkState::kDeleted, Action::kNetworkDeleted);
}

/// Reads the DNS records of those networks that have DNS: most networks have none.
Result<void> AddDnsRecords(Session& session, std::vector<Network>& networks) {
  std::map<std::string, Network*> with_dns;
  for (Network& network : networks) {
    if (network.provide_dns) with_dns[network.uuid.value] = &network;
  }
  if (with_dns.empty()) return {};
  std::string sql = "SELECT network_uuid, name, address FROM dns_records";
  std::vector<Parameter> values;
  if (with_dns.size() == 1) {
    sql += " WHERE network_uuid = ?";
    values.emplace_back(with_dns.begin()->first);
  }
  for (const Row& row : TRY(session.QueryBound(sql + " ORDER BY network_uuid, name", values))) {
    const auto network = with_dns.find(row.Text(0));
    if (network == with_dns.end()) continue;
    const IpAddress address = TRY(IpAddress::Parse(row.Text(2)));
    network->second->dns_records.push_back({row.Text(1), address});
  }
  return {};
}

/// Locks a network whose DNS records are to be changed.
Result<void> LockDns(Session& session, const NetworkId& id) {
  const LockedNetwork network = TRY(LockNetwork(session, id));
  if (!network.provide_dns) {
    return Fail(Code::kNotReady, "network {} has no DNS (provide_dns), so it has no DNS records",
                id);
  }
  if (network.state == NetworkState::kCreated) return {};
  return Fail(Code::kNotReady, "network {} is {}", id, ToString(network.state));
}

Result<void> NoteChange(Session& session, EventStore& events, const NetworkId& id, Action action,
                        nlohmann::json extra = nlohmann::json::object()) {
  TRY(session.Execute("UPDATE networks SET version = version + 1 WHERE uuid = ?", id));
  return events.Add(session, {action, id, std::move(extra)});
}

}  // namespace

std::uint32_t NetworkStore::RandomVni() {
  static thread_local std::minstd_rand random{std::random_device{}()};
  constexpr std::uint32_t kLargest = (1U << 24) - 1;
  return std::uniform_int_distribution<std::uint32_t>(1, kLargest)(random);
}

Result<void> NetworkStore::EnsureFloating(const Netblock& netblock,
                                          const std::vector<Netblock>& host_networks) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute(
        "INSERT INTO networks (uuid, name, namespace, netblock, provide_dhcp, provide_nat,"
        " provide_dns, vni, state, metadata, created_at, updated_at) VALUES (?, 'floating', ?, ?,"
        " 0, 0, 0, 0, 'created', '{}', UNIX_TIMESTAMP(NOW(6)), UNIX_TIMESTAMP(NOW(6)))"
        " ON DUPLICATE KEY UPDATE uuid = uuid",
        kFloatingNetwork, kSystemNamespace, ToString(netblock)));
    const LockedNetwork floating = TRY(LockNetwork(session, kFloatingNetwork));
    if (floating.netblock == netblock) return {};
    TRY(CheckFloatingChange(session, floating.netblock, netblock, host_networks));
    TRY(session.Execute("UPDATE networks SET netblock = ?, version = version + 1 WHERE uuid = ?",
                        ToString(netblock), kFloatingNetwork));
    return {};
  });
}

Result<Network> NetworkStore::Create(const Network& wanted, NetworkOrigin origin) {
  return database_.Transaction<Network>([&](Session& session) -> Result<Network> {
    Network made = wanted;
    const Limits limits = TRY(LockNamespace(session, made.name_space));
    if (made.netblock == Netblock()) made.netblock = TRY(PickNetblock(session, made));
    TRY(CheckNotFloating(session, made.netblock));
    if (origin != NetworkOrigin::kJobs) {
      const int count = origin == NetworkOrigin::kReplacement ? 0 : 1;
      Limits more{{"networks", count}};
      if (made.provide_nat) more[kGateways] = count;
      TRY(CheckLimits(session, made.name_space, limits, more));
    }
    if (made.provide_nat) {
      made.floating_gateway = TRY(TakeFloatingAddress(session, made.uuid.value));
    }
    Result<void> inserted;
    for (int attempt = 0; attempt < kVniAttempts; ++attempt) {
      made.vni = draw_vni_();
      inserted = InsertNetwork(session, made);
      if (inserted || inserted.error().code != Code::kConflict) break;
    }
    TRY(std::move(inserted));
    if (origin == NetworkOrigin::kJobs) made.reach = TRY(MarkAsForJobs(session, made.uuid));
    if (made.lan) {
      TRY(WriteLan(session, made.uuid, *made.lan));
      TRY(CheckReachHolds(session, made.name_space));
    }
    if (made.netblock6) made.netblock6 = TRY(AssignNetblock6(session, made));
    TRY(events_.Add(session, {Action::kNetworkCreated, made.uuid, {{"vxid", made.vni}}}));
    made.version = 1;
    std::istringstream bound(
        TRY(session.Query("SELECT reach FROM namespaces WHERE name = ?", made.name_space))
            .at(0)
            .Text(0));
    made.namespace_reach.assign(std::istream_iterator<std::string>(bound), {});
    return made;
  });
}

Result<std::vector<Network>> NetworkStore::List(const NetworkFilter& filter) const {
  Where where;
  where.And("n.namespace = ?", filter.name_space);
  where.And("n.name = ?", filter.name);
  where.And("n.uuid = ?", filter.uuid);
  if (!filter.uuid && !filter.with_deleted) where.And("n.state <> 'deleted'");
  where.AndIn("n.uuid", filter.among);
  const std::string from = "networks n WHERE " + where.sql + " ORDER BY n.created_at, n.uuid";
  return database_.OnOneConnection<std::vector<Network>>(
      [&](Session& session) -> Result<std::vector<Network>> {
        auto networks = TRY(SelectRecords<Network>(session, "n", from, where.values));
        TRY(AddDnsRecords(session, networks));
        return networks;
      });
}

Result<Network> NetworkStore::Find(const NetworkId& id) const {
  auto found = TRY(List({.uuid = id}));
  if (found.empty()) return Fail(Code::kNotFound, "network {} not found", id);
  return std::move(found.front());
}

Result<void> NetworkStore::Delete(const NetworkId& id, bool wait) {
  if (id == kFloatingNetwork) {
    return Fail(Code::kForbidden, "the floating network is built in and cannot be deleted");
  }
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const LockedNetwork network = TRY(LockNetwork(session, id));
    if (!TRY(HasInterfaces(session, id))) return MarkDeleted(session, events_, id);
    if (!wait) return Fail(Code::kConflict, "network {} is in use", id);
    if (network.state == NetworkState::kDeleteWait) return {};
    return SetState(session, events_, id, NetworkState::kDeleteWait,
                    Action::kNetworkDeletionRequested);
  });
}

Result<void> NetworkStore::Undelete(const NetworkId& id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const LockedNetwork network = TRY(LockNetwork(session, id));
    if (network.state != NetworkState::kDeleteWait) return {};
    return SetState(session, events_, id, NetworkState::kCreated,
                    Action::kNetworkDeletionCancelled);
  });
}

Result<void> NetworkStore::ProvideDns(const NetworkId& id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNetwork(session, id));
    TRY(session.Execute("UPDATE networks SET provide_dns = TRUE WHERE uuid = ?", id));
    return NoteChange(session, events_, id, Action::kDnsEnabled);
  });
}

Result<void> NetworkStore::SetLan(const NetworkId& id, const Lan& lan) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNetwork(session, id));
    const AddressRange range = lan.ForInstances();
    const auto outside =
        TRY(session.Query("SELECT INET_NTOA(address) FROM addresses WHERE network_uuid = ?"
                          " AND address NOT BETWEEN ? AND ? LIMIT 1",
                          id, range.first.value, range.last.value));
    if (!outside.empty()) {
      return InField("range",
                     Fail(Code::kConflict,
                          "range would limit instances to {}, but an instance has the address {}",
                          ToString(range), outside[0].Text(0)));
    }
    TRY(WriteLan(session, id, lan));
    return NoteChange(session, events_, id, Action::kNetworkLanSet,
                      {{"range", ToString(lan.range)},
                       {"router", ToString(lan.router)},
                       {"dns_server", ToString(lan.dns_server)}});
  });
}

Result<void> NetworkStore::SetReach(const NetworkId& id, const Reach& reach) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNetwork(session, id));
    TRY(session.Execute(
        "UPDATE networks SET reach = ?, initial_reach = NULL, provide_dns = provide_dns OR ?"
        " WHERE uuid = ?",
        fmt::format("{}", fmt::join(reach, " ")), !reach.empty(), id));
    return NoteChange(session, events_, id, Action::kReachSet,
                      {{"reach", ReachView(reach).dump()}});
  });
}

Result<void> CheckIsKept(const LockedNetwork& network) {
  if (network.state == NetworkState::kCreated) return {};
  return Fail(Code::kConflict, "network {} is being deleted: undelete it first, or use another",
              network.uuid);
}

Result<void> FinishDelete(Session& session, EventStore& events, const LockedNetwork& network) {
  if (network.name == kJobsNetwork) {
    // This notes its last use. With the same changed_at, the nodes need not read it again.
    TRY(session.Execute(
        "UPDATE networks SET updated_at = UNIX_TIMESTAMP(NOW(6)), changed_at = changed_at"
        " WHERE uuid = ?",
        network.uuid));
  }
  if (network.state != NetworkState::kDeleteWait) return {};
  if (TRY(HasInterfaces(session, network.uuid))) return {};
  return MarkDeleted(session, events, network.uuid);
}

Result<std::string> NetworkStore::Route(const NetworkId& id) {
  const NamespaceId name_space = TRY(Find(id)).name_space;
  return database_.Transaction<std::string>([&](Session& session) -> Result<std::string> {
    const Limits limits = TRY(LockNamespace(session, name_space));
    const LockedNetwork network = TRY(LockNetwork(session, id));
    if (network.lan)
      return Fail(Code::kInvalid,
                  "network {} is on a LAN, so only the LAN's router can route addresses to it",
                  network.name);
    if (!network.provide_nat) {
      return Fail(Code::kInvalid,
                  "network {} has no NAT (provide_nat), so no address can be routed to it", id);
    }
    TRY(CheckIsKept(network));
    TRY(CheckLimits(session, name_space, limits, {{"addresses", 1}}));
    // If the netblock contains the floating network, an instance may have one of its addresses.
    std::set<IpAddress> taken;
    for (const Row& row :
         TRY(session.Query("SELECT address FROM addresses WHERE network_uuid = ?", id))) {
      taken.insert({static_cast<std::uint32_t>(row.Integer(0))});
    }
    std::string address = TRY(TakeFloatingAddress(session, id.value, std::move(taken)));
    TRY(
        session.Execute("UPDATE networks SET routed = TRIM(CONCAT(routed, ' ', ?)),"
                        " version = version + 1 WHERE uuid = ?",
                        address, id));
    TRY(events_.Add(session, {Action::kRouteAdded, id, {{"address", address}}}));
    return address;
  });
}

Result<void> NetworkStore::Unroute(const NetworkId& id, IpAddress address) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNetwork(session, id));
    const std::string text = ToString(address);
    // The floating gateway also belongs to the network, but is not a routed address.
    const auto owner =
        TRY(session.Query("SELECT n.uuid FROM addresses a JOIN networks n ON n.uuid = a.owner_uuid"
                          " WHERE a.network_uuid = ? AND a.address = ? AND n.floating_gateway <> ?",
                          kFloatingNetwork, address.value, text));
    if (owner.empty()) {
      return Fail(Code::kNotFound, "address {} not found among those routed to network {}", text,
                  id);
    }
    if (owner[0].Text(0) != id.value) {
      return Fail(Code::kForbidden, "{} is routed to another network", text);
    }
    TRY(session.Execute("DELETE FROM addresses WHERE network_uuid = ? AND address = ?",
                        kFloatingNetwork, address.value));
    TRY(session.Execute(
        "UPDATE networks SET routed = TRIM(REPLACE(CONCAT(' ', routed, ' '), CONCAT(' ', ?, ' '),"
        " ' ')), version = version + 1 WHERE uuid = ?",
        text, id));
    return events_.Add(session, {Action::kRouteRemoved, id, {{"address", text}}});
  });
}

Result<void> NetworkStore::SetDnsRecord(const NetworkId& id, const DnsRecord& record) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockDns(session, id));
    const std::string address = ToString(record.address);
    const auto others = TRY(session.Query(
        "SELECT COUNT(*) FROM dns_records WHERE network_uuid = ? AND name <> ?", id, record.name));
    if (others.at(0).Integer(0) >= kMaxDnsRecords) {
      return Fail(Code::kNoCapacity, "network {} has reached the limit of {} DNS records", id,
                  kMaxDnsRecords);
    }
    TRY(
        session.Execute("INSERT INTO dns_records (network_uuid, name, address) VALUES (?, ?, ?)"
                        " ON DUPLICATE KEY UPDATE address = ?",
                        id, record.name, address, address));
    return NoteChange(session, events_, id, Action::kDnsRecordSet,
                      {{"name", record.name}, {"address", address}});
  });
}

Result<void> NetworkStore::DeleteDnsRecord(const NetworkId& id, const std::string& name) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockDns(session, id));
    const auto deleted = TRY(
        session.Execute("DELETE FROM dns_records WHERE network_uuid = ? AND name = ?", id, name));
    if (deleted == 0) return {};
    return NoteChange(session, events_, id, Action::kDnsRecordDeleted, {{"name", name}});
  });
}

Result<void> NetworkStore::DeleteIdleJobsNetworks(double idle_s) {
  const std::string idle =
      "SELECT n.uuid FROM networks n WHERE n.name = ? AND n.state = 'created'"
      " AND n.reach = n.initial_reach AND n.metadata = '{}'"
      " AND n.updated_at < UNIX_TIMESTAMP(NOW(6)) - ?"
      " AND NOT EXISTS (SELECT 1 FROM dns_records d WHERE d.network_uuid = n.uuid)"
      " AND NOT EXISTS (SELECT 1 FROM instance_groups g WHERE g.namespace = n.namespace"
      " AND (LOCATE(n.name, g.wanted) OR LOCATE(n.uuid, g.wanted)))";
  for (const Row& row : TRY(database_.Query(idle, kJobsNetwork, idle_s))) {
    const NetworkId id(row.Text(0));
    TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
      // A job may have begun or ended since the first query.
      const auto locked =
          TRY(session.Query(idle + " AND n.uuid = ? FOR UPDATE", kJobsNetwork, idle_s, id));
      if (locked.empty() || TRY(HasInterfaces(session, id))) return {};
      return MarkDeleted(session, events_, id);
    }));
  }
  return {};
}

Result<std::int64_t> NetworkStore::Reap(double age_s, int limit) {
  const auto rows =
      TRY(database_.Query("SELECT uuid FROM networks WHERE state = 'deleted'"
                          " AND updated_at < UNIX_TIMESTAMP(NOW(6)) - ? LIMIT ?",
                          age_s, limit));
  for (const Row& row : rows) {
    TRY(database_.Execute("DELETE FROM networks WHERE uuid = ? AND state = 'deleted'",
                          row.Text(0)));
  }
  return static_cast<std::int64_t>(rows.size());
}

}  // namespace sf::store
