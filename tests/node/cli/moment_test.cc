// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/moment.h"

#include <cstdlib>

#include "tests/catch.h"

namespace sf::cli {
namespace {

/// The process has the time zone of Berlin while this object exists.
struct InBerlin {
  // NOLINTBEGIN(concurrency-mt-unsafe): the tests of sf run in one thread.
  InBerlin() {
    ::setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    ::tzset();
  }
  ~InBerlin() {
    ::unsetenv("TZ");
    ::tzset();
  }
  // NOLINTEND(concurrency-mt-unsafe)
  InBerlin(const InBerlin&) = delete;
  InBerlin& operator=(const InBerlin&) = delete;
};

constexpr std::int64_t kMorning = 1'798'267'620;  // This is 2026-12-26 06:47:00 UTC.

std::int64_t SecondsOf(std::string_view text) {
  return ReadMoment(text, kMorning + 3600).value_or(Moment{-1}).seconds;
}

TEST_CASE("ReadMoment: it reads times as people write them, and as sf prints them") {
  const InBerlin zone;
  for (const char* const text :
       {"2026-12-26T06:47:00Z", "2026-12-26T06:47:00.123Z", "2026-12-26 06:47:00 UTC",
        "2026-12-26T07:47+01:00", "2026-12-26 01:17:00 -0530", "2026-12-26 07:47:00 CET",
        "2026-12-26 07:47", "2026-12-26T07:47:00", "20261226 07:47", "7:47", " Today 07:47\n"}) {
    CAPTURE(text);
    CHECK(SecondsOf(text) == kMorning);
  }
  CHECK(SecondsOf("yesterday 07:47") == kMorning - 86400);
  CHECK(SecondsOf("now") == kMorning + 3600);
  CHECK(SecondsOf("20261225") == SecondsOf("yesterday"));
  CHECK(SecondsOf("2026-12-25") == SecondsOf("yesterday"));
  CHECK(SecondsOf("2026-10-25 02:30:00 CET") - SecondsOf("2026-10-25 02:30:00 CEST") == 3600);
  for (const char* const text :
       {"", "2h", "2026-12-26 07:47 PST", "2026-13-01", "2026-11-31", "2027-02-29", "soon"})
    CHECK(SecondsOf(text) == -1);
}

TEST_CASE("ReadMoment: a time that a pipe of sf may have printed is marked") {
  const InBerlin zone;
  const auto may_be_utc = [](const char* text) {
    return ReadMoment(text, kMorning).value_or(Moment()).may_be_utc;
  };
  CHECK(may_be_utc("2026-12-26 06:47:00"));
  CHECK_FALSE(may_be_utc("2026-12-26 06:47:00 UTC"));
  CHECK_FALSE(may_be_utc("2026-12-26 06:47"));
}

}  // namespace
}  // namespace sf::cli
