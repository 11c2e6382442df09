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
#include "images/kept_files.h"
#include "images/lost_found.h"
#include "images/upload_files.h"
#include "node/base/metrics.h"
#include "node/base/published.h"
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
  bool is_erased() const { return reason_.empty() && kept_as_.empty(); }

 private:
  friend class Disposal;
  DiskFate(InstanceId instance, std::string reason)
      : instance_(std::move(instance)), reason_(std::move(reason)) {}

  InstanceId instance_;
  std::string reason_;  ///< If they go to lost-found, it says why.
  InstanceId kept_as_;  ///< If they are kept, it names their row.
};

/// Only this class removes disks, uploads and snapshots from the cluster. They are deleted only at
/// their owner's wish and after all accepted snapshots are done, or if their first build failed. In
/// all other cases they are set aside in lost-found, and return if their row does. Disks with a
/// row in kept_disks wait in a directory of their own until that row is withdrawn.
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
  /// Deletes the folder of an instance whose guest is off, keeps it, or sets it aside.
  Result<void> Dispose(const DiskFate& fate);
  /// Deletes or sets aside all stored blobs without a row. `rows` prove that the database is that
  /// of this cluster.
  Result<void> DisposeOfBlobs(const store::FreshRows& rows, TrustedTime now);
  /// Ends the blobs that their owners have deleted, without the usual hour's delay.
  Result<void> EndDeletedBlobs(const store::FreshRows& rows);
  /// Removes the files of stored blobs that have ended, and of no others. Any job may call it.
  Result<void> RemoveEndedBlobs(const store::FreshRows& rows);

  /// Returns the instances that have disks in lost-found.
  std::set<InstanceId> SetAside();
  /// Returns the instances whose disks are in the directory for kept ones.
  std::set<InstanceId> Kept() const;
  /// Puts back the disks of an instance whose row has returned: the kept ones, or else those that
  /// were set aside last.
  Result<void> PutBack(const InstanceId& id);
  /// Whether a restart has passed the disks of `id` on, and they are still here. After the restore
  /// of an older backup, PutBack() returns them to that row, once they are in lost-found.
  bool HasLaterDisks(const InstanceId& id) const;
  /// Puts back the blobs that have a row again, and returns whether there were any.
  Result<bool> PutBackBlobs();

  /// Gives `heir` the kept disks that it is restored from. It can be repeated. kNotFound if they
  /// are gone, and kUnavailable while they still belong to an instance that has ended.
  Result<void> HandOver(const Instance& heir);
  /// Copies kept disks and their UEFI variables into the folder of `clone`, with the same errors.
  Result<void> CopyKept(const Instance& clone) const;
  /// Withdraws the row of these kept disks if their time is over or they are gone, and disposes of
  /// them if they have no row. kNotReady if there is nothing to do yet.
  Result<void> ReviewKept(const InstanceId& id);
  /// Erases kept disks while `needs_space` says so: first those of `needy`, and among equals those
  /// that were in use for the shortest time.
  Result<void> EvictKept(const store::FreshRows& rows, const NamespaceId& needy,
                         const std::function<Result<bool>()>& needs_space);
  /// Any thread may call this.
  images::KeptFiles::Contents KeptContents() const { return kept_.Total(); }
  /// Turns the entries that release 0.7.0 has put into lost-found for a time into kept disks. Only
  /// one job may call it.
  Result<void> AdoptOlderEntries();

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
  /// Counts this uptime against the entries that could not be adopted. Only one job may call it.
  Result<void> Age(std::chrono::seconds elapsed, TrustedTime now);

  /// The entries in lost-found that wait for the operator, and their size. Any thread may call
  /// these.
  std::uint64_t entries() const { return entries_; }
  std::uint64_t bytes() const { return bytes_; }

 private:
  std::filesystem::path HomeOf(const InstanceId& id) const {
    return storage_ / "instances" / id.value;
  }
  Result<DiskFate> DecideWithoutRow(const store::FreshRows& rows, const InstanceId& id) const;
  Result<void> SetAsideDisks(const std::filesystem::path& folder, const std::string& reason);
  /// Returns the folder with the kept disks of `id`, or the errors of HandOver().
  Result<std::filesystem::path> FindKept(const InstanceId& id) const;
  /// Erases kept disks without a row, or sets them aside. kNotReady if they are still wanted.
  Result<void> DisposeOfKept(const InstanceId& id);
  Result<void> AdoptOlderEntry(const images::LostEntry& entry);
  bool IsUnknown(const images::LostEntry& entry) const;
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
  const images::KeptFiles kept_;
  /// The entries of expired instances whose rows release 0.7.0 has reaped, so that nobody can
  /// restore them.
  Published<std::set<std::string>> unknown_entries_;
  mutable std::mutex naming_;  ///< Several jobs note names, and would share a partial file.
  std::mutex moving_;          ///< A search for kept disks must not miss them while they move.
  std::mutex erasing_;         ///< Several jobs may need space, and would erase the same disks.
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
                         images::UploadFiles& files, TrustedTime now);

}  // namespace sf::reconcile
