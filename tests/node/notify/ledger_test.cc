// SPDX-License-Identifier: Apache-2.0
#include "node/notify/ledger.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/health/conditions.h"
#include "node/notify/sender_state.h"
#include "tests/catch.h"

namespace sf::notify {
namespace {

using Catch::Matchers::Contains;
using health::Alert;
using health::Alerts;
using Texts = std::vector<std::string>;

/// One ledger with one channel, in simulated time.
struct Replay {
  Seconds now = 1'800'000'000;
  Ledger ledger;
  ChannelLog log;

  std::optional<Message> Check(const Alerts& alerts) {
    Observe(ledger, alerts, {}, now += kCheckPeriod);
    Step step = PlanMessage(ledger, log, now);
    log = std::move(step.log);
    return step.message;
  }

  /// Returns the messages of these minutes.
  Texts Pass(Seconds minutes, const Alerts& alerts) {
    Texts texts;
    for (const Seconds end = now + 60 * minutes; now < end;) {
      if (const auto message = Check(alerts))
        texts.push_back(TextOf(*message, {"lab", "n1"}, Markup::kPlain));
    }
    return texts;
  }
};

std::string TheOnly(const Texts& texts) {
  REQUIRE(texts.size() == 1);
  return texts.front();
}

Alert NearlyFull(const std::string& resource) {
  return {"NearlyFull", "", "no " + resource, false, resource};
}

TEST_CASE("Ledger: a node that is down half of the time is reported once, and in each reminder") {
  Replay replay;
  Texts texts;
  for (int outage = 1; outage <= 400; ++outage) {
    std::ranges::move(replay.Pass(4, {MakeAlert(health::kNodeSilent, "silent", "n2")}),
                      std::back_inserter(texts));
    if (outage <= 3) CHECK(texts.size() == (outage == 3 ? 1 : 0));
    std::ranges::move(replay.Pass(4, {}), std::back_inserter(texts));
  }
  REQUIRE(texts.size() == 3);
  CHECK_THAT(texts[0], Contains("New:\n- NodeSilent: n2: silent (3 times within a day)"));
  CHECK_THAT(texts[2], Contains("daily reminder") && Contains("- NodeSilent: n2: "));
}

TEST_CASE("Ledger: late responses, and outages on different days, are not reported") {
  Replay replay;
  for (int day = 0; day < 3; ++day) {
    for (int hour = 0; hour < 24; ++hour) {
      CHECK_FALSE(replay.Check({MakeAlert(health::kNodeDown, "timed out", "n2")}));
      CHECK(replay.Pass(60, {}).empty());
    }
    CHECK(replay.Pass(4, {MakeAlert(health::kNodeSilent, "silent", "n2")}).empty());
  }
}

TEST_CASE("Ledger: worse news is in the next message") {
  Replay replay;
  CHECK(replay.Pass(4, {NearlyFull("cpus")}).empty());
  CHECK_THAT(TheOnly(replay.Pass(2, {NearlyFull("cpus"), NearlyFull("disk")})),
             Contains("New:\n- NearlyFull: no cpus\n- NearlyFull: no disk\n"));
  CHECK_THAT(
      TheOnly(replay.Pass(6, {NearlyFull("cpus"), NearlyFull("disk"), NearlyFull("memory")})),
      Contains("New:\n- NearlyFull: no memory\n"));
}

TEST_CASE("Ledger: a fault whose symptoms begin and end one by one gives two messages") {
  Replay replay;
  const Alert disk = MakeAlert(health::kDiskReserve, "full", "n2");
  const Alert replica = MakeAlert(health::kReplicaDegraded, "waits", "n2");
  CHECK(replay.Pass(2, {disk}).empty());
  CHECK_THAT(TheOnly(replay.Pass(30, {disk, replica})), Contains(": 2 new problems\n"));
  CHECK(replay.Pass(2, {replica}).empty());
  CHECK_THAT(TheOnly(replay.Pass(30, {})), Contains(": 2 resolved problems\n"));
}

TEST_CASE("Ledger: a problem that its cause hides is neither open nor resolved") {
  Replay replay;
  CHECK(replay.Pass(10, {MakeAlert(health::kCannotBuild, "no", "n2")}).size() == 1);
  CHECK_THAT(TheOnly(replay.Pass(60, {MakeAlert(health::kVirtlogdHung, "hung", "n2")})),
             Contains(": 1 new problem\n"));
  CHECK_THAT(TheOnly(replay.Pass(10, {})), Contains(": 2 resolved problems\n"));
}

TEST_CASE("Ledger: slow requests do not end by packet loss, nor a wrong clock by a tie") {
  const auto [before, after] =
      GENERATE(std::pair(Alert{"ApiSlow", "n1", ""}, Alert{"PacketLoss", "n2", ""}),
               std::pair(Alert{"ClockWrong", "n1", ""}, Alert{"ClockWrong", "", ""}));
  Replay replay;
  CHECK(replay.Pass(10, {before}).size() == 1);
  CHECK_THAT(TheOnly(replay.Pass(60, {after})), !Contains("Resolved"));
}

TEST_CASE("Ledger: alerts with the same key keep all causes") {
  Replay replay;
  const Alerts alerts = {MakeAlert(health::kNoProgress, "a"), MakeAlert(health::kNoProgress, "b")};
  CHECK_THAT(TheOnly(replay.Pass(6, alerts)), Contains("- NoProgress: a; b\n"));
}

/// A fault that comes and goes, and what the reader of the messages knows about it.
struct Rhythm {
  Alert alert;
  Seconds on, off, phase;
  Seconds present_for = 0, absent_for = 0;
  int outages = 0;
  bool is_known = false;

