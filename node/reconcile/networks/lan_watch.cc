// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/lan_watch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "net/arp_probe.h"
#include "net/lan_bridges.h"
#include "net/netlink.h"
#include "node/base/log.h"
#include "node/types/action.h"
#include "node/types/codec.h"
#include "node/types/event.h"

namespace sf::reconcile {
namespace {

constexpr int kLanWatchTicks = 10;

std::string MacText(const net::Mac& mac) { return fmt::format("{:02x}", fmt::join(mac, ":")); }

}  // namespace

LanWatch::LanWatch(EventLoop& loop, WorkerPool& workers, store::CurrentPicture& rows,
                   store::EventStore& events, NodeId self)
    : rows_(rows),
      events_(events),
      self_(std::move(self)),
      job_(loop, workers, "LANs", kLanWatchTicks, [this] {
        return [this, passed = Pass()] {
          job_.NoteResult(passed);
          if (error_.Changes(passed ? "" : passed.error().message))
            log::IfFailed("checking the LANs", passed);
        };
      }) {}

Result<void> LanWatch::Pass() {
  const auto rows = rows_.Last();
  if (rows->as_of == 0) return {};
  std::map<NetworkId, std::pair<Lan, Netblock>> lans;
  Uses uses;
  for (const auto& [id, network] : rows->networks) {
    if (!network->lan) continue;
    const Lan& lan = *network->lan;
    lans[id] = {lan, network->netblock};
    if (rows->cluster.role_holder != self_) continue;
    uses[{lan.bridge, lan.service_address(), MacText(net::LanServiceMac(network->vni))}] = {
        Action::kNetworkWarning, id};
  }
  std::map<std::string, Netblock> bridges_of_guests;
  if (!lans.empty()) {
    for (const Instance* const instance : rows->List({.node = self_})) {
      for (const Interface& interface : instance->interfaces) {
        const auto found = lans.find(interface.network);
        const auto address = IpAddress::Parse(interface.ipv4);
        if (found == lans.end() || !address) continue;
        const auto& [lan, netblock] = found->second;
        bridges_of_guests[lan.bridge] = netblock;
        uses[{lan.bridge, *address, interface.mac}] = {Action::kInstanceWarning, instance->uuid};
      }
    }
  }
  Result<void> probed = ProbeNew(uses);
  TRY(CheckFilter(bridges_of_guests));
  return probed;
}

Result<void> LanWatch::CheckFilter(const std::map<std::string, Netblock>& bridges) {
  std::string problem;
  for (const auto& [bridge, netblock] : bridges) {
    const auto by = TRY(net::FindBridgeFilter(bridge, netblock));
    if (!by) continue;
    problem = fmt::format(
        "net.bridge.bridge-nf-call-iptables is 1, so {} {} drops their packets on {}: {}",
        by->table, by->chain, bridge, by->rule);
    break;
  }
  filter_problem_.Write(problem);
  return {};
}

Result<void> LanWatch::ProbeNew(const Uses& uses) {
  std::set<Use> present;
  std::map<std::string, Uses> new_by_bridge;
  for (const auto& [use, event] : uses) {
    present.insert(use);
    if (seen_ && !seen_->contains(use)) new_by_bridge[use.bridge][use] = event;
  }
  seen_ = std::move(present);
  for (const auto& [bridge, new_uses] : new_by_bridge) TRY(Probe(bridge, new_uses));
  return {};
}

Result<void> LanWatch::Probe(const std::string& bridge, const Uses& uses) {
  const auto link = TRY(net::Netlink::Open()).FindLink(bridge);
  if (!link || !link->up) return {};  // The keeper of the meshes reports that.
  std::set<IpAddress> addresses;
  for (const auto& [use, event] : uses) addresses.insert(use.address);
  auto answers = TRY(net::ProbeByArp(*link, addresses));
  for (auto [use, event] : uses) {
    const std::set<net::Mac>& macs = answers[use.address];
    const auto other = std::ranges::find_if(
        macs, [&own = use.mac](const net::Mac& mac) { return MacText(mac) != own; });
    if (other == macs.end()) continue;
    const std::string warning = fmt::format(
        "another host on the LAN ({}) already uses {}; move that host, or change the "
        "network's range",
        MacText(*other), ToString(use.address));
    event.extra = ToApi(WarningExtra{warning});
    TRY(events_.Add(event));
  }
  return {};
}

}  // namespace sf::reconcile
