// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/wanted_networks.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "node/base/text.h"

namespace sf::reconcile {
namespace {

// A tenant's netblock that only "internet" allows must not open the floating addresses in it.
void DescribeReach(const Network& network, net::WantedNetwork& wanted) {
  const Reach reachable = network.Reachable();
  if (reachable.empty()) return;
  wanted.restricted = true;
  const Reach listed =
      Narrowed(WithoutInternet(network.reach), WithoutInternet(network.namespace_reach));
  for (const std::string& entry : listed) {
    if (IsNetblockEntry(entry))
      (IsIpv6Entry(entry) ? wanted.reach_blocks6 : wanted.reach_blocks).push_back(entry);
  }
  for (const std::string& entry : reachable) {
    if (entry == kInternet) {
      wanted.reaches_internet = true;
    } else if (!IsNetblockEntry(entry)) {
      if (entry != kNoReach) wanted.reach_names.push_back(entry);
    } else if (!std::ranges::contains(listed, entry)) {
      (IsIpv6Entry(entry) ? wanted.internet_blocks6 : wanted.internet_blocks).push_back(entry);
    }
  }
}

/// An entry that cannot be read admits nobody.
std::optional<net::SourceList> DescribeSources(const Sources& sources) {
  if (sources.is_all()) return std::nullopt;
  net::SourceList list;
  for (const std::string& entry : sources.netblocks()) {
    if (const auto block = Netblock::Parse(entry)) list.ipv4.push_back(*block);
    if (const auto block = Ipv6Netblock::Parse(entry)) list.ipv6.push_back(*block);
  }
  return list;
}

Result<net::WantedNetwork> DescribeNetwork(const Network& network,
                                           const std::vector<IpAddress>& dns_servers, int mtu) {
  net::WantedNetwork wanted;
  wanted.uuid = network.uuid;
  wanted.vni = network.vni;
  wanted.netblock = network.netblock;
  wanted.gateway = network.lan ? network.lan->service_address() : network.netblock.gateway();
  if (network.lan) wanted.lan_bridge = network.lan->bridge;
  wanted.mtu = mtu;
  wanted.dhcp = network.provide_dhcp;
  wanted.dns = network.HasResolver();
  if (wanted.dns) wanted.domain = kGuestDomain;
  wanted.any_address = network.any_address;
  wanted.netblock6 = network.netblock6;
  wanted.isolated = network.isolated;
  DescribeReach(network, wanted);
  for (const DnsRecord& record : network.dns_records) {
    wanted.records.push_back({record.name, record.address});
  }
  if (network.provide_dns || network.provide_nat) wanted.dns_servers = dns_servers;
  if (network.provide_nat) {
    wanted.floating_gateway = TRY(IpAddress::Parse(network.floating_gateway));
  }
  for (const std::string& address : network.routed) {
    wanted.routed.push_back(TRY(IpAddress::Parse(address)));
  }
  return wanted;
}

Result<void> AddGuest(const store::Guest& guest, const std::set<std::string>& own_names,
                      net::WantedNetwork& network) {
  const IpAddress address = TRY(IpAddress::Parse(guest.ipv4));
  network.hosts.push_back({guest.mac, address, guest.name});
  if (network.netblock6) network.hosts.back().instance = guest.instance;
  const auto add = [&](const PublishedPort& port, bool leaving) {
    network.published.push_back({port.range(), address, port.target(), leaving, port.is_public,
                                 DescribeSources(port.from), port.protocol});
  };
  for (const PublishedPort& port : guest.published) add(port, /*leaving=*/false);
  for (const PublishedPort& port : guest.shared) add(port, /*leaving=*/!guest.ready);
  // Several members have the name of their group. A record of the network's owner replaces it.
  const std::string name = Lowered(guest.group);
  if (network.dns && guest.ready && !name.empty() && !own_names.contains(name)) {
    network.records.push_back({name, address});
  }
  if (guest.floating.empty()) return {};
  net::FloatingAddress floating{TRY(IpAddress::Parse(guest.floating)), address, guest.open_ports};
  floating.from = DescribeSources(guest.floating_from);
  network.floating.push_back(std::move(floating));
  return {};
}

/// The groups that were added, changed or removed.
std::set<GroupId> ChangedGroups(const store::Picture& before, const store::Picture& after) {
  std::set<std::pair<GroupId, std::int64_t>> in_only_one;
  for (const Group& group : before.groups) in_only_one.emplace(group.uuid, group.version);
  for (const Group& group : after.groups) {
    if (in_only_one.erase({group.uuid, group.version}) == 0)
      in_only_one.emplace(group.uuid, group.version);
  }
  std::set<GroupId> changed;
  for (const auto& [id, version] : in_only_one) changed.insert(id);
  return changed;
}

}  // namespace

std::vector<store::Guest> AvoidDeadNodes(std::vector<store::Guest> guests,
                                         const ClusterView& view) {
  const auto is_on_dead_node = [&view](const store::Guest& guest) {
    const MemberView* const node = view.Find(guest.node);
    return node != nullptr && node->state == gossip::MemberState::kDead;
  };
  std::set<std::pair<NetworkId, std::string>> served;
  for (const store::Guest& guest : guests) {
    if (guest.ready && !is_on_dead_node(guest)) served.emplace(guest.network, guest.group);
  }
  for (store::Guest& guest : guests) {
    if (is_on_dead_node(guest) && served.contains({guest.network, guest.group}))
      guest.ready = false;
  }
  return guests;
}

WantedNetworks Describe(const std::vector<Network>& networks,
                        const std::vector<store::Guest>& guests,
                        const std::vector<IpAddress>& dns_servers, int mtu) {
  WantedNetworks result;
  const auto note = [&result](const NetworkId& network, const std::string& fault) {
    result.faults.insert(fmt::format("network {}: {}", network, fault));
  };
  std::map<NetworkId, net::WantedNetwork> wanted;
  std::map<NetworkId, std::set<std::string>> own_names;  // in DNS
  for (const Network& network : networks) {
    if (network.vni == 0) continue;
    auto described = DescribeNetwork(network, dns_servers, mtu);
    if (!described) note(network.uuid, described.error().message);
    if (described) wanted.emplace(network.uuid, *std::move(described));
    for (const DnsRecord& record : network.dns_records) own_names[network.uuid].insert(record.name);
  }
  for (const store::Guest& guest : guests) {
    const auto network = wanted.find(guest.network);
    if (network == wanted.end()) continue;
    const auto added = AddGuest(guest, own_names[guest.network], network->second);
    if (!added) note(guest.network, fmt::format("guest {}: {}", guest.mac, added.error().message));
  }
  for (auto& [uuid, network] : wanted) {
    for (const std::string& fault : net::DropBadHosts(network)) note(uuid, fault);
    result.networks.push_back(std::move(network));
  }
  return result;
}

std::optional<std::set<NetworkId>> ChangedNetworks(const store::Picture& before,
                                                   const store::Picture& after) {
  if (before.global_changes != after.global_changes) return std::nullopt;
  const auto rows = after.networks.ChangedSince(before.networks);
  std::set<NetworkId> changed(rows.begin(), rows.end());
  for (const auto& instance : after.InstancesChangedSince(before)) {
    for (const Interface& interface : instance->interfaces) changed.insert(interface.network);
  }
  const std::set<GroupId> groups = ChangedGroups(before, after);
  if (groups.empty()) return changed;
  for (const auto& [id, instance] : after.instances) {
    if (!groups.contains(instance->member.group)) continue;
    for (const Interface& interface : instance->interfaces) changed.insert(interface.network);
  }
  return changed;
}

void ReplaceNetworks(WantedNetworks& all, const std::set<NetworkId>& changed, WantedNetworks part) {
  std::erase_if(all.networks, [&](const auto& network) { return changed.contains(network.uuid); });
  for (net::WantedNetwork& network : part.networks) {
    const auto place =
        std::ranges::lower_bound(all.networks, network.uuid, {}, &net::WantedNetwork::uuid);
    all.networks.insert(place, std::move(network));
  }
  all.faults.merge(part.faults);
}

}  // namespace sf::reconcile
