// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/connection_keeper.h"

#include <optional>
#include <set>
#include <utility>

#include "net/guest_connections.h"
#include "node/base/log.h"

namespace sf::reconcile {

ConnectionKeeper::ConnectionKeeper(EventLoop& loop, WorkerPool& workers, std::string cluster_id)
    : cluster_id_(std::move(cluster_id)),
      job_(loop, workers, "connections", /*period_ticks=*/1, [this] {
        return [this, passed = Pass()] {
          if (error_.Changes(passed ? "" : passed.error().message))
            log::IfFailed("keeping the connections of guests", passed);
        };
      }) {}

Result<void> ConnectionKeeper::Pass() {
  constexpr std::uint64_t kPassesPerPruning = 600;
  if (!notices_) return tl::unexpected(notices_.error());
  const std::uint64_t pass = passes_++;
  // The gateways may have moved while no daemon ran here.
  if (pass == 0) TRY(net::SendKeepalives(cluster_id_, std::nullopt));
  const std::set<int> bridges = notices_->HeardNewGateways();
  if (!bridges.empty()) TRY(net::SendKeepalives(cluster_id_, bridges));
  if (pass % kPassesPerPruning == 0) TRY(net::PruneConnections(cluster_id_));
  return {};
}

}  // namespace sf::reconcile
