// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/expiry_guard.h"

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

ClockReadings ReadClocks(ClockReadings::Seconds database) {
  return {database, std::chrono::system_clock::now().time_since_epoch(), net::BootTimeNow()};
}

}  // namespace

std::chrono::seconds PauseFor(const ClockReadings& before, const ClockReadings& now) {
  const auto jump = (now.database - before.database) - (now.uptime - before.uptime);
  const auto difference = std::chrono::abs(now.own - now.database);
  if (std::max(jump, difference) > store::kFarClockError) return kLongPause;
  return difference > store::kMaxClockError ? kShortPause : std::chrono::seconds(0);
}

Result<void> ExpiryGuard::Begin() {
  const store::Silence silence = TRY(store::ReadSilence(database_, self_));
  if (silence.of_cluster > kLongSilence) {
    log::Warn("the cluster was down for long, or the clock has jumped ahead: expiry is paused");
    TRY(store::PauseExpiry(database_, kLongPause));
  }
  const std::lock_guard lock(mutex_);
  last_ = ReadClocks(silence.until);
  // The other nodes know whether this one was really down for so long, and NTP needs a while.
  if (silence.of_node > store::kFarClockError)
    waits_until_ = last_->uptime + kTimeToRecord + kTimeForNtp / TestSpeedup();
  return {};
}

bool ExpiryGuard::Allows(const store::Picture& rows) const {
  const ClockReadings now = ReadClocks(ClockReadings::Seconds(rows.as_of));
  const std::lock_guard lock(mutex_);
  return last_ && PauseFor(*last_, now).count() == 0 && unrecorded_.count() == 0 &&
         now.uptime >= waits_until_ && rows.cluster.expiry_pause.empty();
}

Result<void> ExpiryGuard::Watch(const store::FreshRows& rows) {
  const ClockReadings now = ReadClocks(ClockReadings::Seconds(rows->as_of));
  std::unique_lock lock(mutex_);
  if (!last_) return {};
  unrecorded_ = std::max(unrecorded_, PauseFor(*last_, now));
  last_ = now;
  const std::chrono::seconds pause = unrecorded_;
  lock.unlock();
  if (pause.count() == 0) return {};
  const std::string& recorded = rows->cluster.expiry_pause;
  if (recorded.empty()) log::Warn("a clock is wrong, or has jumped ahead: expiry is paused");
  if (pause.count() > ToNumber<std::int64_t>(recorded).value_or(0))
    TRY(store::PauseExpiry(database_, pause));
  lock.lock();
  unrecorded_ = {};
  waits_until_ = std::max(waits_until_, now.uptime + kTimeToRecord);
  return {};
}

}  // namespace sf::reconcile
