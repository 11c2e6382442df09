// SPDX-License-Identifier: Apache-2.0
#include "heart.h"

#include <chrono>
#include <stop_token>

#include "node/base/pause.h"
#include "tests/catch.h"

namespace services_bed {

using sf::net::BootTime;
using sf::net::kOrphanLimit;

void Heart::Start(std::uint64_t term) {
  Stop(term, kOrphanLimit);
  thread_ = std::jthread([this, term](const std::stop_token& stop) {
    while (sf::Pause(std::chrono::milliseconds(250), stop)) {
      // Catch2 cannot check on this thread. If beats fail, the test fails for lack of services.
      (void)Beat(term, kOrphanLimit);
    }
  });
}

void Heart::Stop(std::uint64_t term, BootTime valid_for) {
  thread_ = {};
  REQUIRE(Beat(term, valid_for));
}

sf::Result<void> Heart::Beat(std::uint64_t term, BootTime valid_for) {
  return folder_.WriteHeartbeat({.term = term, .deadline = sf::net::BootTimeNow() + valid_for});
}

}  // namespace services_bed
