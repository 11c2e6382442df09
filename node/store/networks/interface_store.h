// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "node/model/group.h"
#include "node/model/instance.h"
#include "node/model/interface.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

class NodeStore;

/// Selects the interfaces of a listing. Unset fields match all.
struct InterfaceFilter {
  std::optional<InterfaceId> uuid = {};  ///< also a deleted one
  std::optional<NetworkId> network = {};
  std::optional<InstanceId> instance = {};
  bool with_deleted = false;
};

/// Interfaces and their addresses.
///
/// Thread: HTTP or worker (blocks).
class InterfaceStore {
 public:
  InterfaceStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// By instance, in the order of its interfaces.
  Result<std::vector<Interface>> List(const InterfaceFilter& filter) const;
  Result<Interface> Find(const InterfaceId& id) const;  ///< kNotFound

  /// Within Store::Together(), keeps others from changing the interfaces of `instance`.
  Result<void> LockAll(const InstanceId& instance);

  /// Adds an interface to a built instance. It is initial until Plugged(). The errors are those of
  /// MakeInterfaces(), and kNotReady unless the instance is created, kInvalid if it has the maximum
  /// number, kConflict if it has the MAC address already, in another network.
  Result<Interface> Add(const InstanceId& instance, const InterfaceSpec& spec);
  /// initial -> created, or -> error if there is an `error`. Idempotent.
  Result<void> Plugged(const Interface& interface, const std::string& error);

  /// Assigns a floating address, unless it has one. kNoCapacity if all are taken, kConflict if it
  /// is deleted, kInvalid if it has no address of its own or its network has no NAT.
  /// `open_ports` and `from`: as in Interface; nothing: as before, or else all. It gets the address
  /// `preferred` if that is free.
  Result<void> Float(const InterfaceId& id,
                     const std::optional<AdmittedPorts>& open_ports = std::nullopt,
                     const std::optional<Sources>& from = std::nullopt,
                     const std::string& preferred = {});
  /// Releases the floating address. Idempotent.
  Result<void> Defloat(const InterfaceId& id);

  /// Makes a port of the network's gateway lead to the interface, or changes its sources, or adds a
  /// protocol. Idempotent. kConflict if it leads to another port, or if another interface has it:
  /// in this network, or with `in_cluster` in any. kInvalid if the interface has no address or
  /// kMaxPorts, or its network no NAT.
  Result<void> Publish(const InterfaceId& id, const PortSpec& wanted, bool in_cluster);
  /// Closes it. kNotFound if it does not lead here.
  Result<void> Unpublish(const InterfaceId& id, PortRange port,
                         Protocol protocol = Protocol::kBoth);

 private:
  Database& database_;
  EventStore& events_;
};

/// Creates the interfaces in the spec of `instance`, with their addresses, except those that it
/// has. kNotFound if a network is gone or belongs to another namespace, kConflict if it is being
/// deleted, kInvalid if an interface needs a floating address in a network without NAT. Also the
/// errors of TakeAddress().
Result<std::vector<Interface>> MakeInterfaces(Session& session, const Instance& instance);

/// The column `published`: "443:8443 53=53/udp 80-89:80-89 22:22,192.0.2.0/24,2001:db8::/32". A
/// public port has "=". In rows of 0.6.0 with a "|", only the column `published_from` has the
/// sources.
std::string ToText(const std::vector<PublishedPort>& published);
std::vector<PublishedPort> ParsePublished(const std::string& text);
NewEvent PublishedEvent(const EventObject& owner, const PublishedPort& port);
NewEvent UnpublishedEvent(const EventObject& owner, PortRange port, Protocol protocol);

/// If a port of `published` forwards like `port`, replaces it, and returns the event for `owner`.
std::optional<NewEvent> ChangeInPlace(const EventObject& owner,
                                      std::vector<PublishedPort>& published,
                                      const PublishedPort& port);
/// Closes `protocol` of `port` in `published`. kNotFound if it is not open, kConflict if it is only
/// a part of a range.
Result<void> ClosePort(std::vector<PublishedPort>& published, PortRange port, Protocol protocol);
/// Removes the port that forwards like `port` but is not public. Returns whether there was one.
bool EraseUnlessPublic(std::vector<PublishedPort>& published, const PublishedPort& port);

/// kForbidden unless `owner` is granted a public port or, `in_cluster`, a range. A public port must
/// also be offered by the nodes, and free. It stays free until the transaction ends. Lock the
/// owner's networks before.
Result<void> CheckMayPublish(Session& session, const NamespaceId& owner, const PublishedPort& port,
                             bool in_cluster);

/// Reserves the published ports of `group` in the first network of `interfaces` that has NAT.
/// kInvalid if there is none. kConflict if others have published a port there, in the network of a
/// present member, or, `in_cluster`, anywhere.
Result<void> ClaimGroupPorts(Session& session, const Group& group,
                             const std::vector<InterfaceSpec>& interfaces, bool in_cluster = false);

/// Gives the interface of an instance to its successor `to`, and changes it as `spec` asks.
Result<Interface> HandOver(Session& session, Interface interface, const InterfaceSpec& spec,
                           const InstanceId& to);

/// Does that for each interface of `from` that MatchInterfaces() finds in the spec of `to`.
Result<void> PassInterfaces(Session& session, const InstanceId& from, Instance& to);

/// kNotFound.
Result<Interface> LockInterface(Session& session, const InterfaceId& id);

/// Deletes the interfaces of `instance`, frees their addresses, and deletes the networks that
/// waited only for them. Does nothing for the member of a group.
Result<void> DeleteInterfaces(Session& session, EventStore& events, const InstanceId& instance);

/// Selects interfaces. `where` is all that follows "FROM interfaces f".
Result<std::vector<Interface>> SelectInterfaces(Session& session, const std::string& where,
                                                const std::vector<Parameter>& values);

}  // namespace sf::store
