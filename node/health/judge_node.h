// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>

#include "node/health/condition.h"
#include "node/health/values.h"

namespace sf::health {

struct Sample {
  std::chrono::steady_clock::time_point time;
  Values values;
};

using History = std::deque<Sample>;  ///< The newest sample comes first.

/// Returns the problems and notices of a node: one finding for each condition that holds, unless
/// another one explains it. `date` is the time of `now` by the calendar.
Findings JudgeNode(const Sample& now, const History& history,
                   std::chrono::system_clock::time_point date);

}  // namespace sf::health
