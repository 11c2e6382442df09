// SPDX-License-Identifier: Apache-2.0
// Speed and cost of the protocol in virtual time, with packet delays of 0.1 to 0.3 ms. Not run by
// default:
//
//   sim_tests '[figures]'                    10, 50, 100, 200 and 1000 members
//   sim_tests '[figures10000]'               10000 members, in 18 GB of memory
//   SF_SIM_MEMBERS=50 sim_tests '[figures]'  that many; SF_SIM_TIMES=20 for 20 crashes and
//                                            joins instead of 100 (broadcasts: ten times as many)
#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "gossip/seal.h"
#include "tests/catch.h"
#include "tests/sim/seeds.h"
#include "tests/sim/simulator.h"

namespace sf::sim {
namespace {

using namespace std::chrono_literals;

/// Records when nodes report one kind of event about one member.
class Census : public Simulator::Observer {
 public:
  explicit Census(Simulator& sim) : sim_(sim) {}

  void Expect(Event::Kind kind, NodeId subject) {
    kind_ = kind;
    subject_ = std::move(subject);
    reports_.clear();
  }
  void OnOutput(std::size_t, const gossip::Output& output) override {
    for (const Event& event : output.events) {
      if (event.kind == kind_ && event.said.name == subject_) reports_.push_back(sim_.now());
      if (event.said.name == subject_) continue;
      wrong_ += event.kind == Event::Kind::kDead;
      wrongly_unreachable_ += event.kind == Event::Kind::kUnreachable;
    }
  }
  /// The time until `count` nodes had reported. Nothing if that took longer than `at_most`.
  std::optional<Duration> Await(std::size_t count, Duration at_most) {
    const Duration began = sim_.now();
    if (!sim_.RunUntil(at_most, [&] { return reports_.size() >= count; })) return std::nullopt;
    return reports_.empty() ? Duration(0) : reports_.back() - began;
  }
  std::size_t reports() const { return reports_.size(); }
  std::size_t wrong() const { return wrong_; }
  std::size_t wrongly_unreachable() const { return wrongly_unreachable_; }

 private:
  Simulator& sim_;
  Event::Kind kind_ = Event::Kind::kForgotten;
  NodeId subject_;
  std::vector<Duration> reports_;
  std::size_t wrong_ = 0;
  std::size_t wrongly_unreachable_ = 0;
};

class Distribution {
 public:
  void Add(Duration value) { values_.push_back(value); }
  std::string Print() {
    if (values_.empty()) return "-";
    std::ranges::sort(values_);
    char text[80];
    std::snprintf(text, sizeof text, "p50 %8.1f  p99 %8.1f  max %8.1f ms  (%zu)", At(0.5), At(0.99),
                  At(1), values_.size());
    return text;
  }

