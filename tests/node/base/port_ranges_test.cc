// SPDX-License-Identifier: Apache-2.0
#include "node/base/port_ranges.h"

#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("PortRanges: a list is read as people write it, and written in its shortest form") {
  CHECK(PortRanges::Parse("443, 80 20000-29999,").value().Text() == "80,443,20000-29999");
  CHECK(PortRanges::Parse("80-90,85-86,91,93").value().Text() == "80-91,93");
  CHECK(PortRanges::Parse("none").value().empty());
  for (const char* const wrong : {"0", "65536", "90-80", "80-", "-80", "http", "80:90", "1-2-3"}) {
    CAPTURE(wrong);
    CHECK_FALSE(PortRanges::Parse(wrong));
  }
}

TEST_CASE("PortRanges: both ends of a range are in it") {
  const PortRanges ports = PortRanges::Parse("80,100-200").value();
  CHECK(ports.Contains({100, 200}));
  CHECK_FALSE(ports.Contains({80, 100}));
  CHECK_FALSE(ports.Contains({150, 201}));
  CHECK((ports.Contains(80) && ports.Contains(100) && ports.Contains(200)));
  CHECK_FALSE((ports.Contains(81) || ports.Contains(201)));
  CHECK(ports.FirstIn(81, 150) == 100);
  CHECK(ports.FirstIn(150, 300) == 150);
}

}  // namespace
}  // namespace sf
