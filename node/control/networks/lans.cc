// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/lans.h"

#include <algorithm>
#include <utility>

#include "node/base/gateway_mac.h"
#include "node/model/network_advice.h"
#include "node/store/networks/lan_rules.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Neither the bridge of a network nor any_address ever changes, so cached rows of any age will do.
Result<Network> CachedNetwork(const Context& context, const NetworkId& id) {
  const auto rows = context.rows.Last();
  const auto known = rows->networks.find(id);
  return known == rows->networks.end() ? context.store.networks.Find(id) : *known->second;
}

/// A bridge may have addresses in several subnets, so one in the netblock is enough.
std::string WarningAboutNetblock(const std::vector<NodeRecord>& nodes, const Netblock& netblock,
                                 const std::string& bridge) {
  std::string warning;
  for (const NodeRecord& node : nodes) {
    const auto found = node.hardware.bridge_addresses.find(bridge);
    if (found == node.hardware.bridge_addresses.end()) continue;
    for (const std::string& text : found->second) {
      if (const auto address = IpAddress::Parse(text); address && netblock.Contains(*address))
        return "";
      if (!warning.empty()) continue;
      warning = fmt::format("netblock {} may be wrong: the address of node {} on {} is {}",
                            ToString(netblock), node.name, bridge, text);
    }
  }
  return warning;
}

}  // namespace

Result<void> CheckMayChange(const Caller& caller, const Network& network) {
  if (!network.lan || caller.IsAdmin()) return {};
  return Fail(Code::kForbidden,
              "network {} is on a LAN, so only an administrator can create, change or delete it",
              network.name);
}

Result<void> CheckMayChooseMac(const Caller& caller, const Network& network,
                               const InterfaceSpec& nic) {
  if (!network.lan && nic.mac == GatewayMacText())
    return Fail(Code::kInvalid,
                "the MAC address {} belongs to the router of network {}; choose another one",
                nic.mac, network.name);
  if (!network.lan || nic.mac.empty() || caller.IsAdmin()) return {};
  return Fail(Code::kForbidden,
              "network {} is on a LAN, where only an administrator or a group in the system "
              "namespace may choose a MAC address",
              network.name);
}

Result<void> CheckMayChooseMacs(const Context& context, const Caller& caller,
                                const InstanceSpec& spec, const std::vector<Interface>& present) {
  for (std::size_t i = 0; i < spec.interfaces.size(); ++i) {
    const InterfaceSpec& nic = spec.interfaces[i];
    const auto has_it = [&nic](const Interface& one) {
      return one.network == nic.network && one.mac == nic.mac;
    };
    if (nic.mac.empty() || std::ranges::any_of(present, has_it)) continue;
    const auto may = CheckMayChooseMac(caller, TRY(CachedNetwork(context, nic.network)), nic);
    if (!may)
      return InField(fmt::format("network[{}].macaddress", i), std::unexpected(may.error()));
  }
  return {};
}

Result<std::vector<std::string>> BridgesFor(const Context& context, const InstanceSpec& spec) {
  std::vector<std::string> bridges;
  for (const InterfaceSpec& nic : spec.interfaces) {
    const Network network = TRY(CachedNetwork(context, nic.network));
    if (network.lan) bridges.push_back(network.lan->bridge);
  }
  return bridges;
}

Result<void> WarnOfBridges(const Context& context, const Request& request, const Network& network) {
  constexpr std::size_t kMaxWarnings = 5;
  if (!network.lan) return {};
  const std::string& bridge = network.lan->bridge;
  const std::vector<NodeRecord> nodes = TRY(context.store.nodes.ListWithoutUse());
  if (std::string warning = WarningAboutNetblock(nodes, network.netblock, bridge); !warning.empty())
    request.warnings.push_back(std::move(warning));
  for (const NodeRecord& node : nodes) {
    const std::string lack = node.hardware.LacksBridge(bridge);
    if (lack.empty() || request.warnings.size() >= kMaxWarnings) continue;
    request.warnings.push_back(
        fmt::format("node {} cannot run instances on this network: it {}", node.name, lack));
  }
  return {};
}

// The interface is committed, so a failed lookup must not fail the request.
void WarnOfLanDhcp(const Context& context, const Instance& instance, const Interface& interface,
                   std::vector<std::string>& warnings) {
  const auto network = CachedNetwork(context, interface.network);
  std::string warning = network ? WarningAboutLanDhcp(instance, interface, *network) : "";
  if (!warning.empty()) warnings.push_back(std::move(warning));
}

}  // namespace sf::control
