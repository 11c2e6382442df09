// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/base/ipv6.h"
#include "node/base/netblock.h"
#include "node/model/hardware.h"

namespace sf {

struct Instance;

/// Instances may use this much of a node, after its overcommit ratios and reserves.
struct Capacity {
  std::int64_t cpus = 0;
  std::int64_t memory_mb = 0;
  std::int64_t disk_gb = 0;

  Capacity& operator+=(const Capacity& more) {
    cpus += more.cpus;
    memory_mb += more.memory_mb;
    disk_gb += more.disk_gb;
    return *this;
  }
  Capacity operator-() const { return {-cpus, -memory_mb, -disk_gb}; }
};

/// The capacity that an instance uses. store/instances/instance_store.h counts the rows in the same
/// way.
Capacity RoomOf(const Instance& instance, std::int64_t overhead_mb);
/// The capacity that a stopped instance has given back, and needs for its next start.
Capacity ReleasedBy(const Instance& instance, std::int64_t overhead_mb);

/// Seconds without a heartbeat in the database after which a node no longer counts as alive there:
/// three heartbeats are missed.
constexpr double kMaxNodeSilence = 30;

struct NodeRecord {
  NodeId name;
  std::string ip;
  std::string fqdn;
  std::string zone;
  std::string release;
  std::string state = "created";  ///< created, missing, stopping, stopped, error, deleted
  double last_seen = 0;           ///< seconds since the epoch, by the database's clock
  Capacity limit;
  Capacity used = {};  ///< by the instances placed there
  int gossip_port = 0;
  std::string key_ring = {};  ///< fingerprint of the gossip keys in use there
  bool drained = false;       ///< it takes no new instances
  double silent_for = 0;      ///< seconds since last_seen, by the database's clock
  nlohmann::json metadata = nlohmann::json::object();
  std::string virt_type = {};     ///< of guests that start now: kvm or qemu; empty: unknown
  std::int64_t overhead_mb = 0;   ///< the memory that it counts for each QEMU, besides the guest's
  int mtu = 0;                    ///< of its mesh NIC; 0: unknown
  std::string mesh_key = {};      ///< its public key for WireGuard
  int mesh_stage = 0;             ///< the net::Encryption that it has reached
  std::string mesh_problem = {};  ///< of that encryption
  std::string public_ip = {};     ///< where it answers public ports; empty: nowhere
  Hardware hardware = {};
  std::int64_t undo_s = 0;                        ///< its option UNDO_TIME
  std::string public_url = {};                    ///< of its API, with the name in API_PUBLIC_CERT
  std::string rotation = {};                      ///< identifies the shared secrets in use there
  std::string public_ip6 = {};                    ///< empty: it has no way out by IPv6
  std::vector<std::string> addresses4 = {};       ///< all, except the loopback ones
  std::vector<std::string> addresses6 = {};       ///< all, except the link-local ones
  std::vector<std::string> public_subnets = {};   ///< of its IPv4 addresses
  std::optional<IpAddress> publish_address = {};  ///< its option PUBLISH_ADDRESS; not stored
  bool replica_has_space = false;  ///< Only the other replicas of the database read its column.
  Capacity released = {};          ///< by the stopped instances there: see ReleasedBy()
};

std::set<IpAddress> PublicAddressesOf(const std::vector<NodeRecord>& nodes);
std::set<Ipv6Address> PublicIpv6AddressesOf(const std::vector<NodeRecord>& nodes);
/// Returns the nodes' public IPv4 subnets. The reach "internet" leaves them out.
std::set<std::string> PublicSubnetsOf(const std::vector<NodeRecord>& nodes);

/// A UUID for clients that expect one. It is computed from the arguments, so all nodes give the
/// same one without storing it.
std::string NodeUuid(const std::string& cluster_id, const NodeId& node);

/// Whether the node has a copy of the cluster's own database. `database_hosts` is a list of IP:PORT
/// with commas.
bool IsDatabaseNode(const NodeRecord& node, const std::string& database_hosts);

}  // namespace sf
