// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/expiry_guard.h"

#include <sys/timex.h>

#include <algorithm>

#include "net/services_folder.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/base/test_point.h"
#include "node/store/expiry_pause.h"

namespace sf::reconcile {
namespace {

constexpr std::chrono::days kLongPause{1};
/// A node renews it for as long as its clock differs.
constexpr std::chrono::minutes kShortPause{3};
/// A cluster that is switched off each night must still expire its objects.
constexpr std::chrono::days kLongSilence{1};
/// Each node checks the clocks three times within this time.
constexpr std::chrono::seconds kTimeToRecord{30};
constexpr std::chrono::seconds kTimeForNtp{270};
constexpr std::chrono::minutes kConfirmationPeriod{10};

ClockReadings ReadClocks(ClockReadings::Seconds database) {
  return {database, std::chrono::system_clock::now().time_since_epoch(), net::BootTimeNow()};
}

/// The other nodes know whether this one was really down for so long, and NTP needs a while.
bool IsAfterOutage(const store::Silence& silence) {
  return std::max(silence.of_node, silence.of_cluster) > store::kFarClockError;
}

}  // namespace

std::chrono::seconds PauseFor(const ClockReadings& before, const ClockReadings& now) {
  const auto jump = (now.database - before.database) - (now.uptime - before.uptime);
  const auto difference = std::chrono::abs(now.own - now.database);
  if (std::max(jump, difference) > store::kFarClockError) return kLongPause;
  return difference > store::kMaxClockError ? kShortPause : std::chrono::seconds(0);
}

bool IsClockSynchronized() {
  timex unchanged = {};
  const int state = ::adjtimex(&unchanged);
  return state >= 0 && state != TIME_ERROR;
}

Result<std::optional<TrustedTime>> ExpiryGuard::CheckOnce(store::Database& database,
                                                          const NodeId& self) {
  const store::Silence silence = TRY(store::ReadSilence(database, self));
  const ClockReadings now = ReadClocks(silence.until);
  if (IsAfterOutage(silence) || PauseFor(now, now).count() > 0 ||
      TRY(store::ReadExpiryPause(database)).count() > 0)
    return std::nullopt;
  return TrustedTime(now.database.count());
}

Result<void> ExpiryGuard::Begin() {
  const store::Silence silence = TRY(store::ReadSilence(database_, self_));
  if (silence.of_cluster > kLongSilence) {
    log::Warn("the cluster was down for long, or the clock has jumped ahead: expiry is paused");
    // If the clock was behind before the outage, the deadlines from that time are too early.
    if (TRY(store::WasClockConfirmed(database_, 2 * kConfirmationPeriod)))
      pause_before_outage_ = TRY(store::ReadExpiryPause(database_));
    TRY(store::PauseExpiry(database_, kLongPause));
  }
  const std::lock_guard lock(mutex_);
  last_ = ReadClocks(silence.until);
  if (IsAfterOutage(silence))
    waits_until_ = last_->uptime + kTimeToRecord + kTimeForNtp / TestSpeedup();
  return {};
}

std::optional<TrustedTime> ExpiryGuard::TimeOf(const store::Picture& rows) const {
  const ClockReadings now = ReadClocks(ClockReadings::Seconds(rows.as_of));
  const std::lock_guard lock(mutex_);
  const bool is_trusted = last_ && PauseFor(*last_, now).count() == 0 && unrecorded_.count() == 0 &&
                          now.uptime >= waits_until_ && rows.cluster.expiry_pause.empty();
  return is_trusted ? std::optional(TrustedTime(rows.as_of)) : std::nullopt;
}

Result<void> ExpiryGuard::Watch(const store::Picture& rows) {
  const ClockReadings now = ReadClocks(ClockReadings::Seconds(rows.as_of));
  std::unique_lock lock(mutex_);
  if (!last_) return {};
  unrecorded_ = std::max(unrecorded_, PauseFor(*last_, now));
  last_ = now;
  const std::chrono::seconds pause = unrecorded_;
  lock.unlock();
  if (pause.count() == 0) return Confirm(now.uptime);
  if (pause == kLongPause) pause_before_outage_.reset();
  const std::string& recorded = rows.cluster.expiry_pause;
  if (recorded.empty()) log::Warn("a clock is wrong, or has jumped ahead: expiry is paused");
  if (pause.count() > ToNumber<std::int64_t>(recorded).value_or(0))
    TRY(store::PauseExpiry(database_, pause));
  lock.lock();
  unrecorded_ = {};
  waits_until_ = std::max(waits_until_, now.uptime + kTimeToRecord);
  return {};
}

Result<void> ExpiryGuard::Confirm(ClockReadings::Seconds uptime) {
  if (uptime < next_confirmation_ || !is_synchronized_()) return {};
  if (pause_before_outage_) {
    // The short pause gives a node with a wrong clock the time to renew its own.
    TRY(store::LimitExpiryPause(
        database_, std::max<std::chrono::seconds>(*pause_before_outage_, kShortPause)));
    pause_before_outage_.reset();
    log::Info("a time server has confirmed the clock after the outage");
  }
  TRY(store::NoteClockConfirmed(database_));
  next_confirmation_ = uptime + kConfirmationPeriod;
  return {};
}

}  // namespace sf::reconcile
