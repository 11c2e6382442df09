// SPDX-License-Identifier: Apache-2.0
#include "node/health/call_totals.h"

#include "node/types/endpoints/groups.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "tests/catch.h"

namespace sf::health {
namespace {

using namespace std::chrono_literals;

TEST_CASE("CallTotals: a full cluster is no failure, and a transfer is not slow") {
  CallTotals calls;
  for (const auto time : {1ms, 1000ms, 1001ms, 60'000ms}) {
    calls.Add(endpoints::kCreateInstance.latency, 507, time);
    calls.Add(endpoints::kAppendToUpload.latency, 503, time);
  }
  CHECK(calls.all == 8);
  CHECK(calls.failed == 4);
  CHECK(calls.timed == 4);
  CHECK(calls.slow == 2);
}

TEST_CASE("CallTotals: a guest that is not ready, or hangs, is no fault of the node") {
  using namespace endpoints;
  CallTotals calls;
  for (const Latency latency : {kTakeMember.latency, kOpenStream.latency, kPauseInstance.latency,
                                kTakeScreenshot.latency, kGetViewerFile.latency}) {
    for (const int status : {200, 500, 503, 504}) calls.Add(latency, status, 15s);
  }
  CHECK(calls.failed == 5);
  CHECK(calls.slow == 0);
}

}  // namespace
}  // namespace sf::health
