// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>

#include "gossip/election.h"
#include "node/base/event_loop.h"
#include "node/base/worker_pool.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"

namespace sf {

/// Runs this node's Election: sends its requests to the row in the database, saves what it learns
/// on the disk, and passes it the time.
///
/// Thread: loop; a worker uses the database and the disk.
class RoleKeeper {
 public:
  struct Outside {
    std::function<void(const gossip::Address&)> greet;
    std::function<void()> on_change;  ///< role() or Serving() has changed
  };

  RoleKeeper(EventLoop& loop, WorkerPool& workers, store::Store& store, store::CurrentPicture& rows,
             NodeId self, const gossip::Members& members, const gossip::Directory& directory,
             std::filesystem::path memory, Outside outside);

  /// The members or their announcements have changed.
  void Wake() { Carry(election_.Tick(Now())); }
  void SetCapable(bool capable) { Carry(election_.SetCapable(capable, Now())); }
  void SetFailed(bool failed) { Carry(election_.SetFailed(failed, Now())); }
  /// Call every second. Tells the election which nodes are drained, and whether this one is alone.
  void Tick();
  void NoteContact() { election_.NoteContact(Now()); }
  /// Records in the database that no other node may take the role within `time` from now. Calls
  /// `done` with whether that has succeeded.
  void Keep(std::chrono::seconds time, const std::function<void(bool)>& done);
  /// Hands over the role if this node has it, and does not keep it. Calls `done` when nothing is
  /// left to do.
  void Leave(std::function<void()> done);

  bool Serving() const { return election_.Serving(); }
  bool Unsure() const { return election_.Unsure(); }
  gossip::Role role() const { return election_.role(); }

 private:
  static gossip::Time Now();

  void Carry(const gossip::Wishes& wishes);
  void AskRow(const gossip::RowRequest& request);
  Result<gossip::Tenure> Ask(const gossip::RowRequest& request, bool serving) const;  // worker
  Result<gossip::Tenure> Recall() const;                                              // worker
  void OnAnswer(const Result<gossip::Tenure>& row);

  WorkerPool& workers_;
  EventLoop& loop_;
  store::Store& store_;
  store::CurrentPicture& rows_;
  const NodeId self_;
  const std::filesystem::path memory_;
  const Outside outside_;
  gossip::Election election_;
  gossip::Role told_;
  bool served_ = false;
  gossip::Time asked_ = gossip::Time::min();  ///< for the row
  bool kept_ = false;
  bool asked_to_keep_ = false;  ///< by this process; only the jobs called "role" use it
  std::function<void()> on_left_;
  EventLoop::Alarm alarm_;
};

/// The last known holder and term, from the disk; empty if they cannot be read.
gossip::Tenure ReadRoleMemory(const std::filesystem::path& path);
Result<void> WriteRoleMemory(const std::filesystem::path& path, const gossip::Tenure& tenure);

}  // namespace sf
