// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <thread>

#include "net/services_folder.h"

namespace services_bed {

/// The heartbeat of a daemon. It has its own thread, as in a daemon, because sf-services would stop
/// serving whenever a step of a test takes longer than kOrphanLimit on a busy machine.
class Heart {
 public:
  explicit Heart(const std::filesystem::path& folder) : folder_(folder) {}

  /// Beats at once, and goes on beating.
  void Start(std::uint64_t term);
  /// Beats a last time, with a deadline that is `valid_for` ahead.
  void Stop(std::uint64_t term, sf::net::BootTime valid_for);

 private:
  sf::Result<void> Beat(std::uint64_t term, sf::net::BootTime valid_for);

  sf::net::ServicesFolder folder_;
  std::jthread thread_;
};

}  // namespace services_bed
