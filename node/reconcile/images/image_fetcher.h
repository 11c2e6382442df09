// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "images/image_cache.h"
#include "node/base/metrics.h"
#include "node/reconcile/images/blob_copier.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/reconcile/images/image_access.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Fetches images to this node and records the result: progress, then a version of the artifact, or
/// an error of the artifact and of the instances that wait for it. A file that is not a disk image
/// also becomes a version, and only the waiting instances fail. Each result goes only to the
/// namespaces that ImageAccess permits.
///
/// Images that another node has are copied from there. Only one node at a time asks a source.
/// Meanwhile, others get kNotReady, and later copy the image from that node.
///
/// Thread: worker.
class ImageFetcher {
 public:
  struct Options {
    NodeId self;
    store::Store& store;
    images::ImageCache& cache;
    const ImageAccess& access;
    BlobShelf& shelf;
    BlobCopier& copier;
    ReadCluster cluster;
    Metrics& metrics;
  };

  explicit ImageFetcher(Options options);

  /// An Error means that the result could not be recorded, or that the fetch was stopped.
  /// kNotReady: other nodes are fetching it, so try again. With `refresh_asked_us` (see
  /// store::Refresh), the source is asked even if the cached copy is recent.
  Result<void> Fetch(const std::string& url, std::int64_t refresh_asked_us,
                     const std::stop_token& stop);

  /// Rereads or fetches each file that a restore needs. If one has no good replica, it fails the
  /// instance, and returns false. An Error means: try again.
  Result<bool> VerifyRestore(const Instance& instance, const std::stop_token& stop);

  /// Puts the image of a blob into the cache, from verified bytes of this node or another one.
  Result<void> CopyImage(const Blob& blob, const std::stop_token& stop);

  /// Releases claims of sources that this node no longer asks.
  Result<void> ForgetClaims();

  /// Takes over the requested fetches of nodes that cannot make them, and repeats failed releases
  /// of claims. Returns whether this node has new fetches to make.
  Result<bool> RecoverFetches();
  /// Whether RecoverFetches() may have anything to do. Thread: any.
  bool NeedsRecovery() const { return has_stale_claim_ || !NodesToRelieve().empty(); }

  /// The names of images that are on this node, to announce them to others.
  std::vector<std::string> Names() const { return shelf_.Names(); }

 private:
  class Claim;
  class ProgressReport;

  /// The nodes that are dead, stopped or cannot build, if this node is to fetch in their place.
  std::vector<NodeId> NodesToRelieve() const;

  /// Asks the source, and records the result. It needs the Claim.
  Result<void> AskSource(const std::string& url, const images::ImageUrl& source,
                         ProgressReport& report, std::int64_t refresh_asked_us,
                         const std::stop_token& stop);
  /// Fails the fetches and instances that may not have a file from `route`. Returns the namespaces
  /// that may.
  Result<NamespaceScope> Enforce(const std::string& url, const images::Route& route);
  Result<void> RecordFailure(const std::string& url, const std::string& message,
                             const NamespaceScope& among);

  Result<void> FetchBlob(const std::string& source, const images::ImageUrl& image, Reread reread,
                         const std::stop_token& stop);
  /// Copies the image of a blob into the cache. kUnavailable: try again later.
  Result<void> BringBlob(const BlobId& id, Reread reread, ProgressReport& report,
                         const std::stop_token& stop);

  /// Copies an image from other nodes into the cache, with what they know about its source. False:
  /// all that have it have failed, and need not be asked again.
  Result<bool> AskPeers(const images::ImageUrl& image, ProgressReport& report,
                        const std::stop_token& stop);
  Result<void> Copy(const Blob& blob, ProgressReport& report, const std::stop_token& stop);
  Result<void> Record(const std::string& url, const images::CachedImage& image,
                      const ProgressReport& report, std::int64_t refresh_asked_us);
  /// Records a file that is not a disk image, and fails the instances that wait for one.
  Result<void> RecordFile(const std::string& url, const images::CachedImage& file,
                          std::int64_t refresh_asked_us);
  /// Records the answer of the source of `url` for the other nodes.
  Result<void> Tell(const std::string& url);

  const NodeId self_;
  store::Store& store_;
  images::ImageCache& cache_;
  const ImageAccess& access_;
  BlobShelf& shelf_;
  BlobCopier& copier_;
  const ReadCluster cluster_;
  std::atomic<bool> has_stale_claim_ = false;  ///< A release has failed.

  // Results of requests to sources.
  Count fetched_ = 0;
  Count fetched_bytes_ = 0;
  Count confirmed_ = 0;  ///< the cached copy is still valid
  Count stale_ = 0;      ///< the cached copy was used because the source was away
  Count failed_ = 0;
};

}  // namespace sf::reconcile
