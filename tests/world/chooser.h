// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "tests/world/world.h"

namespace sf::world {

/// Chooses the steps of one seed. Each seed uses only some kinds of step, because a fault needs few
/// kinds in a certain order, and the others would get in their way.
class Chooser {
 public:
  /// Unless `meets_known_faults`, no seed combines the kinds that lead to those in known/.
  Chooser(std::uint64_t seed, bool meets_known_faults);

  std::string Next(World& world);

 private:
  enum class Kind {
    kCreate,
    kPower,
    kResize,
    kRename,
    kAddDisk,
    kMove,
    kRebuild,
    kSnapshot,
    kUndo,
    kDelete,
    kPurge,
    kPorts,
    kDrain,
    kCrash,
    kPowerLoss,
    kFailedStart,
    kFullDisk,
    kBackup,
    kTime,
    kOneAction,
  };

  std::size_t Below(std::size_t limit) { return static_cast<std::size_t>(random_() % limit); }
  bool OneIn(std::size_t count) { return Below(count) == 0; }
  template <class Range>
  auto Pick(const Range& range) {
    return *std::ranges::next(range.begin(), static_cast<std::ptrdiff_t>(Below(range.size())));
  }

  void AvoidKnownFaults();
  /// Each of these returns an empty text if there is no such step now.
  std::string Interruption(World& world);
  std::string Step(World& world, Kind kind);
  std::string Request(World& world, Kind kind);
  std::string Arguments(Kind kind, const std::string& name, const Instance* row);
  std::string Death(World& world, const char* verb);
  std::string AfterPowerLoss(World& world);
  std::string Backup(World& world);
  std::string Time();
  std::string AnyNode() { return fmt::format("n{}", 1 + Below(3)); }
  std::string RunningNode(World& world);

  std::mt19937_64 random_;
  const bool meets_known_faults_;
  std::vector<Kind> kinds_;  ///< A kind may occur several times, which makes it likelier.
  std::vector<std::string> tenants_, names_;
  std::map<std::string, std::vector<std::string>> snapshots_;  ///< by instance
  std::set<std::string> undone_backups_;  ///< An earlier one has been restored since.
  std::size_t snapshots_taken_ = 0;
  std::size_t restores_ = 0;
  bool has_waited_for_node_ = false;
  bool has_interrupted_ = false;
  bool has_news_ = false;  ///< The nodes have not worked since the last request or fault.
};

}  // namespace sf::world
