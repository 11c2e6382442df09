// SPDX-License-Identifier: Apache-2.0
#include "node/model/node_record.h"

#include "node/base/text.h"
#include "node/model/instance.h"

namespace sf {
namespace {

Capacity CpusAndMemoryOf(const Instance& instance, std::int64_t overhead_mb) {
  return {instance.spec.cpus, instance.spec.memory_mb + instance.memory_surcharge_mb + overhead_mb};
}

}  // namespace

Capacity RoomOf(const Instance& instance, std::int64_t overhead_mb) {
  Capacity room = ClaimsCpus(instance) ? CpusAndMemoryOf(instance, overhead_mb) : Capacity();
  const bool in_error = instance.state == InstanceState::kError && !instance.lost_from;
  if (!in_error || instance.was_built()) room.disk_gb = DiskTotalGb(instance);
  return room;
}

Capacity ReleasedBy(const Instance& instance, std::int64_t overhead_mb) {
  const bool counts = TakesRoom(instance) && IsReleased(instance);
  return counts ? CpusAndMemoryOf(instance, overhead_mb) : Capacity();
}

std::string NodeUuid(const std::string& cluster_id, const NodeId& node) {
  std::string hex = HexDigest(cluster_id + " " + node.value, 16);
  hex[12] = '8';  // The version for UUIDs of one's own making: RFC 9562, section 5.8.
  hex[16] = '8';  // The variant of that RFC.
  for (const std::size_t dash : {8U, 13U, 18U, 23U}) hex.insert(dash, 1, '-');
  return hex;
}

std::set<IpAddress> PublicAddressesOf(const std::vector<NodeRecord>& nodes) {
  std::set<IpAddress> addresses;
  for (const NodeRecord& node : nodes) {
    if (const auto address = IpAddress::Parse(node.public_ip)) addresses.insert(*address);
  }
  return addresses;
}

std::set<Ipv6Address> PublicIpv6AddressesOf(const std::vector<NodeRecord>& nodes) {
  std::set<Ipv6Address> addresses;
  for (const NodeRecord& node : nodes) {
    if (const auto address = Ipv6Address::Parse(node.public_ip6)) addresses.insert(*address);
  }
  return addresses;
}

std::set<std::string> PublicSubnetsOf(const std::vector<NodeRecord>& nodes) {
  std::set<std::string> subnets;
  for (const NodeRecord& node : nodes) subnets.insert_range(node.public_subnets);
  return subnets;
}

bool IsDatabaseNode(const NodeRecord& node, const std::string& database_hosts) {
  return ("," + database_hosts).contains("," + node.ip + ":");
}

}  // namespace sf
