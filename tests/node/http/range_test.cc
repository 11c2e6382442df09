// SPDX-License-Identifier: Apache-2.0
#include "node/http/range.h"

#include <fmt/format.h>

#include <random>

#include "tests/catch.h"

namespace sf::http {
namespace {

/// Returns "OFFSET+BYTES", or "whole".
std::string PartOf(const std::string& range, std::uint64_t size, const std::string& if_range = "") {
  Request request;
  request.headers = {{"Range", range}, {"If-Range", if_range}};
  const auto part = RangeOf(request, size, "\"tag\"");
  return part ? fmt::format("{}+{}", part->offset, part->bytes) : "whole";
}

TEST_CASE("Range: each form selects its bytes, and ends with the body", "[http]") {
  CHECK(PartOf("bytes=0-0", 10) == "0+1");
  CHECK(PartOf("Bytes=2-5", 10) == "2+4");
  CHECK(PartOf("bytes=7-", 10) == "7+3");
  CHECK(PartOf("bytes=7-18446744073709551615", 10) == "7+3");
  CHECK(PartOf("bytes=-4", 10) == "6+4");
  CHECK(PartOf("bytes=-40", 10) == "0+10");
}

TEST_CASE("Range: a range outside of the body has no bytes", "[http]") {
  CHECK(PartOf("bytes=10-", 10) == "10+0");
  CHECK(PartOf("bytes=20-30", 10) == "10+0");
  CHECK(PartOf("bytes=-0", 10) == "10+0");
  CHECK(PartOf("bytes=0-", 0) == "0+0");
}

TEST_CASE("Range: anything but one valid range of this version gets the whole body", "[http]") {
  for (const char* range :
       {"", "bytes", "bytes=", "bytes=-", "bytes=5", "bytes=5-2", "bytes=0-1,3-4", "bytes=--1",
        "bytes=+1-2", "bytes= 1-2", "bytes=a-b", "items=0-1", "bytes=99999999999999999999-"}) {
    CAPTURE(range);
    CHECK(PartOf(range, 10) == "whole");
  }
  CHECK(PartOf("bytes=1-2", 10, "\"other\"") == "whole");
  CHECK(PartOf("bytes=1-2", 10, "\"tag\"") == "1+2");
}

TEST_CASE("Range: no header selects bytes outside of the body", "[http]") {
  constexpr std::string_view kLetters = "0123456789--, ";
  std::mt19937 random(1);
  int parts = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string range = "bytes=";
    for (auto left = random() % 7; left > 0; --left) range += kLetters[random() % kLetters.size()];
    const std::uint64_t size = random() % 200;
    Request request;
    request.headers = {{"Range", range}};
    const auto part = RangeOf(request, size, "");
    if (!part) continue;
    ++parts;
    CAPTURE(range, size);
    REQUIRE(part->offset <= size);
    REQUIRE(part->bytes <= size - part->offset);
  }
  CHECK(parts > 100);
}

}  // namespace
}  // namespace sf::http
