// SPDX-License-Identifier: Apache-2.0
#include "node/health/restart_counter.h"

#include "tests/catch.h"

namespace sf::health {
namespace {

using namespace std::chrono_literals;

struct WatchedServers {
  /// Returns the detail of the finding after a reading, which comes `pause` after the last one.
  std::string Read(const std::string& host, std::chrono::seconds uptime,
                   std::chrono::seconds pause = 30s) {
    now += pause;
    counter.Note(host, uptime, now);
    const Findings found = counter.Judge(now);
    return found.empty() ? "" : found.front().detail;
  }

  RestartCounter counter;
  RestartCounter::Time now;
};

TEST_CASE("RestartCounter: the fourth restart of a day is a problem until the server stays up") {
  WatchedServers servers;
  CHECK(servers.Read("a", 5s).empty());
  CHECK(servers.Read("a", 34s).empty());
  for (int restart = 1; restart <= 3; ++restart) CHECK(servers.Read("a", 10s).empty());
  CHECK(servers.Read("a", 10s) == "4 restarts on a");
  CHECK(servers.Read("a", 100s, 90s) == "4 restarts on a");
  CHECK(servers.Read("a", 130s).empty());
  CHECK(servers.Read("a", 10s, 1h) == "5 restarts on a");
  CHECK(servers.Read("a", 10s, 25h).empty());
}

TEST_CASE("RestartCounter: rolling restarts and a load balancer are no problem") {
  WatchedServers servers;
  for (int round = 0; round <= 3; ++round) {
    for (const char* const host : {"a", "b", "c"}) CHECK(servers.Read(host, 10s).empty());
  }
  for (int round = 0; round < 10; ++round)
    CHECK(servers.Read("balancer", round % 2 == 0 ? 900s : 60s + round * 1s, 1s).empty());
}

}  // namespace
}  // namespace sf::health
