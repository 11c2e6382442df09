// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_clocks.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <set>
#include <string>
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

Alert DescribeDisagreement(const std::vector<NodeClock>& clocks) {
  std::set<std::string> names;
  ClockOffset::Duration spread = {};
  for (const NodeClock& clock : clocks) {
    names.insert(clock.node.value);
    for (const NodeClock& other : clocks)
      spread = std::max(spread, (clock.offset - other.offset).Proven());
  }
  return MakeAlert(kClockWrong, fmt::format("the clocks of {} differ by {:.0f} s",
                                            fmt::join(names, ", "), spread.count()));
}

Alert DescribeOffset(const NodeClock& clock, const NodeClock& reference) {
  const double seconds = (clock.offset - reference.offset).Proven().count();
  return MakeAlert(kClockWrong,
                   fmt::format("clock is {:.0f} s {} that of {}", std::abs(seconds),
                               seconds > 0 ? "ahead of" : "behind", reference.node),
                   clock.node.value);
}

}  // namespace

Alerts JudgeClocks(const Reports& reports) {
  const std::vector<NodeClock> clocks = RankClocks(reports);
  const auto has_majority = [&](const NodeClock& clock) {
    return 2 * clock.support > std::ssize(clocks);
  };
  if (!clocks.empty() && !has_majority(clocks.front())) return {DescribeDisagreement(clocks)};
  Alerts alerts;
  for (const NodeClock& clock : clocks) {
    if (has_majority(clock)) continue;
    const auto reference = std::ranges::find_if_not(
        clocks, [&](const NodeClock& other) { return clock.AgreesWith(other); });
    alerts.push_back(DescribeOffset(clock, *reference));
  }
  return alerts;
}

}  // namespace sf::health
