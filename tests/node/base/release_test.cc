// SPDX-License-Identifier: Apache-2.0
#include "node/base/release.h"

#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("IsOlderRelease: compares numbers, and ignores commits") {
  CHECK(IsOlderRelease("0.6.0+gffffff", "0.7.0+g000000"));
  CHECK(IsOlderRelease("0.9.9", "0.10.0"));
  CHECK(IsOlderRelease("0.7.0", "0.7.1"));
  CHECK(IsOlderRelease("", "0.1.0"));
  CHECK_FALSE(IsOlderRelease("0.7.0+g000000", "0.7.0+gffffff"));
  CHECK_FALSE(IsOlderRelease("1.0.0", "0.7.0"));
  CHECK(IsOlderRelease(kPreviousVersion, ThisRelease()));
}

}  // namespace
}  // namespace sf
