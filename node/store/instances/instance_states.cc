// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/instance_states.h"

#include <fmt/ranges.h>

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "node/model/instance.h"
#include "node/store/instances/restart_store.h"
#include "node/types/instance.h"

namespace sf::store {
namespace {

struct TransitionRule {
  std::vector<InstanceState> from;
  /// If it is unset, the instance returns to the state that it had before its node was lost.
  std::optional<InstanceState> to;
  /// This SQL may have a `?` for the argument. It sees the old state.
  std::string_view also_sets = {};
  std::string_view only_if = "TRUE";
};

const TransitionRule& RuleOf(Transition transition) {
  using enum InstanceState;
  // A member with a number above `keep` has no successor, so it leaves its group.
  static const std::string at_end = fmt::format(
      "error_message = IF(error_message LIKE '{}%', '', error_message),"
      " power_state = 'off', waits_for_node = '', group_uuid = IF(group_uuid <> ''"
      " AND CAST(SUBSTRING_INDEX(name, '-', -1) AS SIGNED) <= (SELECT g.keep FROM"
      " instance_groups g WHERE g.uuid = group_uuid), group_uuid, '')",
      kNoProgressOnNode);
  static const std::map<Transition, TransitionRule> rules = {
      {Transition::kClaim, {{kInitial, kCreating}, kCreating}},
      {Transition::kBuilt,
       {{kCreating},
        kCreated,
        "power_state = IF(power_wanted, 'on', 'off'), error_message = '', boot_state = 'unknown'"}},
      {Transition::kFail, {{kInitial, kCreating, kCreated}, kError, "error_message = ?"}},
      {Transition::kGuestPoweredOff,
       {{kCreated},
        kError,
        "error_message = 'its guest has powered off', power_state = 'off'",
        "group_uuid <> '' AND power_wanted AND NOT shutdown_requested"}},
      {Transition::kRevive,
       {{kError}, kCreated, "power_state = 'off', error_message = ''", "lost_from = ''"}},
      {Transition::kLose,
       {{kInitial, kCreating, kCreated}, kError, "lost_from = state, error_message = ?"}},
      {Transition::kTakeBack,
       {{kError}, std::nullopt, "lost_from = '', error_message = ''", "lost_from <> ''"}},
      {Transition::kLoseDisks,
       {{kInitial, kCreating, kCreated, kError},
        kError,
        "error_message = ?, node = '', power_state = 'initial', lost_from = '', disks_from = '',"
        " waits_for_node = '', devices = NULL, agent_state = DEFAULT"}},
      // The member of a group with published ports stays for 5 s, because clients still use it.
      {Transition::kBeginDeletion,
       {{kInitial, kCreating, kCreated, kError},
        kDeleteWait,
        "lost_from = '', lease = 0, undo_until = 0, request_id = ?, delete_at = IF(EXISTS (SELECT 1"
        " FROM instance_groups g WHERE g.uuid = group_uuid AND g.published <> '')"
        " AND power_state = 'on', UNIX_TIMESTAMP(NOW(6)) + 5, 0)"}},
      {Transition::kEnd, {{kDeleteWait}, kDeleted, at_end}}};
  return rules.at(transition);
}

}  // namespace

Result<bool> ChangeState(Session& session, const InstanceId& id, Transition transition,
                         const std::string& argument) {
  const TransitionRule& rule = RuleOf(transition);
  // MySQL assigns from left to right, and later assignments see the new values.
  std::vector<std::string> assignments = {"version = version + 1",
                                          "updated_at = UNIX_TIMESTAMP(NOW(6))"};
  if (!rule.to) assignments.emplace_back("state = lost_from");
  if (!rule.also_sets.empty()) assignments.emplace_back(rule.also_sets);
  if (rule.to) assignments.push_back(fmt::format("state = '{}'", ToString(*rule.to)));

  std::vector<std::string_view> from;
  from.reserve(rule.from.size());
  for (const InstanceState state : rule.from) from.push_back(ToString(state));
  std::vector<Parameter> values;
  if (rule.also_sets.contains('?')) values.emplace_back(argument);
  values.emplace_back(id.value);
  const bool has_changed =
      TRY(session.ExecuteBound(
          fmt::format("UPDATE instances SET {} WHERE uuid = ? AND state IN ('{}') AND {}",
                      fmt::join(assignments, ", "), fmt::join(from, "', '"), rule.only_if),
          values)) > 0;
  if (has_changed && rule.to == InstanceState::kError) TRY(AbandonRestart(session, id, argument));
  if (has_changed && rule.to == InstanceState::kDeleteWait)
    TRY(AbandonRestart(session, id, "the instance was deleted or replaced"));
  return has_changed;
}

}  // namespace sf::store
