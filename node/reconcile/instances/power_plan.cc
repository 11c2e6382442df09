// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/power_plan.h"

namespace sf::reconcile {
namespace {

bool DomainRuns(const PowerFacts& facts) { return facts.domain && facts.domain->running(); }

PowerAction NextForRow(const Instance& row, const PowerFacts& facts) {
  using enum PowerAction;
  if (row.state != InstanceState::kCreated) return kNone;
  const bool off_on_purpose = facts.domain && facts.domain->off_on_purpose;
  const bool needs_start = row.power_wanted && !DomainRuns(facts) && !off_on_purpose;
  // A stale row only starts a guest. A group's member waits, because another one may have its
  // addresses by now.
  if (facts.row_is_stale) return needs_start && row.member.group.empty() ? kStart : kNone;
  if (needs_start) return kStart;
  if (!facts.domain) return kNone;
  if (DomainRuns(facts) && !row.power_wanted) return kPowerOff;
  if (facts.domain->is_stalled && !row.pause_wanted) return kResume;
  const bool differs =
      facts.domain->power != row.power_state || (off_on_purpose && row.power_wanted);
  return differs ? kRecord : kNone;
}

PowerAction NextForRequest(const Instance& row, const PendingRequest& pending,
                           const PowerFacts& facts) {
  using enum PowerAction;
  if (!DomainRuns(facts)) {
    // A guest that has died during its shutdown must not be started again.
    const bool has_died = pending.request == PowerRequest::kShutDown && facts.domain &&
                          !facts.domain->off_on_purpose && !facts.row_is_stale;
    return pending.is_timed() || has_died ? kFinishStop : kForget;
  }
  // A press may hang with its QEMU, so it must not delay a power-off.
  const PowerAction for_row = NextForRow(row, facts);
  if (for_row == kPowerOff || facts.now < pending.next_press) return for_row;
  const bool is_late = facts.now >= pending.deadline;
  if (pending.is_timed()) return is_late ? kFinishStop : kPressButton;
  if (pending.request == PowerRequest::kReboot && !facts.awaits_reboot) return kForget;
  if (facts.domain && facts.domain->power == PowerState::kPaused) return kWait;
  if (!is_late) return kPressButton;
  // A guest that has announced its shutdown is only slow.
  return row.agent.state == kAgentStopped ? kForget : kGiveUp;
}

}  // namespace

bool IsCurrentTimedStop(const std::optional<PendingRequest>& pending, const Instance& row) {
  return pending && pending->is_timed() && pending->stop_at == StopTimeOf(row);
}

PowerAction NextPowerAction(const Instance& row, const PowerFacts& facts) {
  // While the database is down, the owner cannot extend the stop time.
  const bool must_stop = row.state == InstanceState::kCreated && !facts.row_is_stale &&
                         IsOverdue(row, facts.database_time);
  if (must_stop && !IsCurrentTimedStop(facts.pending, row)) return PowerAction::kBeginTimedStop;
  if (!facts.pending) return NextForRow(row, facts);
  if (facts.pending->is_timed() && !must_stop) return PowerAction::kForget;
  return NextForRequest(row, *facts.pending, facts);
}

}  // namespace sf::reconcile
