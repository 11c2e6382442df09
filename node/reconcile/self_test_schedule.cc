// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/self_test_schedule.h"

#include <algorithm>

namespace sf::reconcile {

void SelfTestSchedule::Advance(int seconds) {
  until_allowed_ = std::max(until_allowed_ - seconds, 0);
  until_routine_ = std::max(until_routine_ - seconds, 0);
}

void SelfTestSchedule::NoteStartedDomain() {
  until_routine_ = kRoutineSeconds;
  routine_failures_ = 0;
}

bool SelfTestSchedule::BeginIfDue(bool is_slow) {
  if (running_ != Running::kNothing || until_allowed_ > 0) return false;
  if (is_suspected_ || has_failed_) {
    running_ = Running::kSuspected;
  } else if (until_routine_ == 0 && !is_slow) {
    running_ = Running::kRoutine;
  } else {
    return false;
  }
  is_suspected_ = false;
  until_allowed_ = kMinPauseSeconds;
  return true;
}

void SelfTestSchedule::NoteResult(bool has_passed, bool is_slow) {
  if (has_passed) {
    NoteStartedDomain();
  } else if (running_ == Running::kRoutine) {
    routine_failures_ = is_slow ? 0 : routine_failures_ + 1;
  }
  has_failed_ = !has_passed && (running_ == Running::kSuspected || routine_failures_ >= 2);
  running_ = Running::kNothing;
}

}  // namespace sf::reconcile
