// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/world/host.h"
#include "tests/world/promises.h"

namespace sf::world {

/// Three nodes, the tenants ann and bob, and the promises to them. README.md lists the steps.
/// A process can have only one world, because that replaces its clocks and its mounts.
class World {
 public:
  /// The database must be empty.
  explicit World(const std::string& sql_url);

  static World& Current();

  /// Takes the step, and checks the promises. A step that makes no sense now has no effect. Returns
  /// whether it has succeeded.
  bool Take(const std::string& step);
  /// Ends all faults, lets the nodes catch up, and checks the promises for that state.
  void Finish();

  std::deque<Host>& hosts() { return hosts_; }
  /// Accepts a name or an address.
  Host& FindHost(std::string_view name);
  Promises& promises() { return *promises_; }
  const std::set<std::string>& backups() const { return backups_; }
  /// Some code has slept, so the other nodes have had time to work.
  void OnSleep();

 private:
  using Words = std::vector<std::string>;

  bool RunSf(const std::string& login, Words words);
  bool RunSfNode(Host& host, const Words& words);
  bool RestoreDatabase(Host& host, const std::string& backup);
  bool TakeStepOfHost(Host& host, const std::string& step);
  void StartHost(Host& host);
  void WorkUntilQuiet();
  void PassTime(std::chrono::seconds time);
  void ElectNetworkNode();
  void Gossip();

  std::deque<Host> hosts_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<Promises> promises_;
  std::set<std::string> backups_;
  bool is_in_sf_ = false;
};

}  // namespace sf::world
