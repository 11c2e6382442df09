// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "images/blob_files.h"
#include "images/lost_found.h"
#include "images/upload_files.h"
#include "node/base/metrics.h"
#include "node/reconcile/expiry_guard.h"
#include "node/store/cache/current_picture.h"
#include "node/store/images/upload_store.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Tells why the files of an instance or a stored blob leave their place.
enum class Ending {
  kOwnersWish,        ///< It was deleted, rebuilt or replaced in its group, or it has expired.
  kFirstBuildFailed,  ///< No guest has used the files.
  kNoRow,
  kSuccessorFailed,  ///< It was replaced by an instance that has not started.
  kBuiltAnew,        ///< A guest has used the files, but the row asks for a first build.
};

/// Says what becomes of the disks of an instance that ends. Only Disposal::Decide() makes one, and
/// no domain or disk is removed without one.
class DiskFate {
 public:
  const InstanceId& instance() const { return instance_; }
  bool is_set_aside() const { return !reason_.empty(); }

 private:
  friend class Disposal;
  DiskFate(InstanceId instance, std::string reason)
      : instance_(std::move(instance)), reason_(std::move(reason)) {}

  InstanceId instance_;
  std::string reason_;  ///< It says why they are set aside. If it is empty, they are deleted.
  std::optional<double> undo_until_;  ///< It is set if they stay only for an undo.
  bool has_expired_ = false;          ///< They stay for a day, in case a clock is wrong.
};

/// Only this class removes disks, uploads and snapshots from the cluster. They are deleted only at
/// their owner's wish and after all accepted snapshots are done, or if their first build failed. In
/// all other cases they are set aside in lost-found, and return if their row does. The disks
/// of a replaced instance wait there, too, for as long as a row offers them for an undo, and those
/// of an expired instance for a day.
///
/// Thread: worker, one job per instance at a time.
class Disposal {
 public:
  Disposal(NodeId self, const std::filesystem::path& storage, store::Store& store,
           store::CurrentPicture& rows, const ExpiryGuard& expiry, images::BlobFiles& blobs,
           Metrics& metrics);

  /// Returns whether the instance has a folder that a guest has used.
  bool IsUsed(const InstanceId& id) const;
  /// Every ending passes this gate. Returns kNotReady while a snapshot needs the disks, and
  /// kConflict if the rows no longer ask for this ending.
  Result<DiskFate> Decide(const store::FreshRows& rows, const InstanceId& id, Ending ending) const;
  /// Deletes the folder of an instance whose guest is off, or sets it aside.
  Result<void> Dispose(const DiskFate& fate);
  /// Deletes or sets aside all stored blobs without a row. `rows` prove that the database is that
  /// of this cluster.
  Result<void> DisposeOfBlobs(const store::FreshRows& rows);

  /// The instances that have disks in lost-found.
  struct Aside {
    std::set<InstanceId> all;
    std::set<InstanceId> for_undo;
  };
  Aside SetAside();
  /// Puts back the disks that were set aside last.
  Result<void> PutBack(const InstanceId& id);
  /// Puts back the blobs that have a row again, and returns whether there were any.
  Result<bool> PutBackBlobs();

  /// Gives `heir` the disks that its undo has asked for. It can be repeated. kNotFound.
  Result<void> HandOver(const Instance& heir);
  /// Withdraws the offer of `old` if its time is over or its disks are gone, and deletes the disks
  /// if they were kept only for that. kNotReady if the rows still want them.
  Result<void> EndUndo(const InstanceId& old);
  /// Deletes disks that are kept for an undo or after a deadline, those with the least time first,
  /// while `needs_room` says so.
  Result<void> EvictDisks(const store::FreshRows& rows,
                          const std::function<Result<bool>()>& needs_room);
  /// See LostFound::Reclaimable().
  std::uint64_t Reclaimable(const std::set<std::string>& in_use) const {
    return lost_found_.Reclaimable(in_use);
  }

  /// Notes the name on the disk, because the row may be gone when somebody looks for the files. If
  /// a member has another name there, it was taken out of its group, and leaves the group again.
  Result<void> NoteName(const Instance& instance) const;
  /// Notes which members were taken, and repeats the takes that a restore has undone. If it fails,
  /// the node must not report on its members, because that would offer them to a second owner.
  Result<void> FollowTakes(const store::Picture& rows) const;
  /// Notes the names of all built instances and stored blobs of this node. This, DisposeOfBlobs()
  /// and PutBackBlobs() must not run at the same time.
  Result<void> NoteNames(const store::Picture& rows);

  /// Tells the database how much each namespace has in lost-found, if that has changed.
  Result<void> RecordLostDisks();
  /// Counts this uptime against the disks of expired instances. Only one job may call it.
  Result<void> Age(std::chrono::seconds elapsed);

  /// The entries in lost-found that wait for the operator, and their size. Any thread may call
  /// these.
  std::uint64_t entries() const { return entries_; }
  std::uint64_t bytes() const { return bytes_; }

 private:
  Result<DiskFate> DecideWithoutRow(const store::FreshRows& rows, const InstanceId& id) const;
  /// Returns false if the blob may still get a name.
  Result<bool> NoteBlobName(const std::string& sha256) const;
  /// `reason` tells why it was set aside. Without one, it was put back.
  void Announce(const images::LostEntry& entry, const std::optional<std::string>& reason) const;

  const NodeId self_;
  const std::filesystem::path storage_;
  store::Store& store_;
  store::CurrentPicture& rows_;
  const ExpiryGuard& expiry_;
  images::BlobFiles& blobs_;
  const images::LostFound lost_found_;
  mutable std::mutex naming_;  ///< Several jobs note names, and would share a partial file.
  std::mutex undoing_;         ///< Several jobs may need room, and would delete the same entry.
  std::mutex recording_;       ///< It guards recorded_.
  std::optional<std::map<NamespaceId, std::uint64_t>> recorded_;
  std::set<std::string> unnamed_;     ///< blobs that may lack a nameplate
  bool lists_blobs_ = true;           ///< whether the next NoteNames() looks at all blobs
  std::chrono::seconds uncounted_{};  ///< See Age().
  Count entries_ = 0;                 ///< SetAside() updates this and bytes_.
  Count bytes_ = 0;
};

/// Deletes uploads on `self` that got no data for a day, and files of uploads without a row.
/// Thread: worker.
Result<void> ReapUploads(const NodeId& self, store::UploadStore& uploads,
                         images::UploadFiles& files);

}  // namespace sf::reconcile
