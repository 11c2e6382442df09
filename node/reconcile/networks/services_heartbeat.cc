// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/services_heartbeat.h"

#include "node/base/log.h"

namespace sf::reconcile {

Result<void> ServicesHeartbeat::Send(const net::Heartbeat& heartbeat) {
  const auto written = folder_.WriteHeartbeat(heartbeat);
  const auto responds = Probe();
  const bool must_stop = heartbeat.deadline == net::BootTime();
  if (responds) {
    missed_ = 0;
  } else if (++missed_ > (must_stop ? 1 : kMaxMissed) && probe_) {
    log::Warn("sf-services does not respond, and is killed");
    probe_->Kill();
  }
  return written ? responds : written;
}

Result<void> ServicesHeartbeat::Probe() {
  if (probe_ && probe_->IsPending())
    return Fail(Code::kUnavailable, "sf-services is not responding");
  probe_.reset();
  probe_ = TRY(net::ServicesProbe::Send(folder_.path()));
  return {};
}

}  // namespace sf::reconcile
