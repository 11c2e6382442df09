// SPDX-License-Identifier: Apache-2.0
#include "node/store/networks/interface_store.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include "node/base/uuid.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/networks/address_pool.h"
#include "node/store/networks/lan_rules.h"
#include "node/store/networks/network_store.h"
#include "node/store/nodes/node_store.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/types/action.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

using nlohmann::json;

constexpr int kMacAttempts = 5;

/// A locally administered address with the prefix that all of ours have.
std::string RandomMac() {
  const std::string random = RandomHex(3);
  return fmt::format("02:00:00:{:.2}:{:.2}:{:.2}", random, random.substr(2), random.substr(4));
}

std::string ToColumn(const AdmittedPorts& ports) { return ToString(ports, " "); }

std::string ToColumn(const Sources& from) {
  return fmt::to_string(fmt::join(from.netblocks(), " "));
}

/// Uses the given MAC address, or if it is empty a random one that is free in the network.
Result<void> InsertInterface(Session& session, const LockedNetwork& network, Interface& interface,
                             const std::string& mac) {
  interface.is_mac_chosen = !mac.empty();
  const std::string ports = ToColumn(interface.open_ports);
  for (int attempt = 1;; ++attempt) {
    interface.mac = mac.empty() ? RandomMac() : mac;
    if (network.lan) {
      auto unused = CheckMacIsFreeOnLans(session, network.uuid, interface.mac);
      const bool is_taken = !unused && unused.error().code == Code::kConflict;
      if (is_taken && mac.empty() && attempt < kMacAttempts) continue;
      if (!unused) return unused;
    }
    const auto inserted = session.Execute(
        "INSERT INTO interfaces (uuid, network_uuid, instance_uuid, position, mac, ipv4, floating,"
        " open_ports, floating_from, model, mac_chosen, state, metadata, updated_at)"
        " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 'created', '{}', UNIX_TIMESTAMP(NOW(6)))",
        interface.uuid, interface.network, interface.instance, interface.order, interface.mac,
        interface.ipv4, interface.floating, ports, ToColumn(interface.floating_from),
        interface.model, interface.is_mac_chosen);
    if (inserted) return {};
    if (inserted.error().code != Code::kConflict) return std::unexpected(inserted.error());
    if (!mac.empty() || attempt == kMacAttempts) {
      return Because(Reason::kAddressInUse,
                     Fail(Code::kConflict, "the MAC address {} is in use in network {}",
                          interface.mac, interface.network));
    }
  }
}

/// Floating addresses need NAT, because they are reached through the network's gateway.
Result<void> CheckFloats(const LockedNetwork& network) {
  if (network.provide_nat) return {};
  if (network.lan)
    return Fail(Code::kInvalid,
                "network {} is on a LAN, where instances are reachable without floating addresses",
                network.name);
  return Fail(
      Code::kInvalid,
      "network {} has no NAT (provide_nat), so its instances cannot have floating addresses",
      network.name);
}

Result<Interface> MakeInterface(Session& session, const LockedNetwork& network,
                                const InterfaceSpec& spec, const InstanceId& instance, int order) {
  Interface made;
  made.uuid = InterfaceId(MakeUuid());
  made.network = network.uuid;
  made.netblock6 = network.netblock6;
  made.instance = instance;
  made.order = order;
  made.model = spec.model;
  made.version = 1;
  if (spec.with_address) {
    const auto taken = TakeAddress(session, network, spec.address, made.uuid.value);
    if (!taken)
      return InField(spec.address.empty() ? "" : "address", std::unexpected(taken.error()));
    made.ipv4 = *taken;
  }
  if (spec.floating) {
    TRY(CheckFloats(network));
    made.floating = TRY(TakeFloatingAddress(session, made.uuid.value));
    made.open_ports = spec.open_ports.value_or(AdmittedPorts());
    made.floating_from = spec.floating_from.value_or(Sources::All());
  }
  TRY(InsertInterface(session, network, made, spec.mac));
  return made;
}

/// Names the entry of the request's `network` for which an interface could not be made.
std::unexpected<Error> InInterface(int order, Error error) {
  if (error.code == Code::kUnavailable) return std::unexpected(std::move(error));
  error.field = fmt::format("network[{}]{}{}", order, error.field.empty() ? "" : ".", error.field);
  return std::unexpected(std::move(error));
}

