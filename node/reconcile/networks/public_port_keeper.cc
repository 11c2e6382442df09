// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/public_port_keeper.h"

#include <fmt/ranges.h>

#include <utility>

#include "node/base/log.h"
#include "node/base/port_ranges.h"
#include "node/reconcile/networks/mesh_peers.h"

namespace sf::reconcile {

net::WantedPublicPorts DescribePublicPorts(const store::Picture& rows, const ClusterView& view) {
  net::WantedPublicPorts wanted;
  const PortRanges offered = PortRanges::Parse(rows.cluster.public_ports).value_or(PortRanges());
  if (offered.empty()) return wanted;
  for (const store::Guest& guest : rows.Guests()) {
    const auto network = rows.networks.find(guest.network);
    if (network == rows.networks.end()) continue;
    const auto gateway = IpAddress::Parse(network->second->floating_gateway);
    for (const auto* const ports : {&guest.published, &guest.shared}) {
      for (const PublishedPort& port : *ports) {
        if (!gateway || !port.is_public || !offered.Contains(port.range())) continue;
        if (wanted.gateways.Overlaps(port.range())) continue;
        const Network& row = *network->second;
        wanted.gateways.Add(port.range(), *gateway);
        if (row.netblock6)
          wanted.gateways6.Add(port.range(), row.netblock6->AddressOf(row.netblock.gateway()));
      }
    }
  }
  wanted.addresses = PublicAddressesOf(rows.nodes);
  wanted.addresses6 = PublicIpv6AddressesOf(rows.nodes);
  wanted.peers = ChoosePeers(view, &rows.nodes, {});
  const MemberView* const holder = view.Find(view.role.holder);
  if (holder != nullptr && !holder->self) wanted.holder = IpAddress{holder->address.ip};
  return wanted;
}

PublicPortKeeper::PublicPortKeeper(Options options)
    : self_(std::move(options.self)),
      rows_(options.rows),
      cluster_(std::move(options.cluster)),
      uplink_(options.uplink),
      wake_(std::move(options.wake)),
      ports_(std::move(options.ports)),
      job_(options.loop, options.workers, "public ports", /*period_ticks=*/30, [this] {
        Keep();
        return [] {};
      }) {
  options.metrics.Gauge("shakenfist_public_ports_problem",
                        "1 if this node does not answer one of the public ports.",
                        [this] { return !problem().empty(); });
}

void PublicPortKeeper::Tick() {
  const NodeId holder = cluster_()->role.holder;
  if (std::exchange(holder_, holder) != holder) job_.Begin();
  job_.Tick();
}

void PublicPortKeeper::Keep() {
  const auto view = cluster_();
  const auto rows = rows_.Last();
  // A daemon that has just started must not remove the rules of the one before.
  if (rows->as_of == 0 || view->members.empty()) return;
  const net::WantedPublicPorts wanted = DescribePublicPorts(*rows, *view);
  // Changes of ports are announced only to the node that serves the networks.
  if (std::exchange(gateways_, wanted.gateways) != wanted.gateways && view->role.holder == self_) {
    for (const MemberView& member : view->members) {
      if (!member.self) wake_(member.name);
    }
  }
  const auto kept = ports_.Keep(wanted, uplink_.Read()->nic);
  std::string now;
  if (!kept && !wanted.gateways.empty())
    now = "cannot forward any public port: " + kept.error().message;
  if (kept && !kept->empty())
    now = fmt::format("another program is listening on public port {}", fmt::join(*kept, ", "));
  if (now != problem() && !now.empty()) log::Warn("{}", now);
  problem_.Write(std::move(now));
}

}  // namespace sf::reconcile
