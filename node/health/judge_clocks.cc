// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_clocks.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <vector>

#include "node/health/conditions.h"

namespace sf::health {
namespace {

struct NodeClock {
  NodeId node;
  ClockOffset offset;
  std::ptrdiff_t support = 0;  ///< Counts the clocks that agree with it, including itself.

  bool AgreesWith(const NodeClock& other) const { return (offset - other.offset).IsTolerable(); }
};

/// The clock with the most support comes first.
std::vector<NodeClock> RankClocks(const Reports& reports) {
  std::vector<NodeClock> clocks;
  for (const auto& [node, report] : reports) {
    if (report && report->clock) clocks.push_back({node, *report->clock});
  }
  for (NodeClock& clock : clocks) {
    clock.support = std::ranges::count_if(
        clocks, [&](const NodeClock& other) { return clock.AgreesWith(other); });
  }
  std::ranges::stable_sort(clocks, std::greater(), &NodeClock::support);
  return clocks;
}

}  // namespace

Alerts JudgeClocks(const Reports& reports) {
  const std::vector<NodeClock> clocks = RankClocks(reports);
  Alerts alerts;
  for (const NodeClock& clock : clocks) {
    if (2 * clock.support > std::ssize(clocks)) continue;
    const NodeClock& reference = *std::ranges::find_if_not(
        clocks, [&](const NodeClock& other) { return clock.AgreesWith(other); });
    const double seconds = (clock.offset - reference.offset).Proven().count();
    alerts.push_back(MakeAlert(kClockWrong,
                               fmt::format("clock is {:.0f} s {} that of {}", std::abs(seconds),
                                           seconds > 0 ? "ahead of" : "behind", reference.node),
                               clock.node.value));
  }
  return alerts;
}

}  // namespace sf::health
