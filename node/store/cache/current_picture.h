// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <cstdint>
#include <functional>
#include "node/base/metrics.h"
#include "node/base/worker_pool.h"
#include "node/store/cache/picture.h"
#include "node/store/cache/picture_reader.h"
#include "node/store/store.h"

namespace sf::store {

/// A picture, and whether it may be out of date.
struct Reading {
  std::shared_ptr<const Picture> picture;
  bool stale = false;  ///< the database does not answer; this is the last picture
};

/// Holds rows of this cluster whose reading began after they were asked for. Only
/// CurrentPicture::Fresh() makes one. Refusals and steps that cannot be undone take this type.
class FreshRows {
 public:
  const Picture& operator*() const { return *picture_; }
  const Picture* operator->() const { return picture_.get(); }
  const std::shared_ptr<const Picture>& picture() const { return picture_; }

 private:
  friend class CurrentPicture;
  explicit FreshRows(std::shared_ptr<const Picture> picture) : picture_(std::move(picture)) {}

  std::shared_ptr<const Picture> picture_;
};

/// Says whether a caller needs the figures that the nodes report in their heartbeats, such as their
/// silence and their limits. These change all the time, so they cost one more statement.
enum class Heartbeats : std::uint8_t { kUnused, kNeeded };

/// This node's cache of the database rows. Requests are answered from it, and the host is compared
/// with it. The rows are read when a caller needs newer ones, and once for all callers that wait.
///
/// Each commit of this node invalidates the cache, so only Last() can miss one. Whenever a reading
/// finds a change, the listener is called.
///
/// Thread: any. A separate worker thread reads the database, because requests wait for it.
class CurrentPicture {
 public:
  using Clock = std::chrono::steady_clock;
  using Rows = std::shared_ptr<const Picture>;

  /// Maximum age of the rows that answer a request.
  static constexpr std::chrono::milliseconds kMaxAge{300};
  /// Maximum time that a request waits for the database. Then the last picture answers it.
  static constexpr std::chrono::seconds kPatience{1};
  /// Maximum age of the rows if no change was announced, because a nudge can be lost.
  static constexpr std::chrono::seconds kMaxUnwatched{15};
  /// Maximum age of the heartbeats for a job. It is just below the period of the jobs.
  static constexpr std::chrono::seconds kMaxHeartbeatAge{9};

  /// Begins with the `remembered` rows, which are stale. `cluster_id`: the cluster that the rows
  /// must belong to.
  CurrentPicture(Store& store, const NodeId& self, std::string cluster_id, Picture remembered);

  /// For requests. Waits at most kPatience, except after NoteChange(), and not at all while the
  /// database is known to be away.
  Reading Read(Heartbeats heartbeats = Heartbeats::kUnused);
  /// The last picture, without waiting.
  Rows Last() const;

  /// For steps that a later pass can correct. The rows include every change that this node has made
  /// or was told of. kUnavailable while the database does not answer. kConflict if the database
  /// belongs to another cluster or was created again: then everything on this host would look
  /// unwanted.
  Result<Rows> Known(Heartbeats heartbeats = Heartbeats::kUnused);
  /// Reads the rows now, with the errors of Known(). A caller that removes objects without a row
  /// must list the objects first.
  Result<FreshRows> Fresh(Heartbeats heartbeats = Heartbeats::kUnused);
  /// Whether the last reading failed.
  bool away() const;

  /// Another node may have changed rows. Later reads will include that change.
  void Invalidate();
  /// A client is about to hear of a change. Later reads wait for it however slow the database is,
  /// because the client would take the older rows for the result.
  void NoteChange();
  /// Invalidates the cache and reads it in the background, so that the listener hears of a change.
  void Refresh();
  /// `listener` is also called when the database is back. It must not block, or use the cache.
  void OnChange(std::function<void()> listener);
  /// Call every second. Tries again to read a database that was away.
  void Tick();
  void AddMetrics(Metrics& metrics) const;

 private:
  /// Holds the moments at which readings began.
  struct Times {
    Clock::time_point rows = Clock::time_point::min();
    Clock::time_point heartbeats = Clock::time_point::min();

    bool Precede(const Times& other) const {
      return rows < other.rows || heartbeats < other.heartbeats;
    }
  };

  /// Returns the earliest reading that is valid and at most so old. It needs mutex_.
  Clock::time_point ValidSince(Clock::duration age) const;
  Result<Rows> Await(Clock::duration age, Heartbeats heartbeats);
  void Request(const Times& needed);                             // needs mutex_
  void ReadAnew(Clock::time_point begun, bool with_heartbeats);  // worker

  const NodeId self_;
  const std::string cluster_id_;
  const Database& database_;
  PictureReader reader_;      // of the worker
  mutable std::mutex mutex_;  // guards all below
  std::condition_variable done_;
  Rows picture_;
  Times as_of_;   ///< of picture_
  Times wanted_;  ///< The worker reads until as_of_ has reached these.
  Clock::time_point invalidated_ = Clock::now();
  Clock::time_point changed_ = Clock::time_point::min();
  std::optional<Clock::time_point> reading_;  ///< when the current reading began
  std::function<void()> listener_;
  bool away_ = false;  ///< the last reading failed
  WorkerPool worker_{1, 2};
};

}  // namespace sf::store
