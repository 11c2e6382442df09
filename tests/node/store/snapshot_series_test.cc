// SPDX-License-Identifier: Apache-2.0
#include "node/model/snapshot.h"
#include "node/model/snapshot_schedule.h"
#include "tests/catch.h"

namespace sf {
namespace {

constexpr double kScheduleHour = 3600;

NamedSnapshot InSeries(const std::string& name, Series series, std::int64_t size = 1,
                       const std::string& base = "") {
  NamedSnapshot snapshot;
  snapshot.name = name;
  snapshot.artifact = ArtifactId(name);
  snapshot.state = "created";
  snapshot.series = series;
  snapshot.parts["vda"].uuid = BlobId(name);
  snapshot.parts["vda"].size = size;
  if (base.empty()) return snapshot;
  snapshot.bases["vda"].uuid = BlobId(base);
  snapshot.bases["vda"].size = 100;
  return snapshot;
}

std::string NamesDisplaced(const std::vector<NamedSnapshot>& all, std::int64_t keep) {
  std::string names;
  for (const NamedSnapshot& one : DisplacedFrom(all, keep)) names += one.name;
  return names;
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

TEST_CASE("BytesFreedBy: a base is freed with the last snapshot that needs it") {
  const std::vector all = {InSeries("a", Series::kCounted, /*size=*/100),
                           InSeries("b", Series::kCounted, /*size=*/5, "a")};
  CHECK(BytesFreedBy({all[0]}, all, {}) == 0);
  CHECK(BytesFreedBy({all[1]}, all, {}) == 5);
  CHECK(BytesFreedBy(all, all, {}) == 105);
  CHECK(BytesFreedBy(all, all, {BlobId("a")}) == 5);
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
    schedule.NoteFailure("full", kScheduleHour);
    CHECK(schedule.NextAt() == kScheduleHour + pause);
  }
  schedule.Advance(kScheduleHour);
  CHECK(schedule.error.empty());
}

}  // namespace
}  // namespace sf
