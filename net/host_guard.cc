// SPDX-License-Identifier: Apache-2.0
#include "net/host_guard.h"

#include <fmt/ranges.h>

#include <nlohmann/json.hpp>
#include <regex>
#include <utility>
#include <vector>

#include "net/guest_connections.h"
#include "net/nat_rules.h"
#include "net/netlink.h"
#include "net/nftables.h"
#include "net/node_link.h"
#include "net/packet_filter.h"
#include "net/term_notice.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

using nlohmann::json;

constexpr std::size_t kMostDevices = 255;  // the kernel's limit for one chain
constexpr std::uint64_t kMulticastDivisor = 10;

std::set<Vni> VnisIn(const std::string& text) {
  static const std::regex bridge("br-vxlan-([0-9a-f]+)");
  std::set<Vni> vnis;
  for (std::sregex_token_iterator at(text.begin(), text.end(), bridge, 1), end; at != end; ++at)
    vnis.insert(ToNumber<Vni>(at->str(), 16).value_or(0));
  return vnis;
}

Result<std::string> BridgeRules(const std::string& table, const std::set<Vni>& vnis,
                                const Templates& templates) {
  json chains = json::array();
  for (const Vni vni : vnis) {
    if (chains.empty() || chains.back()["bridges"].size() == kMostDevices) {
      chains.push_back({{"number", chains.size()}, {"bridges", json::array()}});
    }
    chains.back()["bridges"].push_back(BridgeName(vni));
  }
  return templates.Render(
      "bridges.nft",
      {{"table", table}, {"chains", chains}, {"notice", fmt::format("{:#x}", kTermNoticeType)}});
}

std::vector<std::string> Addresses(IpAddress local, const std::set<IpAddress>& nodes) {
  std::vector<std::string> addresses = {ToString(local)};
  for (const IpAddress node : nodes) addresses.push_back(ToString(node));
  return addresses;
}

/// A filter that opens the mesh port with "ct state new" would drop untracked packets.
bool PassesUntracked(const std::string& rules, const MeshSettings& settings) {
  Knock knock{.in = settings.nic,
              .out = settings.nic,
              .from = {0, ~0U},
              .to = {0, ~0U},
              .protocol = "udp",
              .ports = {settings.port, settings.port},
              .state = "untracked"};
  if (FindRejection(rules, knock)) return false;
  knock.hook = "output";
  return !FindRejection(rules, knock);
}

}  // namespace

Result<void> HostGuard::Keep(const Senders& senders) {
  const std::lock_guard lock(mutex_);
  return KeepAll(senders);
}

Result<void> HostGuard::Cover(Vni vni, const Senders& senders) {
  const std::lock_guard lock(mutex_);
  return guarded_.contains(vni) ? Result<void>() : KeepAll(senders);
}

Result<void> HostGuard::ReadFilterAgain() {
  const std::lock_guard lock(mutex_);
  const bool passes = PassesUntracked(TRY(TRY(Nftables::Open()).Run("list ruleset")), settings_);
  if (std::exchange(untracked_, passes) != passes) guarded_.clear();
  return {};
}

Result<std::string> HostGuard::MeshRules(const std::set<Vni>& vnis, const Senders& senders) const {
  return templates_.Render(
      "mesh.nft",
      {{"table", HostTable(settings_.cluster_id)},
       {"port", settings_.port},
       {"local", ToString(settings_.local)},
       {"vnis", vnis},
       {"nodes", Addresses(settings_.local, senders.nodes)},
       {"tunnel", senders.tunnel.empty() ? json(false) : json(senders.tunnel)},
       {"dropped", dropped()},
       {"untracked", untracked_ == true},
       {"multicast_bandwidth", settings_.bandwidth / kMulticastDivisor},
       {"bandwidth", settings_.bandwidth > 0 ? json(settings_.bandwidth) : json(false)}});
}

Result<void> HostGuard::KeepConnections(Nftables& nftables, const std::set<std::string>& tables,
                                        bool wanted) {
  const std::string table = ConnectionsTable(settings_.cluster_id);
  const bool exists = tables.contains("bridge " + table);
  if (exists && !wanted) TRY(nftables.Run("delete table bridge " + table));
  if (!wanted) return {};
  const json families = json::array(
      {InFamily(/*ipv6=*/false, {{"suffix", ""}}), InFamily(/*ipv6=*/true, {{"suffix", "6"}})});
  const std::string rules = TRY(templates_.Render(
      "connections.nft",
      {{"connections_table", table}, {"families", families}, {"gateway_mac", GatewayMacText()}}));
  if (exists && rules == connection_rules_) return {};
  TRY(nftables.Run(rules));
  connection_rules_ = rules;
  return {};
}

Result<void> HostGuard::KeepAll(const Senders& senders) {
  const NodeLink node_link = NodeLink::Of(settings_.cluster_id);
  std::string bridges;
  std::set<Vni> carried;
  for (const Link& link : TRY(TRY(Netlink::Open()).Links())) {
    const bool ours = link.alias.starts_with(fmt::format("shakenfist {} ", settings_.cluster_id));
    if (ours && link.kind == "bridge") bridges += link.name + ' ';
    if (link.name == node_link.name) carried.insert(node_link.vni);
  }
  const std::set<Vni> vnis = VnisIn(bridges);
  carried.insert(vnis.begin(), vnis.end());
  const bool same = std::exchange(guarded_, {}) == carried && senders.tunnel == senders_.tunnel;
  Nftables nftables = TRY(Nftables::Open());
  const std::string table = HostTable(settings_.cluster_id);
  std::set<std::string> ours = TRY(nftables.Tables());
  log::IfFailed("noting the connections of guests", KeepConnections(nftables, ours, !vnis.empty()));
  std::erase_if(ours, [&](const std::string& name) { return !name.ends_with(' ' + table); });
  if (ours.contains("inet " + table))
    dropped_ = nftables.Packets("inet " + table + " strangers").value_or(dropped());
  const bool loaded = same && !carried.empty() &&
                      ours.size() == (settings_.bandwidth > 0 ? 3 : 2) &&
                      VnisIn(nftables.Run("list table netdev " + table).value_or("")) == vnis;

  std::string commands;
  for (const std::string& name : ours) commands += fmt::format("delete table {}\n", name);
  if (!loaded && !carried.empty()) {
    if (same) log::Warn("the guard of this host was removed, and is loaded again");
    if (!untracked_) untracked_ = PassesUntracked(TRY(nftables.Run("list ruleset")), settings_);
    commands += TRY(BridgeRules(table, vnis, templates_));
    commands += TRY(MeshRules(carried, senders));
  }
  if (!loaded && !commands.empty()) TRY(nftables.Run(commands));
  // Every node does this for each node that joins, so it must cost less than new tables.
  if (loaded && senders.nodes != senders_.nodes) {
    TRY(nftables.Run(fmt::format("flush set inet {0} nodes\nadd element inet {0} nodes {{ {1} }}",
                                 table,
                                 fmt::join(Addresses(settings_.local, senders.nodes), ", "))));
  }
  guarded_ = std::move(carried);
  senders_ = senders;
  return {};
}

}  // namespace sf::net
