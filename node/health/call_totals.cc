// SPDX-License-Identifier: Apache-2.0
#include "node/health/call_totals.h"

#include "node/health/thresholds.h"

namespace sf::health {

void CallTotals::Add(endpoints::Latency latency, int status, std::chrono::duration<double> took) {
  // If libvirtd or the database makes a guest unavailable, another condition names it.
  const bool guest_is_unavailable =
      latency == endpoints::Latency::kGuest && (status == 503 || status == 504);
  const bool cluster_is_full = status == 507;
  ++all;
  if (status >= 500 && !guest_is_unavailable && !cluster_is_full) ++failed;
  if (latency != endpoints::Latency::kQuick) return;
  ++timed;
  if (took.count() > thresholds::kSlowCallSeconds) ++slow;
}

}  // namespace sf::health