  bool Advance(Seconds now, bool has_stopped) {
    const bool is_present = !has_stopped && (now + phase) % (on + off) < on;
    present_for = is_present ? present_for + kCheckPeriod : 0;
    absent_for = is_present ? 0 : absent_for + kCheckPeriod;
    if (present_for == 2 * kCheckPeriod) ++outages;
    return is_present;
  }

  bool IsIn(const Alerts& alerts) const {
    return std::ranges::any_of(alerts, [&](const Alert& one) {
      return one.name == alert.name && one.aspect == alert.aspect;
    });
  }

  void Read(const Message& message) {
    const bool is_present = present_for > 0;
    REQUIRE(IsIn(message.started) == (is_present && !is_known));
    REQUIRE(IsIn(message.still_open) == (is_present && is_known));
    if (IsIn(message.resolved)) REQUIRE((is_known && absent_for >= kMinAbsence));
    if (IsIn(message.may_return)) REQUIRE((is_known && !is_present));
    is_known = is_present || (is_known && !IsIn(message.resolved));
  }

  bool IsOverdue() const {
    return !is_known && (present_for > kMinDuration + kSendPeriod ||
                         (outages >= 3 && present_for > kSendPeriod + 2 * kCheckPeriod));
  }
};

TEST_CASE("Ledger: in any rhythm, each lasting or repeating fault is reported, and truthfully") {
  const unsigned seed = GENERATE(range(0U, 12U));
  CAPTURE(seed);
  std::mt19937 random(seed);
  const auto duration = [&] {
    constexpr std::array<Seconds, 8> kMinutes = {1, 2, 4, 4, 7, 12, 45, 200};
    return 60 * kMinutes.at(random() % kMinutes.size());
  };
  std::vector<Rhythm> rhythms;
  for (const Alert& alert :
       {NearlyFull("cpus"), NearlyFull("disk"), Alert{"DiskReserve", "n3", ""}})
    rhythms.push_back({alert, duration(), duration(), duration()});

  Replay replay;
  std::set<const Rhythm*> ever_known;
  const Seconds stop = replay.now + kDay + 3600;
  for (Seconds last_sent = 0; replay.now < stop + 7200;) {
    Alerts present;
    for (Rhythm& rhythm : rhythms) {
      if (rhythm.Advance(replay.now, replay.now >= stop)) present.push_back(rhythm.alert);
    }
    if (const auto message = replay.Check(present)) {
      REQUIRE(replay.now - std::exchange(last_sent, replay.now) >= kSendPeriod);
      for (Rhythm& rhythm : rhythms) rhythm.Read(*message);
    }
    for (const Rhythm& rhythm : rhythms) {
      if (rhythm.is_known) ever_known.insert(&rhythm);
      if (rhythm.IsOverdue()) FAIL("not reported: " << rhythm.alert.name);
    }
  }
  CHECK(ever_known.size() == rhythms.size());
  CHECK(replay.log.reported.empty());
}

}  // namespace
}  // namespace sf::notify
