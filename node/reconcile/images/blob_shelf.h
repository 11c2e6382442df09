// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "images/blob_files.h"
#include "images/image_cache.h"
#include "node/base/published.h"
#include "node/cluster/cluster_view.h"
#include "node/reconcile/disposal.h"
#include "node/reconcile/images/blob_copier.h"
#include "node/reconcile/images/copy_plan.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"

namespace sf::reconcile {

struct ShelfSettings {
  NodeId self;
  std::filesystem::path folder;  ///< on the file system of all these files
  std::uint64_t reserve_bytes = 0;
  std::size_t copies = 1;  ///< of each stored blob
  std::chrono::seconds lost_grace{};
};

/// Whether a file that is on this node already is compared with its digest before it is used.
enum class Reread : bool { kNo, kYes };

/// The blobs on this node: the files of stored ones, and images in the cache. Copies files here,
/// deletes files of which other nodes have enough copies, and keeps the disk and the database
/// consistent.
///
/// Thread: worker.
class BlobShelf {
 public:
  struct Options {
    ShelfSettings settings;
    store::Store& store;
    store::CurrentPicture& rows;
    images::ImageCache& cache;
    images::BlobFiles& files;
    BlobCopier& copier;
    Disposal& disposal;
    ReadCluster cluster;
    std::function<void(const NodeId&)> wake_other;
  };

  explicit BlobShelf(Options options)
      : settings_(std::move(options.settings)),
        store_(options.store),
        rows_(options.rows),
        cache_(options.cache),
        files_(options.files),
        copier_(options.copier),
        disposal_(options.disposal),
        cluster_(std::move(options.cluster)),
        wake_other_(std::move(options.wake_other)) {}

  /// The file of a stored blob. Copies it from another node if it is absent or damaged. kNotReady:
  /// it is being copied, or the nodes that have it are busy. kNoCapacity. kNotFound: no node could
  /// provide it.
  Result<images::BlobFile> Bring(const Blob& blob, const std::stop_token& stop,
                                 Reread reread = Reread::kYes);

  /// Bring() for the build of an instance, which kUnavailable repeats. Errors call the blob `what`.
  Result<std::filesystem::path> BringForBuild(const BlobId& id, const std::string& what,
                                              Reread reread = Reread::kYes);

  /// Rereads a blob or an image, and returns whether it is good. If not, it no longer counts.
  Result<bool> Verify(const std::filesystem::path& file, const std::stop_token& stop);
  /// The files here that a difference or a thin image adds to, unless they are damaged.
  Result<std::vector<std::filesystem::path>> BasesInUse() const;
  /// Returns false if they were asked recently.
  Result<bool> AskOthersToVerify(const BlobId& blob);
  /// Returns the files that are marked as damaged. Tells the database and the owners of changes.
  Result<std::set<std::filesystem::path>> RecordDamage();
  /// The digests of the cached images that must stay: backing files, and images with a name.
  Result<std::set<std::string>> ImagesInUse(const store::FreshRows& rows) const;

  /// The stored blob whose disk is that of the cached image `sha256`, so that a thin snapshot can
  /// add to it. Without one, stores the image's file.
  Result<Blob> StoreImage(const std::string& sha256);

  /// Decides which blobs to copy.
  Result<CopyPlan> Plan();
  /// Plans for one blob of this node, and asks the nodes that should copy it.
  Result<CopyPlan> Offer(const BlobId& blob);
  /// The blobs that the database expects this node to copy, and that it is not copying.
  Result<std::vector<BlobId>> Requested();
  /// Adds a stored blob of this node to Names(), without waiting for a Plan().
  void AddName(const std::string& sha256);
  /// A change of this calls for a new plan. Thread: any.
  std::map<NodeId, bool> DrainedByNode() const;

  /// The bytes that no image, upload or snapshot may take: the reserve, and the room that disks
  /// were promised and have not used yet. Kept disks can stand in for the latter.
  std::uint64_t KeptFree() const;
  /// If less than KeptFree() and `more` bytes are free, deletes files that their owners have
  /// deleted, then images that no disk here uses, then files of which other nodes have enough
  /// verified copies, and then kept disks. Those of `needy` go first. By default, that is the
  /// namespace whose disks have grown most since KeepHeadroom().
  Result<void> MakeRoom(std::uint64_t more = 0, const NamespaceId& needy = {});
  /// Calls MakeRoom() if guests are about to need the space of kept disks. Call it every few
  /// seconds.
  Result<void> KeepHeadroom();

  /// MakeRoom(), and kNoCapacity if that was not enough.
  Result<void> EnsureRoom(std::uint64_t bytes);

  /// Removes the files and the cached images of blobs that have ended at their owners' wish.
  Result<void> RemoveEnded(const store::FreshRows& rows);

  /// The size of the cached images that no instance here uses, of the kept disks, and of
  /// the files that their owners had deleted at the last Plan() or RemoveEnded().
  std::uint64_t Reclaimable() const;

  /// Tells the database which images and stored blobs are on this node.
  Result<void> RecordHeld();
  /// Counts the digests that the database may lack until the next RecordHeld().
  std::uint64_t late_digests() const { return cache_.late_digests(); }

  /// The names of images that disks can use without a copy from elsewhere, the most likely first.
  std::vector<std::string> Names() const;

 private:
  class UnderWay;

  Result<images::BlobFile> Copy(const Blob& blob, const std::stop_token& stop);
  /// Gives the file of an image a second name. Reads it if its `digests` are not known.
  Result<images::BlobFile> StoreFileOf(const images::CachedImage& image,
                                       std::optional<images::Digests> digests);
  Result<CopyPlan> PlanFor(const std::vector<BlobCopies>& blobs);
  Result<void> ForgetEnded();
  Result<void> CountDeleted();
  Result<void> EvictImages(const store::FreshRows& rows, std::uint64_t more);
  Result<void> EvictKeptDisks(const store::FreshRows& rows, std::uint64_t more,
                              const NamespaceId& needy);
  /// Returns a measure of the disk space that each namespace has here. Only its changes matter.
  std::map<NamespaceId, std::int64_t> ClaimsByNamespace(bool with_new) const;
  NamespaceId FastestGrowing() const;
  /// Returns the blobs that stay for now, because this call has asked others to verify them.
  Result<std::vector<BlobId>> EvictSurplus(std::uint64_t more);
  Result<void> AwaitVerification(const std::vector<BlobId>& blobs);
  /// The bytes that would have to stay free if there were no kept disks.
  std::uint64_t Promised() const;
  /// The part of those that must really be free, so that guests can go on writing.
  std::uint64_t Headroom(std::uint64_t promised) const;
  Result<std::uint64_t> ShortOf(std::uint64_t wanted) const;
  Result<std::uint64_t> Missing(std::uint64_t more) const;

  const ShelfSettings settings_;
  store::Store& store_;
  store::CurrentPicture& rows_;
  images::ImageCache& cache_;
  images::BlobFiles& files_;
  BlobCopier& copier_;
  Disposal& disposal_;
  const ReadCluster cluster_;
  const std::function<void(const NodeId&)> wake_other_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  /// Stored blobs in lasting use that are here, as names of images.
  Published<std::vector<std::string>> stored_names_;
  Published<std::map<NamespaceId, std::int64_t>> earlier_claims_;
  std::atomic<std::uint64_t> deleted_bytes_ = 0;
  std::mutex mutex_;  // guards under_way_, and makes AddName() atomic
  std::set<BlobId> under_way_;
  std::mutex damage_mutex_;                  // guards damaged_
  std::set<std::filesystem::path> damaged_;  ///< as last recorded
};

}  // namespace sf::reconcile
