// SPDX-License-Identifier: Apache-2.0
#include "net/public_ports.h"

#include <fmt/ranges.h>
#include <linux/ip.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "net/docker_chain.h"
#include "net/egress.h"
#include "net/listening_ports.h"
#include "net/netlink.h"
#include "net/netlink_flows.h"
#include "net/nftables.h"
#include "net/node_link.h"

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
  json ports = json::array();
  for (const auto& [port, gateway] : wanted.gateways)
    ports.push_back({{"port", port}, {"gateway", ToString(gateway)}});
  json peers = json::array();
  for (const IpAddress peer : wanted.peers)
    peers.push_back(
        {{"mark", peer.value}, {"mac", MacText(peer)}, {"zone", 1 + peer.value % kZones}});
  json addresses = json::array();
  for (const IpAddress address : wanted.addresses) addresses.push_back(ToString(address));
  const NodeLink link = NodeLink::Of(settings.cluster_id);
  return {{"table", PublicTable(settings.cluster_id)},
          {"link", link.name},
          {"link_mark", link.mark},
          {"own_mark", settings.local.value},
          {"ports", ports},
          {"peers", peers},
          {"has_addresses", !addresses.empty()},
          {"addresses", addresses},
          {"serves", !wanted.holder},
          {"holder_mac", MacText(wanted.holder.value_or(settings.local))}};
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

}  // namespace

Result<std::set<std::uint16_t>> PublicPorts::Keep(const WantedPublicPorts& wanted) {
  std::set<std::uint16_t> kept;
  if (wanted.gateways.empty()) {
    if (loaded_ != "") TRY(Clear());
    TRY(ForgetOutdated({}));
    return kept;
  }
  for (const std::uint16_t port : ListeningPorts()) {
    if (wanted.gateways.contains(port)) kept.insert(port);
  }
  Netlink netlink = TRY(Netlink::Open());
  const auto nic = netlink.FindLink(nic_);
  if (!nic) return Fail(Code::kNotReady, "there is no link '{}' (NODE_EGRESS_NIC)", nic_);
  const NodeLink link = NodeLink::Of(settings_.cluster_id);
  const bool has_peers = !wanted.peers.empty() && netlink.FindLink(link.name);
  const auto own_address = AddressOnNic(nic_, settings_.local);
  json values = ClusterValues(settings_, wanted);
  values.update({{"nic", nic_},
                 {"kept", kept},
                 {"has_peers", has_peers},
                 {"router", IsRouter()},
                 {"own_address", own_address ? json(ToString(*own_address)) : json(false)}});
  TRY(Load(TRY(templates_.Render("public.nft", values))));
  TRY(KeepDockerRules(link.name, PublicTable(settings_.cluster_id), /*wanted=*/true));
  if (has_peers) TRY(netlink.Do(RoutesOf(link)));
  TRY(netlink.Do(Forward{nic->index}));
  auto answered = wanted.gateways;
  for (const std::uint16_t port : kept) answered.erase(port);
  TRY(ForgetOutdated(answered));
  return kept;
}

// A client that goes on sending by UDP would otherwise stay with a closed port, or an old guest.
Result<void> PublicPorts::ForgetOutdated(const std::map<std::uint16_t, IpAddress>& answered) {
  if (answered == answered_) return {};
  std::set<IpAddress> own;
  for (const LinkAddress& one : TRY(TRY(Netlink::Open()).Addresses())) own.insert(one.address);
  TRY(ForgetFlows([&](const Flow& flow) {
    const auto now = answered.find(flow.to.port);
    const auto before = answered_.find(flow.to.port);
    if (!flow.inward) return flow.is_udp && now != answered.end() && own.contains(flow.to.address);
    const bool was_ours = before != answered_.end() && before->second == flow.led_to.address;
    return was_ours && (now == answered.end() || now->second != before->second);
  }));
  answered_ = answered;
  return {};
}

// Other programs may have flushed the rules, and the kernel deletes a link's chain with the link.
Result<void> PublicPorts::Load(const std::string& rules) {
  Nftables nftables = TRY(Nftables::Open());
  const std::string table = PublicTable(settings_.cluster_id);
  const auto list = [&] {
    return nftables.Run("list table ip " + table).value_or("") +
           nftables.Run("list table netdev " + table).value_or("");
  };
  if (loaded_ == rules && listed_ == list()) return {};
  loaded_.reset();
  TRY(nftables.Run(fmt::format(
      "add table ip {0}\ndelete table ip {0}\nadd table netdev {0}\ndelete table netdev {0}\n{1}",
      table, rules)));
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
    TRY(Load(""));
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

}  // namespace sf::net
