// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/groups/group_plan.h"

#include <algorithm>
#include <string>
#include <tuple>

namespace sf::reconcile {

bool PassesTest(const Group& group, const Instance& member, std::optional<bool> port_open) {
  if (member.state != InstanceState::kCreated || member.power_state != PowerState::kOn)
    return false;
  if (ReadyPort(group.ready)) return port_open.value_or(member.member.ready);
  if (group.ready == "agent") return member.agent.ready();
  return !member.member.needs_agent || member.agent.has_answered();
}

GroupPlan PlanGroup(const Group& group, const std::vector<Instance>& members,
                    const std::set<NodeId>& drained, std::optional<TrustedTime> now) {
  using enum GroupPlan::Reason;
  const std::string mark = MarkOf(group.wanted);
  const auto reason = [&](const Instance& member) -> std::optional<GroupPlan::Reason> {
    if (!IsThere(member)) return std::nullopt;
    if (member.member.made_from != mark) return kOutdated;
    if (drained.contains(member.node)) return kDrained;
    if (member.delete_at > 0 && now && now->HasReached(member.delete_at)) return kExpired;
    return std::nullopt;
  };
  const auto number_of = [&](const Instance& member) {
    return MemberNumber(group, member.spec.name);
  };
  const bool surges = group.surge && std::ranges::any_of(members, [&](const Instance& member) {
                        return number_of(member) <= group.keep && reason(member);
                      });
  const std::int64_t places = group.keep + (surges ? 1 : 0);

  GroupPlan plan;
  std::set<std::int64_t> taken;
  std::vector<const Instance*> to_change, spare;
  std::int64_t serving = 0;
  bool waits = false;
  for (const Instance& member : members) {
    const std::int64_t number = number_of(member);
    if (number > places) {
      spare.push_back(&member);
    } else if (!member.lost_from) {
      taken.insert(number);
      if (Serves(member)) ++serving;
      if (member.state == InstanceState::kError) plan.failed.push_back(member.uuid);
      if (reason(member) && (number <= group.keep || !Serves(member))) to_change.push_back(&member);
      waits = waits || (!reason(member) && !Serves(member));
    }
  }
  for (std::int64_t number = 1; number <= places; ++number) {
    if (!taken.contains(number)) plan.make.push_back(number);
  }
  for (const Instance* const member : spare) {
    const bool stands_in = Serves(*member) && ++serving <= group.keep;
    if (!stands_in && member->state != InstanceState::kDeleteWait)
      plan.surplus.push_back(member->uuid);
  }
  if (waits || !plan.make.empty() || !plan.surplus.empty()) return plan;
  plan.complete = to_change.empty() && spare.empty();
  if (to_change.empty()) return plan;
  const Instance& next = **std::ranges::min_element(to_change, {}, [&](const Instance* member) {
    // A change begins with the lowest number. If it fails there, a smaller `keep` does not delete
    // the failed member, which holds the change back from the others.
    const double deadline = reason(*member) == kExpired ? member->delete_at : 0;
    return std::tuple(Serves(*member), reason(*member), deadline, number_of(*member));
  });
  plan.replace = next.uuid;
  plan.reason = *reason(next);
  return plan;
}

}  // namespace sf::reconcile