/// Whether the namespace of `instance` may have another floating address. Call it before a network
/// is locked, as all others do.
Result<void> CheckAddressLimit(Session& session, const InstanceId& instance) {
  const auto rows = TRY(session.Query("SELECT namespace FROM instances WHERE uuid = ?", instance));
  if (rows.empty()) return Fail(Code::kNotFound, "instance {} not found", instance);
  const NamespaceId name(rows[0].Text(0));
  const Limits limits = TRY(LockNamespace(session, name));
  return CheckLimits(session, name, limits, {{"addresses", 1}});
}

Result<void> SetFloating(Session& session, const InterfaceId& id, const std::string& address,
                         const AdmittedPorts& open_ports = {},
                         const Sources& from = Sources::All()) {
  TRY(
      session.Execute("UPDATE interfaces SET floating = ?, open_ports = ?, floating_from = ?,"
                      " version = version + 1, updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ?",
                      address, ToColumn(open_ports), ToColumn(from), id));
  return {};
}

/// Changes who may connect to which ports of the floating address that `interface` has.
Result<void> LimitFloating(Session& session, EventStore& events, const Interface& interface,
                           const AdmittedPorts& open_ports, const Sources& from) {
  if (open_ports == interface.open_ports && from == interface.floating_from) return {};
  if (open_ports != interface.open_ports) {
    TRY(events.Add(session,
                   {Action::kFloatingPortsSet,
                    interface.instance,
                    {{"address", interface.floating},
                     {"ports", open_ports.empty() ? "all" : ToString(open_ports, ", ")}}}));
  }
  if (from != interface.floating_from) {
    TRY(events.Add(session, {Action::kFloatingSourcesSet,
                             interface.instance,
                             {{"address", interface.floating},
                              {"sources", fmt::format("{:.500}", SourcesInWords(from))}}}));
  }
  return SetFloating(session, interface.uuid, interface.floating, open_ports, from);
}

}  // namespace

Result<Interface> LockInterface(Session& session, const InterfaceId& id) {
  TRY(LockRow(session, kInterfaceRows, id));
  auto found = TRY(SelectInterfaces(session, "WHERE f.uuid = ?", {id.value}));
  if (found.empty()) return Fail(Code::kNotFound, "interface {} not found", id);
  return std::move(found.front());
}

Result<std::vector<Interface>> SelectInterfaces(Session& session, const std::string& where,
                                                const std::vector<Parameter>& values) {
  return SelectRecords<Interface>(
      session, "f", "interfaces f " + where + " ORDER BY f.instance_uuid, f.position", values);
}

// Locks all networks first, and always in the same order, so that concurrent calls do not deadlock.
Result<std::vector<Interface>> MakeInterfaces(Session& session, const Instance& instance) {
  std::map<int, const InterfaceSpec*> missing;
  for (int order = 0; const InterfaceSpec& spec : instance.spec.interfaces)
    missing[order++] = &spec;
  for (const Interface& interface : instance.interfaces) missing.erase(interface.order);
  std::set<NetworkId> wanted;
  for (const auto& [order, spec] : missing) wanted.insert(spec->network);
  std::map<NetworkId, LockedNetwork> networks;
  for (const NetworkId& id : wanted) {
    const LockedNetwork network = TRY(LockNetwork(session, id));
    if (network.name_space != instance.spec.name_space || id == kFloatingNetwork) {
      return Fail(Code::kNotFound, "network {} not found", id);
    }
    TRY(CheckIsKept(network));
    networks.emplace(id, network);
  }
  std::vector<Interface> made;
  for (const auto& [order, spec] : missing) {
    auto interface =
        MakeInterface(session, networks.at(spec->network), *spec, instance.uuid, order);
    if (!interface) return InInterface(order, std::move(interface).error());
    made.push_back(*std::move(interface));
  }
  return made;
}

