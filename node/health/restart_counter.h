// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <string>

#include "node/health/condition.h"

namespace sf::health {

/// Counts the restarts of database servers from their uptimes. A server that is back within seconds
/// is hardly ever down at the moment of a check.
class RestartCounter {
 public:
  using Time = std::chrono::steady_clock::time_point;

  void Note(const std::string& host, std::chrono::seconds uptime, Time now);
  Findings Judge(Time now) const;

 private:
  struct Server {
    Time seen_at;
    Time started_at;
    std::deque<Time> restarts = {};  ///< within a day before `seen_at`
  };

  std::map<std::string, Server> servers_;
};

}  // namespace sf::health
