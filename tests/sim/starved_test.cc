// SPDX-License-Identifier: Apache-2.0
// These tests are about members that get almost no processor time, as in the starvation phase of
// tests/bench/gossip.py.
#include <algorithm>
#include <map>

#include "tests/catch.h"
#include "tests/sim/checkers.h"
#include "tests/sim/role_world.h"
#include "tests/sim/seeds.h"
#include "tests/sim/simulator.h"

namespace sf::sim {
namespace {

using gossip::MemberState;
using namespace std::chrono_literals;

// A starved process waits for seconds, and then runs for a moment.
constexpr Duration kShortestWait = 1s;
constexpr Duration kLongestFirstWait = 3s;
constexpr Duration kLongestWait = 8s;
constexpr Duration kLongestRun = 4ms;

/// Starves the nodes from `first` on for `length`. Their last waits may end later.
void Starve(Simulator& sim, std::size_t first, Duration length, gossip::Random& random) {
  const auto between = [&random](Duration low, Duration high) {
    return low + Duration(random.Below(static_cast<std::size_t>((high - low).count())));
  };
  const Duration began = sim.now();
  std::multimap<Duration, std::size_t> turns;
  for (std::size_t node = first; node < sim.size(); ++node) turns.emplace(began, node);
  while (turns.begin()->first < began + length) {
    const auto [at, node] = *turns.begin();
    turns.erase(turns.begin());
    sim.RunFor(at - sim.now());
    const Duration wait = between(kShortestWait, at == began ? kLongestFirstWait : kLongestWait);
    sim.Pause(node, wait);
    turns.emplace(at + wait + between(100us, kLongestRun), node);
  }
}

bool IsVerdict(const Transcript::Line& line) {
  return line.kind == Event::Kind::kUnreachable || line.kind == Event::Kind::kDead;
}

bool AllHold(const Simulator& sim, std::size_t subject, MemberState state) {
  for (std::size_t node = 0; node < sim.size(); ++node) {
    if (node == subject) continue;
    if (sim.View(node).members().at(sim.NameOf(subject)).said.state != state) return false;
  }
  return true;
}

/// Counts wrong verdicts as the benchmark does, and by who is starved.
struct Tally {
  int unreachable = 0;
  int dead = 0;
  int by_starved = 0;
  int on_healthy = 0;
};

Tally TallyOf(const Simulator& sim, Transcript& transcript, std::size_t first_starved) {
  Tally tally;
  for (const Transcript::Line& line : transcript.TakeLines()) {
    if (!IsVerdict(line)) continue;
    ++(line.kind == Event::Kind::kDead ? tally.dead : tally.unreachable);
    tally.by_starved += sim.IndexOf(line.observer) >= first_starved;
    tally.on_healthy += sim.IndexOf(line.said.name) < first_starved;
  }
  return tally;
}

// Some verdicts remain: a member may wait for 8 s before it or any other has noticed that it is
// slow. The limits are a fifth and a fiftieth of the 527 verdicts of memberlist in the benchmark.
TEST_CASE("Gossip: starved members give no verdicts, and get few", "[sim]") {
  int runs = 0;
  int unreachable = 0;
  int dead = 0;
  OnEverySeed(5, [&](std::uint64_t seed) {
    constexpr std::size_t kHealthy = 40;
    Simulator sim(seed);
    Transcript transcript(sim);
    SafetyChecker checker(sim);
    sim.Observe(transcript);
    sim.Observe(checker);
    sim.Start(50);
    sim.RunFor(5s);
    gossip::Random random(seed);
    Starve(sim, kHealthy, 20s, random);
    sim.RunFor(kLongestWait + 2s);
    const Tally tally = TallyOf(sim, transcript, kHealthy);
    ++runs;
    unreachable += tally.unreachable;
    dead += tally.dead;
    CHECK(tally.by_starved == 0);
    CHECK(tally.on_healthy == 0);
    CHECK(sim.Agreed());
    CHECK(checker.violations().empty());
  });
  CHECK(unreachable <= 105 * runs);
  CHECK(dead <= 10 * runs);
}

TEST_CASE("Gossip: a member that was late says so once, and reports only real suspicions",
          "[sim]") {
  OnEverySeed(20, [](std::uint64_t seed) {
    Simulator sim(seed);
    Transcript transcript(sim);
    sim.Observe(transcript);
    sim.Start(5);
    sim.RunFor(5s + seed * 50ms);
    // Its next tick is at most two periods away.
    sim.Pause(4, 2500ms);
    sim.RunFor(5s);
    CHECK(sim.View(4).counters().refutations == 1);
    CHECK(sim.View(4).self().said.incarnation == 1);

    // To the node, a jump of its clock is lateness that no other node has noticed.
    for (int i = 0; i < 5; ++i) {
      sim.JumpClock(3, 2500ms);
      sim.RunFor(1s);
    }
    CHECK(sim.View(3).counters().refutations == 0);
    CHECK(sim.View(3).self().said.incarnation == 1);
    sim.Pause(3, 8s);
    sim.RunFor(10s);
    CHECK(std::ranges::none_of(transcript.TakeLines(), IsVerdict));
  });
}

TEST_CASE("Gossip: if all members are late, only 32 say so within a minute", "[sim]") {
  OnEverySeed(2, [](std::uint64_t seed) {
    Simulator sim(seed);
    sim.Start(60);
    sim.RunFor(5s);
    std::size_t said_so = 0;
    for (std::size_t node = 0; node < sim.size(); ++node) {
      sim.JumpClock(node, 2500ms);
      sim.RunFor(600ms);
      said_so += sim.View(node).self().said.incarnation;
    }
    CHECK(said_so == 32);
    CHECK(sim.Agreed());
  });
}

/// Counts the datagrams of 40 members that each wait 150 to 350 ms for a processor, again and
/// again, while one of them announces something every second.
std::uint64_t DatagramsUnderOverload(std::uint64_t seed, const gossip::Config& config) {
  Simulator sim(seed, config);
  sim.Start(40);
  sim.RunFor(5s);
  gossip::Random random(seed);
  const std::uint64_t before = sim.datagrams();
  for (std::size_t millisecond = 0; millisecond < 20'000; ++millisecond) {
    if (millisecond % 1000 == 0) sim.Announce(random.Below(sim.size()), 1, "news");
    for (std::size_t node = 0; node < sim.size(); ++node) {
      // On average, a member runs for 100 ms between two waits.
      if (sim.IsPaused(node) || random.Below(100) != 0) continue;
      sim.Pause(node, 150ms + gossip::milliseconds(random.Below(200)));
    }
    sim.RunFor(1ms);
  }
  const std::uint64_t sent = sim.datagrams() - before;
  CHECK(sim.RunUntil(10s, [&] { return sim.Agreed(); }));
  return sent;
}

TEST_CASE("Gossip: with backoff, overloaded members send at least a fifth less", "[sim]") {
  OnEverySeed(3, [](std::uint64_t seed) {
    CHECK(5 * DatagramsUnderOverload(seed, {}) <
          4 * DatagramsUnderOverload(seed, {.max_backoff = 1}));
  });
}

// The accusations wait in its socket in front of the refutation.
TEST_CASE("Gossip: a member that wakes up gives no verdict on old accusations", "[sim]") {
  OnEverySeed(20, [](std::uint64_t seed) {
    Simulator sim(seed);
    Transcript transcript(sim);
    sim.Observe(transcript);
    sim.Start(6);
    sim.RunFor(5s);
    sim.Pause(5, 6s);
    sim.Kill(4);
    sim.RunFor(2500ms);
    sim.Restart(4);
    sim.RunFor(10s);
    CHECK(TallyOf(sim, transcript, 5).by_starved == 0);
    CHECK(sim.Agreed());
  });
}

TEST_CASE("Gossip: a starved member that is killed is unreachable to all within 1.5 s", "[sim]") {
  OnEverySeed(20, [](std::uint64_t seed) {
    Simulator sim(seed);
    sim.Start(3 + seed % 10);
    sim.RunFor(5s);
    const std::size_t last = sim.size() - 1;
    sim.Pause(last, 2s);
    sim.RunFor(3s);
    sim.Pause(last, 60s);
    sim.RunFor(3s);
    sim.Kill(last);
    CHECK(sim.RunUntil(1500ms, [&] { return AllHold(sim, last, MemberState::kUnreachable); }));
    CHECK(sim.RunUntil(3s, [&] { return AllHold(sim, last, MemberState::kDead); }));
  });
}

TEST_CASE("Role: a starved holder that then freezes is replaced within 14 s", "[sim]") {
  OnEverySeed(50, [](std::uint64_t seed) {
    Simulator sim(seed);
    RoleWorld roles(sim, seed);
    sim.Start(3 + seed % 7);
    sim.RunFor(3s + seed * 20ms);
    const std::size_t holder = roles.Settled().value_or(sim.size());
    REQUIRE(holder < sim.size());
    sim.Pause(holder, 2s);
    sim.RunFor(3s);
    sim.Pause(holder, 60s);
    sim.RunFor(14s);
    const std::vector<std::size_t> servers = roles.Servers();
    REQUIRE(servers.size() == 1);
    CHECK(servers.front() != holder);
    CHECK(roles.violations().empty());
  });
}

}  // namespace
}  // namespace sf::sim
