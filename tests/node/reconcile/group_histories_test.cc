// SPDX-License-Identifier: Apache-2.0
// Follows the planner through all short histories of small groups.
#include <algorithm>

#include "node/reconcile/groups/group_plan.h"
#include "tests/catch.h"
#include "tests/trusted_time.h"

namespace sf::reconcile::histories {
namespace {

/// Describes a group, with a letter for each place:
///
///     -  empty        x  being deleted   f  failed   l  lost with its node
///     s  starting     S  serving     o  outdated     O  outdated, and serving
///     D, E  serving, but drained or expired
struct State {
  std::string places;
  int keep = 0;
  bool surge = false;
  bool works = true;  ///< It is true if members of the present request come to serve.
  auto operator<=>(const State&) const = default;

  int Serving() const {
    return static_cast<int>(
        std::ranges::count_if(places, [](char c) { return c >= 'A' && c <= 'Z'; }));
  }
};

GroupPlan PlanOf(const State& state) {
  using enum InstanceState;
  Group group;
  group.name = "web";
  group.keep = state.keep;
  group.surge = state.surge;
  static const std::string mark = MarkOf(group.wanted);
  std::vector<Instance> members;
  members.reserve(state.places.size());
  for (int number = 0; const char place : state.places) {
    ++number;
    if (place == '-') continue;
    Instance& member = members.emplace_back();
    member.uuid = InstanceId(std::to_string(number - 1));
    member.spec.name = MemberName(group, number);
    member.node = NodeId(place == 'D' ? "drained" : "other");
    member.state = place == 'x' ? kDeleteWait : kCreated;
    if (place == 'f' || place == 'l') member.state = kError;
    if (place == 'l') member.lost_from = kCreated;
    member.power_state = PowerState::kOn;
    member.delete_at = place == 'E' ? 1 : 0;
    member.member = {group.uuid, place == 'o' || place == 'O' ? "old" : mark, place <= 'Z'};
  }
  return PlanGroup(group, members, {NodeId("drained")}, test::TrustedTimes::At(2));
}

/// Returns the state after the keeper has followed the plan.
State Kept(State state) {
  const GroupPlan plan = PlanOf(state);
  auto ending = plan.surplus;
  ending.insert(ending.end(), plan.failed.begin(), plan.failed.end());
  if (plan.replace) ending.push_back(*plan.replace);
  for (const InstanceId& id : ending) state.places.at(std::stoul(id.value)) = 'x';
  for (const auto number : plan.make) state.places.at(static_cast<std::size_t>(number - 1)) = 's';
  return state;
}

/// Returns the states that can follow without a call of the owner.
const std::set<State>& Next(const State& state) {
  static std::map<State, std::set<State>> known;
  const auto [found, is_new] = known.try_emplace(state);
  auto& next = found->second;
  if (!is_new) return next;
  next = {Kept(state)};
  for (std::size_t i = 0; i < state.places.size(); ++i) {
    State then = state;
    if (state.places[i] == 'x') then.places[i] = '-';
    if (state.places[i] == 's') then.places[i] = state.works ? 'S' : 'f';
    next.insert(then);
  }
  next.erase(state);
  return next;
}

/// Returns the first promise that a history from `start` breaks, or an empty text.
std::string BrokenFrom(const State& start) {
  const bool whole = start.Serving() >= start.keep;
  const int least = std::min(start.Serving(), start.keep) - (whole && !start.surge ? 1 : 0);
  std::set<State> seen = {start};
  for (std::vector<State> open = {start}; !open.empty();) {
    const State state = open.back();
    open.pop_back();
    const auto keep = static_cast<std::size_t>(state.keep);
    if (state.Serving() < least) return "too few members serve in " + state.places;
    const std::string goal = std::string(keep, 'S').append(state.places.size() - keep, '-');
    if (state.works && Next(state).empty() && state.places != goal)
      return "it is stuck in " + state.places;
    for (const State& then : Next(state)) {
      for (std::size_t i = 0; i < keep; ++i) {
        if (state.places[i] == 'S' && then.places[i] != 'S')
          return "a good member ends in " + state.places;
      }
      if (state.works && then == start) return "it goes in circles through " + state.places;
      if (seen.insert(then).second) open.push_back(then);
    }
  }
  return "";
}

// Each call of the owner and each failure leads to one of these states, so they cover any sequence.
TEST_CASE("PlanGroup: from each state of three places, each history keeps the promises") {
  constexpr std::string_view kLetters = "-xflsSoODE";
  for (std::size_t n = 0; n < 1000; ++n) {
    const std::string places = {kLetters[n / 100], kLetters[n / 10 % 10], kLetters[n % 10], '-'};
    for (int variant = 0; variant < 16; ++variant) {
      const State start{places, variant / 4, variant / 2 % 2 == 1, variant % 2 == 1};
      const std::string broken = BrokenFrom(start);
      CAPTURE(start.places, start.keep, start.surge, start.works, broken);
      REQUIRE(broken.empty());
    }
  }
}

}  // namespace
}  // namespace sf::reconcile::histories
