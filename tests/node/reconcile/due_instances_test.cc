// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/due_instances.h"

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

TEST_CASE("LeaseWatch: a lease ends after 90 s without a renewal and without a break") {
  using namespace std::chrono_literals;
  LeaseWatch watch;
  LeaseWatch::Leases leases = {{InstanceId("a"), 1}};
  auto now = LeaseWatch::Clock::time_point();
  const auto quiet_for = [&](int beats) {
    bool quiet = true;
    for (int beat = 0; beat < beats; ++beat)
      quiet = watch.Expired(leases, now += 10s).empty() && quiet;
    return quiet;
  };
  CHECK(quiet_for(9));
  SECTION("renewed") { ++leases.begin()->second; }
  SECTION("a write has failed") { watch.Reset(); }
  SECTION("the node was frozen") { now += 300s; }
  CHECK(quiet_for(9));
  CHECK(watch.Expired(leases, now + 10s) == leases);
}

}  // namespace
}  // namespace sf::reconcile
