// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/login_log.h"

#include <algorithm>

#include "node/base/periodic_job.h"
#include "node/model/person.h"
#include "node/types/action.h"

namespace sf::api {
namespace {

/// Limits the memory during an outage of the database.
constexpr std::size_t kMaxLogins = 20'000;

}  // namespace

void LoginLog::NoteSuccess(const Actor& actor, bool is_session, Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  if (unsaved_.size() >= kMaxLogins) return;
  if (!is_session) {
    if (last_noted_.size() >= kMaxLogins) last_noted_.clear();
    const auto [last, is_new] = last_noted_.try_emplace(
        fmt::format("{} {} {}", actor.name_space, actor.key, actor.address), now);
    if (!is_new && now < last->second + kRepeatPeriod) return;
    last->second = now;
  }
  unsaved_.push_back(actor);
}

void LoginLog::NoteFailure(const NamespaceId& name_space, const std::string& address) {
  const std::lock_guard lock(mutex_);
  Failures& failures = failures_[name_space];
  ++failures.count;
  failures.last_address = address;
}

bool LoginLog::HasDue(Clock::time_point now) const {
  const std::lock_guard lock(mutex_);
  return !unsaved_.empty() ||
         std::ranges::any_of(failures_, [now](const auto& one) { return one.second.IsDue(now); });
}

Result<void> LoginLog::Save(store::EventStore& events, Clock::time_point now) {
  TRY(SaveSuccesses(events));
  return SaveFailures(events, now);
}

Result<void> LoginLog::SaveSuccesses(store::EventStore& events) {
  std::unique_lock lock(mutex_);
  for (const Actor& actor : std::deque(unsaved_)) {
    lock.unlock();
    const ActorScope acting(actor);
    TRY(events.Add({Action::kLoginSucceeded,
                    NamespaceId(actor.name_space),
                    {{"method", IsPerson(actor.key) ? "single sign-on" : "a key"}}}));
    PeriodicJob::NoteProgress();
    lock.lock();
    unsaved_.pop_front();
  }
  return {};
}

Result<void> LoginLog::SaveFailures(store::EventStore& events, Clock::time_point now) {
  std::unique_lock lock(mutex_);
  std::erase_if(failures_,
                [now](const auto& one) { return one.second.count == 0 && one.second.due <= now; });
  for (const auto& [name_space, failures] : std::map(failures_)) {
    if (!failures.IsDue(now)) continue;
    lock.unlock();
    TRY(events.Add({Action::kLoginFailed,
                    name_space,
                    {{"count", failures.count}, {"address", failures.last_address}}}));
    PeriodicJob::NoteProgress();
    lock.lock();
    failures_[name_space].count -= failures.count;
    failures_[name_space].due = now + kFailurePeriod;
  }
  return {};
}

}  // namespace sf::api
