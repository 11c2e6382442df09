// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/model/artifact.h"
#include "node/model/blob.h"
#include "node/model/scope.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// SQL for the shared artifacts. Each part has its index.
inline constexpr std::string_view kSelectShared =
    "SELECT uuid, shared, shared_with_children, shared_from FROM artifacts WHERE live = 1 AND "
    "shared = 1"
    " UNION SELECT uuid, shared, shared_with_children, shared_from FROM artifacts"
    " WHERE live = 1 AND shared_with_children = 1";

/// Finds the live artifact of `type` and `url` in `name_space`, or creates it in state initial. One
/// in error becomes initial again, so that it gets another try.
Result<ArtifactId> EnsureArtifact(Session& session, const NamespaceId& name_space,
                                  std::string_view type, const std::string& url, bool shared);

/// SQL for how often the blob `b` is used by versions of live artifacts, including labels, and by
/// thin snapshots. Counts only what the namespaces of `reader` see. Adds to `values`.
std::string ReferencesToBlob(const NamespaceScope& reader, std::vector<Parameter>& values);

/// Returns whether it was live. Its versions stay visible until it is reaped. Blobs that disks of
/// instances use are kept.
Result<bool> DeleteArtifact(Session& session, const ArtifactId& id);

struct ArtifactFilter {
  /// Their own and the shared ones. An empty scope does not even see those.
  NamespaceScope visible_to = NamespaceScope::All();
  NamespaceId parent = {};  ///< with `visible_to`: also those that it shares with its children
  std::optional<ArtifactId> uuid = {};  ///< also a deleted one
  std::optional<std::string> source_url = {};
  std::optional<std::string> url_pattern = {};  ///< for LIKE
  std::optional<NodeId> on = {};                ///< with a version whose file is on this node
  std::optional<NamespaceId> owner = {};
  std::optional<std::string> type = {};
  /// Leaves out the snapshots that `visible_to` sees only as their owner, which may be very many.
  bool without_own_snapshots = false;
  /// Fills in `instances` and `references` of the versions, which reads a row for each of them.
  bool with_users = false;
};

/// A blob to publish as the newest version of an artifact.
struct Publication {
  NamespaceId name_space;
  std::string type;  ///< "image", "snapshot", "label" or "other"
  std::string source_url;
  BlobId blob;
  bool shared = false;
  // These become an event of the artifact.
  Action action = {};
  nlohmann::json extra = nlohmann::json::object();
};

/// Whether a cached copy that was checked a short while ago satisfies a request for an image.
enum class Freshness : std::uint8_t { kCachedWillDo, kAskSource };

/// Describes which requests with Freshness::kAskSource a fetch answers.
struct Refresh {
  std::int64_t asked_us = 0;  ///< It answers those up to this time, and none that came during it.
  std::string error = {};     ///< They fail with this, although there is a cached copy.
};

/// Artifacts, their versions and the blobs of these.
///
/// Thread: HTTP or worker (blocks).
class ArtifactStore {
 public:
  ArtifactStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// Like EnsureArtifact() for the image at `url`, which `node` then fetches even if no instance
  /// there needs it. `shared` also shares an existing artifact.
  Result<Artifact> Request(const NamespaceId& name_space, const std::string& url, bool shared,
                           const NodeId& node, Freshness freshness = Freshness::kCachedWillDo);
  /// Moves the requested fetches of the nodes `from` to `node`. Returns whether there were any.
  Result<bool> MoveRequests(const std::vector<NodeId>& from, const NodeId& node);
  Result<std::vector<Artifact>> List(const ArtifactFilter& filter) const;  ///< live, by creation
  Result<Artifact> Find(const ArtifactId& id) const;                       ///< kNotFound

  /// sha256 of every image that a disk of an instance on `node` is based on, and of those that a
  /// label or an upload refers to, because their source may no longer have them.
  Result<std::set<std::string>> DigestsUsedOn(const NodeId& node) const;

  // The next three concern only the artifacts of the namespaces `among`.

  /// Records on every live artifact of `url` how much was fetched, from its source or `from` a
  /// node. `with_event` also adds an event; callers should not always set it, because an event per
  /// second would hide the others.
  Result<void> RecordProgress(const std::string& url, std::int64_t done, std::int64_t total,
                              bool with_event, const NodeId& from = {},
                              const NamespaceScope& among = NamespaceScope::All());
  /// Adds `blob` as a new version to every live artifact of `url`, unless it is already the newest.
  /// `note` becomes an event if it is not empty. `cached` is the file that a node has made of the
  /// image. It is recorded in the same transaction, so whoever sees the version can copy the file.
  Result<void> RecordFetched(const std::string& url, const Blob& blob, const std::string& note,
                             const std::optional<BlobLocation>& cached = {},
                             const Refresh& refresh = {},
                             const NamespaceScope& among = NamespaceScope::All());
  /// Adds an event to every live artifact of `url`, and puts those in error that never had a
  /// version.
  Result<void> RecordFailure(const std::string& url, const std::string& message,
                             const NamespaceScope& among = NamespaceScope::All());

  /// Creates the artifact of this type and URL if there is none, and makes the blob its newest
  /// version. kNotFound if the namespace or the blob does not exist. `warnings` gets the versions
  /// that it displaces.
  Result<Artifact> Publish(const Publication& publication,
                           std::vector<std::string>* warnings = nullptr);

  /// Keeps the newest `count` versions, now and in future.
  Result<void> SetMaxVersions(const ArtifactId& id, std::int64_t count);
  /// kNotFound. Deleting the last version deletes the artifact.
  Result<void> DeleteVersion(const ArtifactId& id, std::int64_t index);
  Result<void> Share(const ArtifactId& id, bool shared);
  Result<void> ShareWithChildren(const ArtifactId& id, bool shared);
  Result<std::vector<Sharing>> ListShared() const;

  /// Adds an event to the snapshots, uploads and labels with this blob, in the namespaces `among`.
  /// A download in parts gets only one.
  Result<void> RecordDownload(const BlobId& blob, const NamespaceScope& among, bool is_part);

  /// Idempotent.
  Result<void> Delete(const ArtifactId& id);
  /// Removes artifacts that were deleted more than `age_s` seconds ago, and blobs that were unused
  /// for as long: up to `limit` of each. Returns the larger number.
  Result<std::int64_t> Reap(double age_s, int limit);

 private:
  Result<std::int64_t> ReapBlobs(double age_s, int limit);
  Result<std::vector<std::string>> LiveOf(Session& session, const std::string& url,
                                          const NamespaceScope& among) const;
  /// This and DropOldVersions() return a sentence for each version that they delete.
  Result<std::vector<std::string>> AddVersion(Session& session, const std::string& artifact,
                                              const std::string& blob, bool is_given);
  Result<void> FailFetch(Session& session, const std::string& artifact, const std::string& message);
  Result<void> SetShared(Session& session, const ArtifactId& id, bool shared);
  Result<std::vector<std::string>> DropOldVersions(Session& session, const std::string& artifact);

  Database& database_;
  EventStore& events_;
};

}  // namespace sf::store