Result<Interface> HandOver(Session& session, Interface interface, const InterfaceSpec& spec,
                           const InstanceId& to) {
  const InterfaceId id = interface.uuid;
  const LockedNetwork network = TRY(LockNetwork(session, interface.network));
  if (network.lan && !spec.mac.empty()) TRY(CheckMacIsFreeOnLans(session, network.uuid, spec.mac));
  constexpr auto kFree = "DELETE FROM addresses WHERE owner_uuid = ? AND network_uuid = ?";
  if (!spec.address.empty() && spec.address != interface.ipv4) {
    TRY(session.Execute(kFree, id, network.uuid));
    interface.ipv4 = TRY(TakeAddress(session, network, spec.address, id.value));
  }
  if (spec.floating && interface.floating.empty()) {
    TRY(CheckFloats(network));
    const std::string address = TRY(TakeFloatingAddress(session, id.value));
    TRY(SetFloating(session, id, address, spec.open_ports.value_or(AdmittedPorts()),
                    spec.floating_from.value_or(Sources::All())));
  } else if (spec.floating) {
    TRY(SetFloating(session, id, interface.floating, spec.open_ports.value_or(interface.open_ports),
                    spec.floating_from.value_or(interface.floating_from)));
  } else if (!TRY(session.Query("SELECT 1 FROM interfaces WHERE uuid = ? AND floats_for_group", id))
                  .empty()) {
    TRY(session.Execute(kFree, id, kFloatingNetwork));
    TRY(SetFloating(session, id, ""));
  }
  const bool has_new_mac = !spec.mac.empty() && spec.mac != interface.mac;
  const auto changed = session.Execute(
      "UPDATE interfaces SET instance_uuid = ?, position = ?, ipv4 = ?, mac = ?, model = ?,"
      " mac_chosen = mac_chosen OR ?,"
      " state = 'created', floats_for_group = FALSE, version = version + 1,"
      " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ?",
      to, interface.order, interface.ipv4, has_new_mac ? spec.mac : interface.mac, spec.model,
      has_new_mac, id);
  if (changed) return LockInterface(session, id);
  if (changed.error().code != Code::kConflict) return std::unexpected(changed.error());
  return Because(
      Reason::kAddressInUse,
      Fail(Code::kConflict, "the MAC address {} is in use in network {}", spec.mac, network.uuid));
}

Result<void> PassInterfaces(Session& session, const InstanceId& from, Instance& to) {
  const auto old =
      TRY(SelectInterfaces(session, "WHERE f.instance_uuid = ? AND f.live = 1", {from.value}));
  const auto heirs = MatchInterfaces(old, to.spec.interfaces);
  for (std::size_t i = 0; i < heirs.size(); ++i) {
    if (heirs[i] == nullptr) continue;
    Interface interface = *heirs[i];
    interface.order = static_cast<int>(i);
    auto passed = HandOver(session, interface, to.spec.interfaces[i], to.uuid);
    if (!passed) return InInterface(interface.order, std::move(passed).error());
    to.interfaces.push_back(*std::move(passed));
  }
  return {};
}

Result<void> DeleteInterfaces(Session& session, EventStore& events, const InstanceId& instance) {
  const auto rows = TRY(session.Query(
      "SELECT DISTINCT f.network_uuid FROM interfaces f JOIN instances i ON i.uuid ="
      " f.instance_uuid WHERE f.instance_uuid = ? AND f.live = 1 AND i.group_uuid = ''"
      " ORDER BY f.network_uuid",
      instance));
  if (rows.empty()) return {};
  // The networks are locked first. So if two calls delete the last interfaces of a network, the
  // second one sees that none is left.
  std::vector<LockedNetwork> networks;
  for (const Row& row : rows) {
    networks.push_back(TRY(LockNetwork(session, NetworkId(row.Text(0)))));
  }
  // The interfaces before their addresses: a concurrent Float() either has committed its address,
  // which is then deleted below, or finds the interface deleted.
  TRY(
      session.Execute("UPDATE interfaces SET state = 'deleted', live = NULL, floating = '',"
                      " published = '', version = version + 1, updated_at = UNIX_TIMESTAMP(NOW(6))"
                      " WHERE instance_uuid = ? AND live = 1",
                      instance));
  TRY(
      session.Execute("DELETE a FROM addresses a JOIN interfaces f ON f.uuid = a.owner_uuid"
                      " WHERE f.instance_uuid = ?",
                      instance));
  for (const LockedNetwork& network : networks) TRY(FinishDelete(session, events, network));
  return {};
}

Result<std::vector<Interface>> InterfaceStore::List(const InterfaceFilter& filter) const {
  Where where;
  where.And("f.uuid = ?", filter.uuid);
  where.And("f.network_uuid = ?", filter.network);
  where.And("f.instance_uuid = ?", filter.instance);
  if (!filter.uuid && !filter.with_deleted) where.And("f.live = 1");
  return database_.OnOneConnection<std::vector<Interface>>([&](Session& session) {
    return SelectInterfaces(session, "WHERE " + where.sql, where.values);
  });
}

Result<Interface> InterfaceStore::Find(const InterfaceId& id) const {
  auto found = TRY(List({.uuid = id}));
  if (found.empty()) return Fail(Code::kNotFound, "interface {} not found", id);
  return std::move(found.front());
}

Result<void> InterfaceStore::LockAll(const InstanceId& instance) {
  return LockRow(database_, kInstanceRows, instance);
}

