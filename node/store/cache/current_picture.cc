// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/current_picture.h"

#include <algorithm>
#include <utility>

#include "node/base/log.h"
#include "node/base/test_point.h"

namespace sf::store {

CurrentPicture::CurrentPicture(Store& store, const NodeId& self, std::string cluster_id,
                               Picture remembered)
    : self_(self),
      cluster_id_(std::move(cluster_id)),
      reader_(store, self),
      picture_(std::make_shared<const Picture>(std::move(remembered))) {}

Reading CurrentPicture::Read() {
  std::unique_lock lock(mutex_);
  const Clock::time_point needed = std::max(Clock::now() - kMaxAge, changed_);
  const auto is_old = [&] { return as_of_ < needed || nodes_as_of_ < needed; };
  while (is_old() && !away_) {
    nodes_wanted_ = true;
    if (!reading_) Begin();
    if (!reading_ || done_.wait_until(lock, *reading_ + kPatience) == std::cv_status::timeout) {
      break;
    }
  }
  return {picture_, is_old()};
}

CurrentPicture::Rows CurrentPicture::Last() const {
  const std::lock_guard lock(mutex_);
  return picture_;
}

Result<CurrentPicture::Rows> CurrentPicture::Known(Clock::time_point nodes) {
  return Since(Clock::now() - kMaxUnwatched, nodes);
}

Result<CurrentPicture::Rows> CurrentPicture::Since(Clock::time_point moment,
                                                   Clock::time_point nodes) {
  std::unique_lock lock(mutex_);
  const Clock::time_point needed = std::max(moment, changed_);
  while (as_of_ < needed || nodes_as_of_ < nodes) {
    if (away_) return Fail(Code::kUnavailable, "the database does not answer");
    nodes_wanted_ = nodes_wanted_ || nodes_as_of_ < nodes;
    if (!reading_) Begin();
    if (!reading_) return Fail(Code::kUnavailable, "the rows are not read any more");
    done_.wait(lock);
  }
  if (picture_->cluster.id != cluster_id_) {
    return Fail(Code::kConflict, "the database belongs to another cluster than {}", cluster_id_);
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

void CurrentPicture::NoteChange() {
  const std::lock_guard lock(mutex_);
  changed_ = Clock::now();
}

void CurrentPicture::Tick() {
  const std::lock_guard lock(mutex_);
  if (away_ && !reading_) Begin();
}

void CurrentPicture::AddMetrics(Metrics& metrics) const {
  metrics.Gauge("shakenfist_database_up", "Whether the database answered when it was last asked.",
                [this] { return away() ? 0 : 1; });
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

void CurrentPicture::Begin() {
  const Clock::time_point now = Clock::now();
  const bool with_nodes = std::exchange(nodes_wanted_, false);
  if (worker_.Submit("picture", [this, now, with_nodes] { ReadAnew(now, with_nodes); })) {
    reading_ = now;
  }
}

void CurrentPicture::ReadAnew(Clock::time_point begun, bool with_nodes) {
  auto picture = reader_.Read(*picture_, with_nodes);  // Only this thread replaces it.
  TestPoint("picture", "read");
  const std::lock_guard lock(mutex_);
  if (picture) {
    picture_ = std::make_shared<const Picture>(*std::move(picture));
    as_of_ = begun;
    if (with_nodes) nodes_as_of_ = begun;
  }
  if (std::exchange(away_, !picture) != !picture) {
    if (picture) {
      log::Info("reads are answered from the database's rows again");
    } else {
      log::Warn("reads are answered from the last picture error={}", picture.error().message);
    }
  }
  reading_.reset();
  done_.notify_all();
}

}  // namespace sf::store
