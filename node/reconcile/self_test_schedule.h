// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace sf::reconcile {

/// Decides when a node runs its self-test, and whether it has failed.
///
/// A suspicion leads to a test at once, and a failure then counts. A routine test must not harm a
/// healthy node: it waits while the node is slow, and counts only if it fails twice in a row.
class SelfTestSchedule {
 public:
  static constexpr int kMinPauseSeconds = 60;
  /// A routine test is due when no domain has started for so long.
  static constexpr int kRoutineSeconds = 3600;

  void Advance(int seconds);
  void NoteSuspicion() { is_suspected_ = true; }
  void NoteStartedDomain();

  /// If this returns true, run the test, and call NoteResult().
  bool BeginIfDue(bool is_slow);
  void NoteResult(bool has_passed, bool is_slow);

  bool has_failed() const { return has_failed_; }

 private:
  enum class Running { kNothing, kRoutine, kSuspected };

  int until_allowed_ = 0;
  int until_routine_ = kRoutineSeconds;
  Running running_ = Running::kNothing;
  bool is_suspected_ = false;
  int routine_failures_ = 0;
  bool has_failed_ = false;
};

}  // namespace sf::reconcile
