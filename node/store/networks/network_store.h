// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/model/network.h"
#include "node/model/scope.h"
#include "node/store/event_store.h"
#include "node/store/networks/address_pool.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Selects the networks of a listing. Unset fields match all.
struct NetworkFilter {
  std::optional<NamespaceId> name_space = {};
  std::optional<std::string> name = {};
  std::optional<NetworkId> uuid = {};  ///< also a deleted one
  bool with_deleted = false;
  ScopeOf<NetworkId> among = ScopeOf<NetworkId>::All();
};

enum class NetworkOrigin : std::uint8_t {
  kRequest,
  kReplacement,  ///< It counts as one for the quota with the one that waits for its deletion.
  kJobs,         ///< kJobsNetwork: it counts against no quota, and its reach is derived.
};

/// The networks in MySQL. A UNIQUE key ensures that no two share a VNI.
///
/// Thread: HTTP or worker (blocks).
class NetworkStore {
 public:
  using DrawVni = std::function<std::uint32_t()>;

  NetworkStore(Database& database, EventStore& events, DrawVni draw_vni = RandomVni)
      : database_(database), events_(events), draw_vni_(std::move(draw_vni)) {}

  /// A random VNI: 24 bits, but not 0.
  static std::uint32_t RandomVni();

  /// Creates the built-in network with the block `netblock`, or changes its block. While addresses
  /// are taken, it can only grow, and not into `host_networks`. kConflict says why it stays.
  Result<void> EnsureFloating(const Netblock& netblock,
                              const std::vector<Netblock>& host_networks = {});

  /// Assigns a unique VNI and, for NAT, a floating address. kNotFound if the namespace is gone,
  /// kNoCapacity if all floating addresses are taken. Without a netblock, it picks one, and the
  /// name must be new (kConflict).
  Result<Network> Create(const Network& wanted, NetworkOrigin origin = NetworkOrigin::kRequest);

  Result<std::vector<Network>> List(const NetworkFilter& filter) const;  ///< by creation
  Result<Network> Find(const NetworkId& id) const;                       ///< kNotFound

  /// -> deleted, or -> delete-wait while it has interfaces; it is deleted with the last of them.
  /// kNotFound if it is deleted already, kForbidden for the built-in network. kConflict, without
  /// any change, if it has interfaces and `wait` is false.
  Result<void> Delete(const NetworkId& id, bool wait);

  /// Cancels the deletion of a network that still waits for its interfaces. Does nothing if the
  /// network is not being deleted. kNotFound if it is deleted.
  Result<void> Undelete(const NetworkId& id);

  Result<void> ProvideDns(const NetworkId& id);

  /// Changes the settings of a network on a LAN. kConflict if the range has an address of others,
  /// or lacks that of an interface.
  Result<void> SetLan(const NetworkId& id, const Lan& lan);

  /// A list also switches its DNS on. A derived reach is fixed from then on.
  Result<void> SetReach(const NetworkId& id, const Reach& reach);

  /// Routes a floating address to the network, without NAT, and returns it. kInvalid if the network
  /// has no NAT, kConflict if it is being deleted, kNoCapacity if all addresses are taken.
  Result<std::string> Route(const NetworkId& id);
  /// Releases a routed address. kNotFound if it is not routed, kForbidden if it is routed to
  /// another network.
  Result<void> Unroute(const NetworkId& id, IpAddress address);

  /// Adds or replaces the DNS record of a name. kNotReady if the network has no DNS or is being
  /// deleted, kNoCapacity if it has the maximum number.
  Result<void> SetDnsRecord(const NetworkId& id, const DnsRecord& record);
  /// Idempotent. kNotReady as above.
  Result<void> DeleteDnsRecord(const NetworkId& id, const std::string& name);

  /// Deletes the networks for jobs that have had no interface for `idle_s` seconds. One stays if a
  /// group names it, or if its owner has given it a reach, DNS records or metadata.
  Result<void> DeleteIdleJobsNetworks(double idle_s);

  /// Removes up to `limit` networks that were deleted more than `age_s` seconds ago, and their
  /// events.
  Result<std::int64_t> Reap(double age_s, int limit);

 private:
  Database& database_;
  EventStore& events_;
  const DrawVni draw_vni_;
};

/// kConflict if `network` is being deleted, because then nothing new may use it.
Result<void> CheckIsKept(const LockedNetwork& network);

/// Call after an interface of `network` was deleted. If its deletion waited only for that, the
/// network is deleted as well.
Result<void> FinishDelete(Session& session, EventStore& events, const LockedNetwork& network);

}  // namespace sf::store
