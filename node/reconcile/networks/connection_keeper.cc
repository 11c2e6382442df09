// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/connection_keeper.h"

#include <net/if.h>

#include <set>
#include <utility>

#include "net/guest_connections.h"
#include "net/mesh.h"
#include "node/base/log.h"

namespace sf::reconcile {
namespace {

net::GuestBridges BridgesOfGuests(const store::Picture& rows, const NodeId& node) {
  net::GuestBridges guests;
  for (const Instance* const instance : rows.List({.node = node})) {
    for (const Interface& interface : instance->interfaces) {
      const auto network = rows.networks.find(interface.network);
      if (network == rows.networks.end() || network->second->lan) continue;
      const std::string bridge = net::BridgeName(network->second->vni);
      guests[interface.mac] = static_cast<int>(::if_nametoindex(bridge.c_str()));
    }
  }
  return guests;
}

}  // namespace

ConnectionKeeper::ConnectionKeeper(EventLoop& loop, WorkerPool& workers,
                                   store::CurrentPicture& rows, NodeId self, std::string cluster_id)
    : rows_(rows),
      self_(std::move(self)),
      cluster_id_(std::move(cluster_id)),
      job_(loop, workers, "connections", /*period_ticks=*/1, [this] {
        return [this, passed = Pass()] {
          job_.NoteResult(passed);
          if (error_.Changes(passed ? "" : passed.error().message))
            log::IfFailed("keeping the connections of guests", passed);
        };
      }) {}

Result<void> ConnectionKeeper::Pass() {
  constexpr std::uint64_t kPassesPerPruning = 600;
  if (!notices_) return std::unexpected(notices_.error());
  const auto rows = rows_.Last();
  if (rows->as_of == 0) return {};
  const std::set<int> bridges = notices_->HeardNewGateways();
  // The gateways may have moved while no daemon ran here.
  const bool is_first = passes_++ == 0;
  if (is_first || !bridges.empty()) {
    net::GuestBridges guests = BridgesOfGuests(*rows, self_);
    std::erase_if(guests,
                  [&](const auto& guest) { return !is_first && !bridges.contains(guest.second); });
    TRY(net::SendKeepalives(cluster_id_, guests));
  }
  if (passes_ % kPassesPerPruning != 0) return {};
  return net::PruneConnections(cluster_id_, BridgesOfGuests(*rows_.Last(), self_));
}

}  // namespace sf::reconcile
