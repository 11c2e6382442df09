// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "tests/world/promises.h"

// Each run has a process, a database and directories of its own. These need root.
namespace sf::world {

using Sequence = std::vector<std::string>;

struct Run {
  Sequence steps;
  std::vector<bool> succeeded;  ///< for each step that has ended
  std::string trace;            ///< the result of each step, and the state after it
  std::optional<Breach> breach;
};

Run RunSeed(std::uint64_t seed, bool meets_known_faults);
Run RunSequence(const Sequence& steps);

/// Removes steps for as long as the same promise breaks. No single step of the result can go.
Run Shorten(Run failed);

/// Leaves out comments and empty lines.
Sequence ReadSequence(const std::filesystem::path& file);

/// The last run has written the output of sf and the logs of the nodes to this file.
std::filesystem::path LogOfLastRun();

}  // namespace sf::world
