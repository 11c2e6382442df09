// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/snapshot_series.h"

#include "node/types/series_name.h"
#include "tests/catch.h"

TEST_CASE("a series keeps its newest usable snapshots, and touches no others", "[series]") {
  const auto name = [](std::time_t time) { return sf::NameInSeries("db.1", time); };
  CHECK(name(86401) == "db.1-19700102-000001");
  std::vector<sf::NamedSnapshotView> all;
  for (const std::string& one : std::vector<std::string>{
           "db.1", "db.1-2-19700101-000000", "dbx1-19700101-000000", "db.2-19700101-000000",
           name(0) + "x", name(9), name(1), name(2), name(3), name(4)}) {
    all.emplace_back().name = one;
    all.back().state = sf::SnapshotState::kCreated;
    if (one == name(2)) all.back().error_message = "its file is missing";
  }
  CHECK(sf::cli::ExpiredInSeries(all, "db.1", name(3), 2) == std::vector{name(9)});
  CHECK(sf::cli::ExpiredInSeries(all, "db.1", name(3), 1) ==
        std::vector{name(2), name(1), name(9)});
  CHECK(sf::cli::ExpiredInSeries(all, "db.1", name(5), 1).empty());
  all.at(6).is_scheduled = true;
  CHECK(sf::cli::ExpiredInSeries(all, "db.1", name(3), 1) == std::vector{name(2), name(9)});
}