 private:
  double At(double share) const {
    const auto last = static_cast<double>(values_.size() - 1);
    return static_cast<double>(values_[static_cast<std::size_t>(share * last)].count()) / 1000;
  }
  std::vector<Duration> values_;
};

/// The times of memberlist with its LAN defaults (config.go: a probe per second, news every 200 ms
/// to 3 members, 4 ceil(log10(n + 1)) times, suspicion for at least 4 log10(n) seconds), as p50 /
/// p90 / max. They are simulated, not measured. Up to 200 members, the simulation was within 10 %
/// of measurements. By formula, a broadcast takes 2 ln(n) / 17 s, because each member is told 17
/// times a second: 0.81 s and 1.08 s.
struct Memberlist {
  const char* broadcast = "";
  const char* join = "";
  const char* dead = "";
};

Memberlist ModelOf(std::size_t n) {
  if (n == 1000) return {"0.84 / 1.00 / 1.05 s", "0.83 / - / 1.18 s", "13.9 / 14.9 / 16.2 s"};
  if (n == 10000) return {"1.13 / 1.22 / 1.28 s", "1.16 / - / 1.33 s", "18.5 / 20.3 / 20.7 s"};
  return {};
}

void Print(std::size_t n, const char* what, Distribution& times, const char* theirs = "") {
  std::printf("%5zu  %-34s %s%s%s\n", n, what, times.Print().c_str(),
              *theirs == '\0' ? "" : "  memberlist: ", theirs);
  std::fflush(stdout);
}

void Broadcasts(Simulator& sim, Census& census, double loss, int times) {
  const std::size_t n = sim.size();
  sim.network().SetAll({.loss = loss});
  Distribution to_all;
  int missed = 0;
  const std::uint64_t before = sim.datagrams();
  Duration spent = {};
  for (int i = 0; i < times; ++i) {
    const std::size_t speaker = static_cast<std::size_t>(i) % n;
    sim.RunFor(2s + Duration(i % 997 * 1000));  // at any moment of the period
    census.Expect(Event::Kind::kAnnounced, sim.NameOf(speaker));
    sim.Announce(speaker, 1, std::string(200, 'x'));
    const auto time = census.Await(n - 1, 3s);
    time ? to_all.Add(*time) : static_cast<void>(++missed);
    spent += 2s + Duration(i % 997 * 1000) + time.value_or(3s);
  }
  char what[64];
  std::snprintf(what, sizeof what, "G1 200 B to all, loss %2.0f %%", 100 * loss);
  Print(n, what, to_all, loss == 0 ? ModelOf(n).broadcast : "");
  const double idle = 2 * static_cast<double>(spent.count()) / 1e6;
  std::printf(
      "%5zu  G2 missed somebody after 3 s        %d of %d; %.1f datagrams a member for each\n", n,
      missed, times,
      (static_cast<double>(sim.datagrams() - before) / static_cast<double>(n) - idle) / times);
  sim.network().SetAll({});
  sim.RunFor(5s);
}

void Joins(Simulator& sim, Census& census, int times) {
  const std::size_t n = sim.size();
  Distribution known;
  for (int i = 0; i < times; ++i) {
    const std::string name = "joiner" + std::to_string(i);
    sim.RunFor(1s);
    census.Expect(Event::Kind::kJoined, NodeId(name));
    const auto host = static_cast<std::uint32_t>(0x0a010000 + i);
    const std::size_t joiner = sim.StartAs(name, {.ip = host, .port = 13002});
    if (const auto time = census.Await(n, 10s)) known.Add(*time);
    sim.RunFor(1s);
    sim.Leave(joiner);
    sim.RunFor(2s);
    sim.Kill(joiner);
  }
  Print(n, "G8 a joiner known to all", known, ModelOf(n).join);
}

void Crashes(Simulator& sim, Census& census, std::size_t n, int times) {
  Distribution first, unreachable, dead;
  for (int i = 0; i < times; ++i) {
    const std::size_t victim = (3 + static_cast<std::size_t>(i) * 7) % n;
    sim.RunFor(5s + Duration(i % 10 * 97000));
    census.Expect(Event::Kind::kUnreachable, sim.NameOf(victim));
    const Duration crashed = sim.now();
    sim.Crash(victim);
    if (const auto time = census.Await(1, 10s)) first.Add(*time);
    if (census.Await(n - 1, 10s)) unreachable.Add(sim.now() - crashed);
    census.Expect(Event::Kind::kDead, sim.NameOf(victim));
    if (census.Await(n - 1, 20s)) dead.Add(sim.now() - crashed);
    sim.Restart(victim);
    sim.RunFor(10s);
  }
  Print(n, "   silent host unreachable, first", first);
  Print(n, "G4 silent host unreachable to all", unreachable);
  Print(n, "G5 silent host dead to all", dead, ModelOf(n).dead);
}

/// The simulator has no sentinel connections. With them, a real cluster notices a death at once.
void Kills(Simulator& sim, Census& census, std::size_t n, int times) {
  Distribution unreachable;
  for (int i = 0; i < times; ++i) {
    const std::size_t victim = (5 + static_cast<std::size_t>(i) * 7) % n;
    sim.RunFor(5s + Duration(i % 10 * 97000));
    census.Expect(Event::Kind::kUnreachable, sim.NameOf(victim));
    sim.Kill(victim);
    if (const auto time = census.Await(n - 1, 10s)) unreachable.Add(*time);
    sim.Restart(victim);
    sim.RunFor(10s);
  }
  Print(n, "G3 killed process, by probes alone", unreachable);
}

void Memory(std::size_t n) {
  const struct mallinfo2 heap = mallinfo2();
  const auto used = static_cast<double>(heap.uordblks + heap.hblkhd);
  const auto members = static_cast<double>(n);
  std::printf("%5zu  memory: %.0f kB a member, %.0f B for each that it knows\n", n,
              used / members / 1e3, used / members / members);
}

void Steady(Simulator& sim) {
  const std::size_t n = sim.size();
  std::uint64_t packets = 0, bytes = 0;
  const auto count = [&](std::int64_t sign) {
    for (std::size_t i = 0; i < n; ++i) {
      packets += static_cast<std::uint64_t>(sign) * sim.View(i).counters().sent;
      bytes += static_cast<std::uint64_t>(sign) * sim.View(i).counters().bytes_sent;
    }
  };
  count(-1);
  sim.RunFor(100s);
  count(1);
  constexpr std::size_t kIpAndUdp = 28;
  const double per_second = static_cast<double>(packets) / static_cast<double>(n) / 100;
  const double size = static_cast<double>(bytes) / static_cast<double>(packets);
  std::printf(
      "%5zu  G10 steady, a member                %.2f packets/s, %.0f B/s sealed, with IP\n", n,
      per_second, per_second * (size + static_cast<double>(gossip::Seal::kOverhead + kIpAndUdp)));
}

void MeasureAll(Simulator& sim, std::size_t n, int times) {
  Census census(sim);
  sim.Observe(census);
  sim.RunFor(5s);
  Memory(n);
  Steady(sim);
  Broadcasts(sim, census, 0, 10 * times);
  Broadcasts(sim, census, 0.05, 10 * times);
  if (n <= 200) Broadcasts(sim, census, 0.3, 10 * times);  // With 1000 it takes an hour.
  Crashes(sim, census, n, times);
  Kills(sim, census, n, times);
  Joins(sim, census, times);
  std::printf("%5zu  wrong deaths: %zu\n\n", n, census.wrong());
}

void Measure(std::size_t n, int times) {
  Simulator sim(n);
  sim.Start(n);
  const Duration started = sim.now();
  sim.RunUntil(60s, [&sim, next = Duration(0)]() mutable {
    if (sim.now() < next) return false;
    next = sim.now() + 10ms;
    return sim.Agreed();
  });
  std::printf("%5zu  G9 all agree after the last start    %.0f ms\n", n,
              static_cast<double>((sim.now() - started).count()) / 1000);
  MeasureAll(sim, n, times);
}

// SF_SIM_HOURS=N and SF_SIM_SEED=N change the duration and the seed.
TEST_CASE("Gossip: at 5 % loss none of 1000 members is declared dead within 24 hours",
          "[.][long]") {
  const std::uint64_t hours = FromEnvironment("SF_SIM_HOURS", 24);
  Simulator sim(FromEnvironment("SF_SIM_SEED", 1));
  Census census(sim);
  sim.Start(1000, 1ms);
  sim.RunFor(10s);
  sim.Observe(census);
  sim.network().SetAll({.loss = 0.05});
  for (std::uint64_t hour = 1; hour <= hours; ++hour) {
    sim.RunFor(std::chrono::hours(1));
    std::printf("hour %2llu: %llu datagrams, %zu wrongly unreachable, %zu wrongly dead\n",
                static_cast<unsigned long long>(hour),
                static_cast<unsigned long long>(sim.datagrams()), census.wrongly_unreachable(),
                census.wrong());
    std::fflush(stdout);
    REQUIRE(census.wrong() == 0);
  }
}

TEST_CASE("Figures in virtual time", "[.][figures]") {
  const auto count = static_cast<int>(FromEnvironment("SF_SIM_TIMES", 100));
  if (const std::uint64_t n = FromEnvironment("SF_SIM_MEMBERS", 0)) return Measure(n, count);
  for (const std::size_t n : {10U, 50U, 100U, 200U}) Measure(n, count);
  Measure(1000, count / 5);
}

TEST_CASE("Figures of 10000 members", "[.][long][figures10000]") {
  constexpr std::size_t kMembers = 10000;
  if (sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE) < 22'000'000'000) {
    WARN("skipped: needs 18 GB of memory, and something beside");
    return;
  }
  const std::uint64_t times = FromEnvironment("SF_SIM_TIMES", 3);
  // This size is the limit of a cluster, which would refuse the joiners.
  Simulator sim(kMembers, {.max_members = kMembers + times});
  sim.StartJoined(kMembers);
  MeasureAll(sim, kMembers, static_cast<int>(times));
}

}  // namespace
}  // namespace sf::sim