Result<Interface> InterfaceStore::Add(const InstanceId& id, const InterfaceSpec& spec) {
  return database_.Transaction<Interface>([&](Session& session) -> Result<Interface> {
    TRY(LockRow(session, kInstanceRows, id));
    const auto rows =
        TRY(session.Query("SELECT namespace, state, EXISTS (SELECT 1 FROM reservations r WHERE "
                          "r.instance_uuid = i.uuid) FROM instances i WHERE uuid = ?",
                          id));
    if (rows.empty()) return Fail(Code::kNotFound, "instance {} not found", id);
    if (rows[0].Text(1) != "created") {
      return Because(rows[0].Text(1) == "error" ? Reason::kInError : Reason::kNotReady,
                     Fail(Code::kNotReady, "instance {} is {}", id, rows[0].Text(1)));
    }
    if (rows[0].Integer(2) != 0)
      return Because(Reason::kLocked,
                     Fail(Code::kConflict, "instance {} is being resized or moved", id));
    Instance instance;
    instance.uuid = id;
    instance.spec.name_space = NamespaceId(rows[0].Text(0));
    instance.interfaces =
        TRY(SelectInterfaces(session, "WHERE f.instance_uuid = ? AND f.live = 1", {id.value}));
    if (instance.interfaces.size() >= kMaxInterfaces) {
      return Fail(Code::kInvalid, "instance {} has reached the limit of {} interfaces", id,
                  kMaxInterfaces);
    }
    if (spec.floating) TRY(CheckAddressLimit(session, id));
    instance.spec.interfaces.assign(instance.interfaces.size() + 1, spec);
    Interface made = TRY(MakeInterfaces(session, instance)).front();
    // The node uses the MAC address to see whether an interface is plugged in.
    for (const Interface& other : instance.interfaces) {
      if (other.mac == made.mac) {
        return Fail(Code::kConflict, "instance {} already has the MAC address {}", id, made.mac);
      }
    }
    made.state = "initial";
    TRY(session.Execute("UPDATE interfaces SET state = ? WHERE uuid = ?", made.state, made.uuid));
    TRY(events_.Add(session, {Action::kInterfaceAdded, id, {{"interface", made.uuid.value}}}));
    return made;
  });
}

Result<void> InterfaceStore::Plugged(const Interface& interface, const std::string& error) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(
        session.Execute("UPDATE interfaces SET state = ?, version = version + 1,"
                        " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ? AND state = 'initial'",
                        error.empty() ? "created" : "error", interface.uuid));
    if (changed == 0) return {};
    return events_.Add(session,
                       {error.empty() ? Action::kInterfacePlugged : Action::kInterfaceFailed,
                        interface.instance,
                        {{"interface", interface.uuid.value}, {"error", error}}});
  });
}

Result<void> InterfaceStore::Float(const InterfaceId& id,
                                   const std::optional<AdmittedPorts>& open_ports,
                                   const std::optional<Sources>& from,
                                   const std::string& preferred) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const Interface interface = TRY(LockInterface(session, id));
    if (!interface.floating.empty()) {
      return LimitFloating(session, events_, interface, open_ports.value_or(interface.open_ports),
                           from.value_or(interface.floating_from));
    }
    if (interface.state == "deleted") return Fail(Code::kConflict, "interface {} is deleted", id);
    if (interface.ipv4.empty()) {
      return Fail(Code::kInvalid, "interface {} has no address, so it cannot have a floating one",
                  id);
    }
    TRY(CheckAddressLimit(session, interface.instance));
    TRY(CheckFloats(TRY(LockNetwork(session, interface.network))));
    const std::string address = TRY(TakeFloatingAddress(session, id.value, {}, preferred));
    TRY(SetFloating(session, id, address, open_ports.value_or(AdmittedPorts()),
                    from.value_or(Sources::All())));
    return events_.Add(session, {Action::kFloatingAdded,
                                 interface.instance,
                                 {{"interface", id.value}, {"address", address}}});
  });
}

Result<void> InterfaceStore::Defloat(const InterfaceId& id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const Interface interface = TRY(LockInterface(session, id));
    if (interface.floating.empty()) return {};
    TRY(session.Execute("DELETE FROM addresses WHERE owner_uuid = ? AND network_uuid = ?", id,
                        kFloatingNetwork));
    TRY(SetFloating(session, id, ""));
    return events_.Add(session, {Action::kFloatingRemoved,
                                 interface.instance,
                                 {{"interface", id.value}, {"address", interface.floating}}});
  });
}

}  // namespace sf::store
