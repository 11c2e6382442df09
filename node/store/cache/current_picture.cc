// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/current_picture.h"

#include <algorithm>
#include <utility>

#include "node/base/log.h"
#include "node/base/number.h"
#include "node/base/test_point.h"

namespace sf::store {

CurrentPicture::CurrentPicture(Store& store, const NodeId& self, std::string cluster_id,
                               Picture remembered)
    : self_(self),
      cluster_id_(std::move(cluster_id)),
      database_(store.database),
      reader_(store, self),
      picture_(std::make_shared<const Picture>(std::move(remembered))) {}

Reading CurrentPicture::Read(Heartbeats heartbeats) {
  std::unique_lock lock(mutex_);
  Times needed{.rows = ValidSince(kMaxAge)};
  if (heartbeats == Heartbeats::kNeeded) needed.heartbeats = needed.rows;
  const Clock::time_point changed = changed_;
  while (as_of_.Precede(needed) && !away_) {
    Request(needed);
    if (!reading_) break;
    if (as_of_.rows < changed) {
      done_.wait(lock);
    } else if (done_.wait_until(lock, *reading_ + kPatience) == std::cv_status::timeout) {
      break;
    }
  }
  return {picture_, as_of_.Precede(needed)};
}

CurrentPicture::Rows CurrentPicture::Last() const {
  const std::lock_guard lock(mutex_);
  return picture_;
}

Result<CurrentPicture::Rows> CurrentPicture::Known(Heartbeats heartbeats) {
  return Await(kMaxUnwatched, heartbeats);
}

Result<FreshRows> CurrentPicture::Fresh(Heartbeats heartbeats) {
  return FreshRows(TRY(Await(Clock::duration::zero(), heartbeats)));
}

// Every commit counts, whatever its tables. A list of the cached tables could be wrong, and a
// reading that finds no change costs one statement.
CurrentPicture::Clock::time_point CurrentPicture::ValidSince(Clock::duration age) const {
  return std::max({Clock::now() - age, invalidated_, database_.last_commit()});
}

Result<CurrentPicture::Rows> CurrentPicture::Await(Clock::duration age, Heartbeats heartbeats) {
  std::unique_lock lock(mutex_);
  Times needed{.rows = ValidSince(age)};
  if (heartbeats == Heartbeats::kNeeded)
    needed.heartbeats = Clock::now() - std::min<Clock::duration>(age, kMaxHeartbeatAge);
  while (as_of_.Precede(needed)) {
    if (away_) return Fail(Code::kUnavailable, "the database is unavailable");
    Request(needed);
    if (!reading_) return Fail(Code::kUnavailable, "the database cache has stopped updating");
    done_.wait(lock);
  }
  if (picture_->cluster.id != cluster_id_) {
    return Fail(Code::kConflict, "the database does not belong to cluster {}", cluster_id_);
  }
  Rows rows = picture_;
  lock.unlock();
  RacePoint();
  return rows;
}

bool CurrentPicture::away() const {
  const std::lock_guard lock(mutex_);
  return away_;
}

void CurrentPicture::Invalidate() {
  const std::lock_guard lock(mutex_);
  invalidated_ = Clock::now();
}

void CurrentPicture::NoteChange() {
  const std::lock_guard lock(mutex_);
  changed_ = invalidated_ = Clock::now();
}

void CurrentPicture::Refresh() {
  const std::lock_guard lock(mutex_);
  invalidated_ = Clock::now();
  Request({.rows = invalidated_});
}

void CurrentPicture::OnChange(std::function<void()> listener) {
  const std::lock_guard lock(mutex_);
  listener_ = std::move(listener);
}

void CurrentPicture::Tick() {
  const std::lock_guard lock(mutex_);
  if (away_) Request(wanted_);
}

void CurrentPicture::AddMetrics(Metrics& metrics) const {
  metrics.Gauge("shakenfist_database_up", "Whether the database responded to the last query.",
                [this] { return away() ? 0 : 1; });
  metrics.Gauge("shakenfist_backup_timestamp_seconds",
                "Time of the cluster's last complete backup with all files; 0 if there is none.",
                [this] { return ToNumber<double>(Last()->cluster.saved_at).value_or(0); });
  for (const InstanceState state :
       {InstanceState::kInitial, InstanceState::kCreating, InstanceState::kCreated,
        InstanceState::kDeleteWait, InstanceState::kError}) {
    metrics.Gauge("shakenfist_instances", "Instances of this node.",
                  [this, state] {
                    const Rows rows = Last();
                    return std::ranges::count_if(rows->instances, [&](const auto& row) {
                      return row.second->node == self_ && row.second->state == state;
                    });
                  },
                  {{"state", std::string(ToString(state))}});
  }
}

void CurrentPicture::Request(const Times& needed) {
  wanted_ = {std::max(wanted_.rows, needed.rows), std::max(wanted_.heartbeats, needed.heartbeats)};
  if (reading_ || !as_of_.Precede(wanted_)) return;
  const Clock::time_point now = Clock::now();
  const bool with_heartbeats = as_of_.heartbeats < wanted_.heartbeats;
  if (worker_.Submit("picture", [this, now, with_heartbeats] { ReadAnew(now, with_heartbeats); })) {
    reading_ = now;
  }
}

void CurrentPicture::ReadAnew(Clock::time_point begun, bool with_heartbeats) {
  auto picture = reader_.Read(*picture_, with_heartbeats);  // Only this thread replaces it.
  TestPoint("picture", "read");
  const std::lock_guard lock(mutex_);
  if (picture) {
    const bool has_news = away_ || picture->changes != picture_->changes;
    picture_ = std::make_shared<const Picture>(*std::move(picture));
    as_of_.rows = begun;
    if (with_heartbeats) as_of_.heartbeats = begun;
    if (has_news && listener_) listener_();
  }
  if (std::exchange(away_, !picture) != !picture) {
    if (picture) {
      log::Info("reads are answered from the database's rows again");
    } else {
      log::Warn("reads are answered from the last picture error={}", picture.error().message);
    }
  }
  reading_.reset();
  if (!away_) Request(wanted_);
  done_.notify_all();
}

}  // namespace sf::store
