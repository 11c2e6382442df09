// SPDX-License-Identifier: Apache-2.0
#include "net/port_map.h"

#include <algorithm>
#include <map>
#include <random>

#include "tests/catch.h"

namespace sf::net {
namespace {

TEST_CASE("PortMap: it agrees with a map of single ports, and its ranges never overlap") {
  constexpr int kPorts = 40;
  std::mt19937 random(1);
  std::uniform_int_distribution any_port(1, kPorts);
  for (int round = 0; round < 200; ++round) {
    PortMap<int> ranges;
    std::map<int, int> singles;
    for (int value = 0; value < 6; ++value) {
      const auto [first, last] = std::minmax({any_port(random), any_port(random)});
      ranges.Add({first, last}, value);
      for (int port = first; port <= last; ++port) singles.emplace(port, value);
      const int erased = any_port(random);
      ranges.Erase(erased);
      singles.erase(erased);
    }
    std::map<int, int> listed;
    std::map<int, int> found;
    std::size_t count = 0;
    for (const auto& [range, value] : ranges) {
      for (int port = range.first; port <= range.last; ++port, ++count) listed[port] = value;
    }
    for (int port = 0; port <= kPorts + 1; ++port) {
      if (const auto value = ranges.Find(port)) found[port] = *value;
    }
    REQUIRE(listed == singles);
    REQUIRE(found == singles);
    REQUIRE(count == singles.size());
  }
}

}  // namespace
}  // namespace sf::net
