// SPDX-License-Identifier: Apache-2.0
#include "net/public_ports.h"

#include <fmt/ranges.h>
#include <linux/ip.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <type_traits>
#include <vector>

#include "net/docker_chain.h"
#include "net/egress.h"
#include "net/host_ipv6.h"
#include "net/listening_ports.h"
#include "net/nat_rules.h"
#include "net/netlink.h"
#include "net/netlink_flows.h"
#include "net/nftables.h"
#include "net/node_link.h"
#include "net/sysctl.h"

namespace sf::net {
namespace {

using nlohmann::json;

std::string PublicTable(const std::string& cluster_id) {
  return fmt::format("shakenfist_public_{:.8}", cluster_id);
}

std::string MacText(IpAddress node) {
  return fmt::format("{:02x}", fmt::join(MacOfNode(node), ":"));
}

/// Returns the values of public.nft that follow from the cluster alone.
json ClusterValues(const MeshSettings& settings, const WantedPublicPorts& wanted) {
  constexpr std::uint32_t kZones = 0xffff;
  json peers = json::array();
  for (const IpAddress peer : wanted.peers)
    peers.push_back(
        {{"mark", peer.value}, {"mac", MacText(peer)}, {"zone", 1 + peer.value % kZones}});
  const NodeLink link = NodeLink::Of(settings.cluster_id);
  return {{"table", PublicTable(settings.cluster_id)},
          {"link", link.name},
          {"link_mark", link.mark},
          {"own_mark", settings.local.value},
          {"peers", peers},
          {"serves", !wanted.holder},
          {"holder_mac", MacText(wanted.holder.value_or(settings.local))}};
}

/// Adds the values of public.nft that differ between the families.
template <class Address>
json WithAddresses(json values, const PortMap<Address>& gateways, const std::set<Address>& nodes,
                   const std::optional<Address>& own) {
  values.update(GatewayValues(gateways));
  values["addresses"] = json::array();
  for (const Address& node : nodes) values["addresses"].push_back(ToString(node));
  values["has_addresses"] = !nodes.empty();
  values["own_address"] = own ? json(ToString(*own)) : json(false);
  return InFamily(std::is_same_v<Address, Ipv6Address>, std::move(values));
}

/// `own` are the addresses of this host.
template <class Address>
Result<void> ForgetChangedPorts(const PortMap<Address>& old, const PortMap<Address>& answered,
                                const std::set<Address>& own) {
  return ForgetFlows([&](const FlowOf<Address>& flow) {
    const auto now = answered.Find(flow.to.port);
    const auto before = old.Find(flow.to.port);
    if (!flow.inward) return flow.is_udp && now && own.contains(flow.to.address);
    return before == flow.led_to.address && now != before;
  });
}

/// Returns the changes that accept clients' packets from the link, and route marked packets into
/// it.
std::vector<Change> RoutesOf(const NodeLink& link) {
  return {
      SetInet{link.index, IPV4_DEVCONF_RP_FILTER, 2},
      AddAddress{.link = link.index, .address = kDummyAddress, .source = false},
      Forward{link.index},
      AddRoute{.to = Netblock::Parse("0.0.0.0/0").value(), .link = link.index, .table = link.mark},
      MarkRule{link.mark}};
}

Result<void> RouteIpv6Into(const NodeLink& link, Netlink& netlink) {
  TRY(SetSysctl(Ipv6Sysctl(link.name, "disable_ipv6"), "0"));
  const Change changes[] = {AddIpv6Route{.link = link.index, .table = link.mark},
                            AddIpv6Route{.to = {kLinkPeer, 128}, .link = link.index},  // for "dup"
                            MarkRule{.mark = link.mark, .ipv6 = true}};
  return netlink.Do(changes);
}

}  // namespace

Result<std::set<std::uint16_t>> PublicPorts::Keep(const WantedPublicPorts& wanted,
                                                  const std::string& nic_name) {
  std::set<std::uint16_t> kept;
  if (wanted.gateways.empty()) {
    if (loaded_ != "") TRY(Clear());
    TRY(ForgetOutdated({}));
    return kept;
  }
  for (const std::uint16_t port : ListeningPorts()) {
    if (wanted.gateways.Overlaps(port)) kept.insert(port);
  }
  Netlink netlink = TRY(Netlink::Open());
  const auto nic = netlink.FindLink(nic_name);
  if (!nic)
    return Fail(Code::kNotReady, "interface '{}' (NODE_EGRESS_NIC) does not exist", nic_name);
  const NodeLink link = NodeLink::Of(settings_.cluster_id);
  const bool has_peers = !wanted.peers.empty() && netlink.FindLink(link.name);
  const auto own_address = AddressOnNic(nic_name, settings_.local);
  json values = ClusterValues(settings_, wanted);
  values.update(
      {{"nic", nic_name}, {"kept", kept}, {"has_peers", has_peers}, {"router", IsRouter()}});
  std::string rules = TRY(templates_.Render(
      "public.nft", WithAddresses(values, wanted.gateways, wanted.addresses, own_address)));
  const bool ipv6 = !wanted.gateways6.empty() && KernelHasIpv6();
  if (ipv6) {
    values["router"] = true;  // forwarding6.nft decides that.
    rules += TRY(templates_.Render(
        "public.nft",
        WithAddresses(values, wanted.gateways6, wanted.addresses6, PublicIpv6Address(nic_name))));
  }
  TRY(Load(rules, ipv6));
  TRY(KeepDockerRules(link.name, PublicTable(settings_.cluster_id), /*wanted=*/true));
  if (has_peers) TRY(netlink.Do(RoutesOf(link)));
  TRY(netlink.Do(Forward{nic->index}));
  WantedPublicPorts answered = wanted;
  for (const std::uint16_t port : kept) {
    answered.gateways.Erase(port);
    answered.gateways6.Erase(port);
  }
  TRY(ForgetOutdated(answered));
  if (has_peers && ipv6) TRY(RouteIpv6Into(link, netlink));
  return kept;
}

// A client that goes on sending by UDP would otherwise stay with a closed port, or an old guest.
Result<void> PublicPorts::ForgetOutdated(const WantedPublicPorts& answered) {
  if (answered.gateways != answered_.gateways) {
    std::set<IpAddress> own;
    for (const LinkAddress& one : TRY(TRY(Netlink::Open()).Addresses())) own.insert(one.address);
    TRY(ForgetChangedPorts(answered_.gateways, answered.gateways, own));
  }
  if (answered.gateways6 != answered_.gateways6)
    TRY(ForgetChangedPorts(answered_.gateways6, answered.gateways6, OwnIpv6Addresses()));
  answered_ = answered;
  return {};
}

// Other programs may have flushed the rules, and the kernel deletes a link's chain with the link.
Result<void> PublicPorts::Load(const std::string& rules, bool ipv6) {
  Nftables nftables = TRY(Nftables::Open());
  const std::string table = PublicTable(settings_.cluster_id);
  const auto list = [&] {
    return nftables.Run("list table ip " + table).value_or("") +
           (ipv6 ? nftables.Run("list table ip6 " + table).value_or("") : "") +
           nftables.Run("list table netdev " + table).value_or("");
  };
  if (loaded_ == rules && listed_ == list()) return {};
  loaded_.reset();
  std::string removal;
  for (const std::string& old : TRY(nftables.Tables())) {
    if (old.ends_with(' ' + table)) removal += fmt::format("delete table {}\n", old);
    if (ipv6 || old != "ip6 " + table) continue;
    const MarkRule rule{
        .mark = NodeLink::Of(settings_.cluster_id).mark, .present = false, .ipv6 = true};
    TRY(TRY(Netlink::Open()).Do(rule));
  }
  TRY(nftables.Run(removal + rules));
  loaded_ = rules;
  listed_ = list();
  return {};
}

Result<void> PublicPorts::Clear() {
  const NodeLink link = NodeLink::Of(settings_.cluster_id);
  const std::string table = PublicTable(settings_.cluster_id);
  Nftables nftables = TRY(Nftables::Open());
  if (TRY(nftables.Tables()).contains("ip " + table)) {
    TRY(KeepDockerRules(link.name, table, /*wanted=*/false));
    TRY(TRY(Netlink::Open()).Do(MarkRule{.mark = link.mark, .present = false}));
    TRY(Load("", /*ipv6=*/false));
  }
  loaded_ = "";
  return {};
}

std::optional<IpAddress> AddressOnNic(const std::string& nic, IpAddress preferred) {
  auto netlink = Netlink::Open();
  if (!netlink) return std::nullopt;
  const auto link = netlink->FindLink(nic);
  std::optional<IpAddress> found;
  for (const LinkAddress& own : netlink->Addresses().value_or(std::vector<LinkAddress>())) {
    if (link && own.link == link->index && (!found || own.address == preferred))
      found = own.address;
  }
  return found;
}

std::set<IpAddress> OwnIpv4Addresses() {
  auto netlink = Netlink::Open();
  if (!netlink) return {};
  const Netblock loopback = Netblock::Parse("127.0.0.0/8").value();
  std::set<IpAddress> addresses;
  for (const LinkAddress& own : netlink->Addresses().value_or(std::vector<LinkAddress>())) {
    if (!loopback.Contains(own.address) && own.address != kDummyAddress)
      addresses.insert(own.address);
  }
  return addresses;
}

std::set<Netblock> OwnIpv4Subnets() {
  auto netlink = Netlink::Open();
  if (!netlink) return {};
  std::set<Netblock> subnets;
  for (const LinkAddress& own : netlink->Addresses().value_or(std::vector<LinkAddress>())) {
    if (own.address != kDummyAddress) subnets.insert(Netblock::Of(own.address, own.prefix_length));
  }
  return subnets;
}

}  // namespace sf::net
