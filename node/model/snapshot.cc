// SPDX-License-Identifier: Apache-2.0
#include "node/model/snapshot.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

namespace sf {
namespace {

bool Counts(const NamedSnapshot& snapshot) {
  return snapshot.series == Series::kCounted && snapshot.IsUsable();
}

/// libvirt may report a guest as crashed that has ended during its shutdown. It stays off.
bool MayWrite(const Instance& instance) {
  return MayRun(instance) &&
         (instance.power_wanted || instance.power_state != PowerState::kCrashed);
}

}  // namespace

bool ReplicaGoal::IsMetBy(const std::set<NodeId>& holders) const {
  return holders.size() >= copies || std::ranges::includes(holders, nodes);
}

bool NamedSnapshot::IsUsable() const {
  return state == "created" &&
         std::ranges::none_of(parts, [](const auto& part) { return part.second.is_missing; });
}

bool NamedSnapshot::IsReplicated(const ReplicaGoal& goal) const {
  return IsUsable() &&
         std::ranges::all_of(holders, [&](const auto& file) { return goal.IsMetBy(file.second); });
}

std::string NamedSnapshot::WhyNotRestorable(const std::function<bool(const NodeId&)>& is_up) const {
  if (state != "created") return error_message;
  if (!IsUsable()) return kMissingFile;
  for (const auto& [blob, nodes] : holders) {
    if (std::ranges::none_of(nodes, is_up))
      return fmt::format("its file is only on nodes that are down: {}", fmt::join(nodes, ", "));
  }
  return "";
}

bool NamedSnapshot::HasRunSince(const Instance& now) const {
  return MayWrite(instance) || MayWrite(now) || now.uuid != instance.uuid ||
         now.power_ons != instance.power_ons;
}

std::int64_t SizeOfSeries(const std::vector<NamedSnapshot>& all) {
  return std::ranges::count_if(all, Counts);
}

std::vector<NamedSnapshot> DisplacedFrom(const std::vector<NamedSnapshot>& all, std::int64_t keep,
                                         const ReplicaGoal& goal) {
  std::vector<NamedSnapshot> displaced;
  std::int64_t newer = 0;
  std::int64_t replicated = 0;
  for (const NamedSnapshot& one : all | std::views::reverse) {
    if (!one.is_in_series()) continue;
    if (replicated == keep || newer > keep) {
      displaced.push_back(one);
    } else if (Counts(one)) {
      ++newer;
      if (one.IsReplicated(goal)) ++replicated;
    }
  }
  return displaced;
}

}  // namespace sf
