// SPDX-License-Identifier: Apache-2.0
// SF_SIM_RECORD=1 updates the transcripts. Review the difference before you commit it.
#include "tests/sim/scenario.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <vector>

#include "tests/catch.h"
#include "tests/paths.h"

namespace sf::sim {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> Scenarios() {
  std::vector<fs::path> found;
  const auto folder = fs::path(test::SourceFolder()) / "tests/sim/scenarios";
  for (const auto& entry : fs::directory_iterator(folder)) found.push_back(entry.path());
  std::ranges::sort(found);
  return found;
}

TEST_CASE("Scenario: each one reproduces its recorded transcript", "[sim]") {
  for (const fs::path& path : Scenarios()) {
    CAPTURE(path.filename().string());
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    const std::string played = PlayScenario(text.str());
    if (std::getenv("SF_SIM_RECORD") != nullptr) {
      std::ofstream(path) << played;
    } else {
      CHECK(played == text.str());
    }
  }
}

}  // namespace
}  // namespace sf::sim
