// SPDX-License-Identifier: Apache-2.0
#include "net/lan_bridges.h"

#include <algorithm>
#include <optional>

#include "net/netlink.h"
#include "net/nftables.h"
#include "net/sysctl.h"
#include "node/base/file.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

/// Such a rule usually lets bridged packets pass, but nft does not show its conditions.
bool AcceptsByPhysdev(const std::string& rules) {
  for (const std::string& line : SplitAt(Lowered(rules), '\n')) {
    if (line.contains("physdev") && line.contains(" accept")) return true;
  }
  return false;
}

bool IsOfOperator(const Link& link) { return !link.alias.starts_with("shakenfist "); }

bool HasFixedMac(const Link& link) {
  constexpr std::string_view kSetByUser = "3\n";  // NET_ADDR_SET, which netlink does not report
  return ReadWhole("/sys/class/net/" + link.name + "/addr_assign_type").value_or("") == kSetByUser;
}

}  // namespace

Result<Link> FindLanBridge(const std::map<std::string, Link>& links, const std::string& name) {
  const auto found = links.find(name);
  if (found == links.end() || found->second.kind != "bridge")
    return Fail(Code::kNotReady, "it does not exist");
  const Link& bridge = found->second;
  const bool has_port = std::ranges::any_of(links, [&bridge](const auto& link) {
    return link.second.master == bridge.index && IsOfOperator(link.second);
  });
  if (has_port || HasFixedMac(bridge)) return bridge;
  return Fail(Code::kNotReady, "it has neither a port nor a fixed MAC address");
}

std::string LanBridgeProblem(const std::map<std::string, Link>& links, const std::string& name) {
  const auto bridge = FindLanBridge(links, name);
  if (!bridge) return bridge.error().message;
  return bridge->up ? "" : "it is down";
}

int LanPortMtu(const std::map<std::string, Link>& links, const Link& bridge) {
  std::optional<int> lowest;
  for (const auto& [name, port] : links) {
    if (port.master == bridge.index && IsOfOperator(port))
      lowest = std::min(port.mtu, lowest.value_or(port.mtu));
  }
  return std::max(bridge.mtu, lowest.value_or(0));
}

Mac LanServiceMac(std::uint32_t vni) {
  const auto byte = [vni](int shift) { return static_cast<std::uint8_t>(vni >> shift); };
  return {0x06, 0x53, 0x46, byte(16), byte(8), byte(0)};
}

Result<std::vector<LanBridge>> ReadLanBridges() {
  Netlink netlink = TRY(Netlink::Open());
  std::map<std::string, Link> links;
  for (const Link& link : TRY(netlink.Links())) links[link.name] = link;
  const std::vector<LinkAddress> addresses = TRY(netlink.Addresses());
  std::vector<LanBridge> bridges;
  for (const auto& [name, link] : links) {
    if (link.kind != "bridge" || !IsOfOperator(link)) continue;
    bridges.push_back({name, LanBridgeProblem(links, name)});
    for (const LinkAddress& own : addresses) {
      if (own.link == link.index) bridges.back().addresses.push_back(own.address);
    }
  }
  return bridges;
}

Result<std::optional<Rejection>> FindBridgeFilter(const std::string& bridge,
                                                  const Netblock& netblock) {
  constexpr Range kAllPorts = {1, 65535};
  if (ReadSysctl("bridge/bridge-nf-call-iptables") != "1") return std::nullopt;
  const std::string rules = TRY(TRY(Nftables::Open()).Run("list ruleset"));
  if (AcceptsByPhysdev(rules)) return std::nullopt;
  return FindRejection(rules, {.hook = "forward",
                               .in = bridge,
                               .out = bridge,
                               .from = Range::Of(netblock),
                               .to = Range::Of(netblock),
                               .ports = kAllPorts});
}

}  // namespace sf::net
