// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/unclean_starts.h"

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf {
namespace {

TEST_CASE("UncleanStarts: they count for a day, or until a clean stop") {
  constexpr std::time_t kHour = 3600, kFirst = 1'800'000'000;
  const test::TestDirectory storage;
  const auto start = [&](std::time_t hour) {
    UncleanStarts starts(storage.path());
    REQUIRE(starts.NoteStart(kFirst + hour * kHour));
    CHECK(starts.CountWithinDay(kFirst + (hour + 24) * kHour) == 0);
    return starts.CountWithinDay(kFirst + hour * kHour);
  };
  CHECK(start(0) == 0);
  CHECK(start(1) == 1);
  CHECK(start(2) == 2);
  CHECK(start(24) == 3);
  CHECK(start(26) == 2);
  CHECK(start(-100) == 1);  // The clock was set back.
  REQUIRE(UncleanStarts(storage.path()).NoteCleanStop());
  CHECK(start(-100) == 0);
  test::WriteFile(storage / "unclean_starts", "damaged");
  CHECK(start(-100) == 1);
}

}  // namespace
}  // namespace sf
