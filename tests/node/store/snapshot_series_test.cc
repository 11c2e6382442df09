// SPDX-License-Identifier: Apache-2.0
#include "node/model/snapshot.h"
#include "node/model/snapshot_schedule.h"
#include "node/store/records.h"
#include "tests/catch.h"

namespace sf {
namespace {

constexpr double kScheduleHour = 3600;
constexpr double kScheduleDay = 24 * kScheduleHour;

NamedSnapshot InSeries(const std::string& name, Series series = Series::kCounted,
                       const std::set<NodeId>& holders = {NodeId("n1"), NodeId("n2")}) {
  NamedSnapshot snapshot;
  snapshot.name = name;
  snapshot.state = "created";
  snapshot.series = series;
  snapshot.parts["vda"].uuid = BlobId(name);
  snapshot.holders[BlobId(name)] = holders;
  return snapshot;
}

std::string NamesDisplaced(const std::vector<NamedSnapshot>& all, std::int64_t keep,
                           const ReplicaGoal& goal = {2, {NodeId("n1"), NodeId("n2")}}) {
  std::string names;
  for (const NamedSnapshot& one : DisplacedFrom(all, keep, goal)) names += one.name;
  return names;
}

TimeOfDay TimeOfDayFrom(std::string_view text) {
  TimeOfDay time;
  REQUIRE(FromText(text, time));
  return time;
}

TEST_CASE("DisplacedFrom: only usable ones of the series take the place of older ones") {
  std::vector all = {InSeries("a", Series::kCounted), InSeries("b", Series::kNone),
                     InSeries("c", Series::kCounted), InSeries("d", Series::kExtra),
                     InSeries("e", Series::kCounted)};
  CHECK(NamesDisplaced(all, /*keep=*/3).empty());
  CHECK(NamesDisplaced(all, /*keep=*/2) == "a");
  CHECK(NamesDisplaced(all, /*keep=*/1) == "dca");
  all.back().parts["vda"].is_missing = true;
  CHECK(NamesDisplaced(all, /*keep=*/1) == "a");
}

TEST_CASE("DisplacedFrom: one more stays while a newer one lacks a replica that it can get") {
  const NodeId n1("n1"), n2("n2");
  std::vector all = {InSeries("a"), InSeries("b", Series::kCounted, {n1})};
  CHECK(NamesDisplaced(all, /*keep=*/1).empty());
  CHECK(NamesDisplaced(all, /*keep=*/1, {.copies = 1, .nodes = {n1, n2}}) == "a");
  CHECK(NamesDisplaced(all, /*keep=*/1, {.copies = 2, .nodes = {n1}}) == "a");
  CHECK(NamesDisplaced(all, /*keep=*/1, {.copies = 2, .nodes = {n2}}).empty());  // n1 is drained.
  all.push_back(InSeries("c", Series::kCounted, {n1}));
  CHECK(NamesDisplaced(all, /*keep=*/1) == "a");
  all.back() = InSeries("c");
  CHECK(NamesDisplaced(all, /*keep=*/1) == "ba");
  CHECK(NamesDisplaced(all, /*keep=*/2).empty());
}

TEST_CASE("NamedSnapshot: it cannot be restored if only nodes that are down have its base") {
  NamedSnapshot snapshot = InSeries("a");
  const auto is_up = [](const NodeId& node) { return node == NodeId("n2"); };
  CHECK(snapshot.WhyNotRestorable(is_up).empty());
  snapshot.holders[BlobId("base")] = {NodeId("n1"), NodeId("n3")};
  CHECK(snapshot.WhyNotRestorable(is_up) == "its file is only on nodes that are down: n1, n3");
}

TEST_CASE("NamedSnapshot: a guest that has crashed during its shutdown has not run since") {
  NamedSnapshot snapshot;
  Instance& then = snapshot.instance;
  then.state = InstanceState::kCreated;
  then.power_state = PowerState::kCrashed;
  then.power_wanted = false;
  CHECK_FALSE(snapshot.HasRunSince(then));
  then.power_wanted = true;  // Its node starts it again.
  CHECK(snapshot.HasRunSince(then));
}

TEST_CASE("SnapshotSchedule: over the quota, one that waits for a replica does not make it grow") {
  SnapshotSchedule schedule{.every_s = 3600, .keep = 7};
  for (const std::int64_t earlier : {3, 4, 4}) {
    schedule.NoteSnapshot(/*taken_at=*/1, earlier, /*may_grow=*/false, /*now=*/1);
    CHECK(schedule.trims_to == 3);
  }
  schedule.NoteSnapshot(/*taken_at=*/1, /*earlier=*/3, /*may_grow=*/true, /*now=*/1);
  CHECK(schedule.trims_to == 7);
}

TEST_CASE("SnapshotSchedule: after the first snapshot, it is due at its time of day") {
  const auto next_hours = [](std::string_view at, double days, double hour) {
    const double now = 100 * kScheduleDay + hour * kScheduleHour;
    SnapshotSchedule schedule{.every_s = static_cast<std::int64_t>(days * kScheduleDay),
                              .at = TimeOfDayFrom(at)};
    schedule.DueAt(/*time=*/0, now);
    CHECK(schedule.NextAt() == now);
    std::vector<double> hours;
    for (int i = 0; i < 2; ++i) {
      schedule.Advance(schedule.NextAt() + 5);
      hours.push_back((schedule.NextAt() - 100 * kScheduleDay) / kScheduleHour);
    }
    return hours;
  };
  CHECK(next_hours("02:30Z", 1, 15) == std::vector{26.5, 50.5});
  CHECK(next_hours("02:30Z", 1, 1) == std::vector{2.5, 26.5});
  CHECK(next_hours("02:30+05:30", 1, 15) == std::vector{21.0, 45.0});
  CHECK(next_hours("23:00-08:00", 1, 15) == std::vector{31.0, 55.0});
  CHECK(next_hours("02:30Z", 7, 15) == std::vector{170.5, 338.5});
}

TEST_CASE("TimeOfDay: it needs an offset, and has one spelling") {
  CHECK(ToString(TimeOfDayFrom("2:30Z")) == "02:30+00:00");
  CHECK(ToString(TimeOfDayFrom("23:59-00:30")) == "23:59-00:30");
  TimeOfDay time;
  for (const char* const text : {"", "Z", "02:30", "24:00Z", "02:60Z", "02:3Z", "-2:30Z", "02:30+1",
                                 "02:30+15:00", "02:30+-1:00", "02:30Z+01:00"}) {
    INFO(text);
    CHECK_FALSE(FromText(text, time));
  }
}

TEST_CASE("SnapshotSchedule: it reads what release 0.7.0 has stored") {
  const auto stored = nlohmann::json::parse(
      R"({"due_at":7200.0,"error":"full","every":3600,"failures":1,"is_requested":false,"keep":3,
          "last_at":3600.0,"name":"nightly","retry_at":7260.0})");
  const auto schedule = Decoded<SnapshotSchedule>(stored, "a schedule").value();
  CHECK(schedule.keep == 3);
  CHECK(schedule.NextAt() == 7260);
  CHECK_FALSE(schedule.at);
  CHECK_FALSE(schedule.IsFailing());
}

TEST_CASE("SnapshotSchedule: it catches up once, and keeps its time of day") {
  SnapshotSchedule schedule{.every_s = 3600, .due_at = 10 * kScheduleHour};
  CHECK_FALSE(schedule.IsLate(10.9 * kScheduleHour));
  CHECK(schedule.IsLate(11.1 * kScheduleHour));
  schedule.Advance(15.5 * kScheduleHour);
  CHECK(schedule.NextAt() == 16 * kScheduleHour);
}

TEST_CASE("SnapshotSchedule: the pauses between retries double up to the period") {
  SnapshotSchedule schedule{.every_s = 3600};
  for (const double pause : {60, 120, 240, 480, 960, 1920, 3600, 3600}) {
    schedule.NoteFailure("full", /*is_series_empty=*/false, kScheduleHour);
    CHECK(schedule.IsFailing() == (pause > 60));
    CHECK(schedule.NextAt() == kScheduleHour + pause);
  }
  schedule.Advance(kScheduleHour);
  CHECK(schedule.error.empty());
}

}  // namespace
}  // namespace sf
