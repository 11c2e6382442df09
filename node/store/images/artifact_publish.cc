// SPDX-License-Identifier: Apache-2.0
// Makes an existing blob a version of an artifact.
#include "node/store/access/namespace_limits.h"
#include "node/store/images/artifact_store.h"
#include "node/store/images/uncleaned_disks.h"
#include "node/store/row_lock.h"

namespace sf::store {

Result<Artifact> ArtifactStore::Publish(const Publication& publication,
                                        std::vector<std::string>* warnings) {
  std::vector<std::string> dropped;
  const auto publish = [&](Session& session) -> Result<ArtifactId> {
    const Limits limits = TRY(LockNamespace(session, publication.name_space));
    // The lock prevents its removal until the version refers to it.
    TRY(LockRow(session, kBlobRows, publication.blob));
    const auto blob =
        TRY(session.Query("SELECT sha256 FROM blobs WHERE uuid = ?", publication.blob));
    if (blob.empty()) return Fail(Code::kNotFound, "blob {} not found", publication.blob);
    const ArtifactId id = TRY(EnsureArtifact(session, publication.name_space, publication.type,
                                             publication.source_url, publication.shared));
    // This also locks the row, which is the lock of its versions.
    TRY(
        session.Execute("UPDATE artifacts SET state = 'created', error_message = '',"
                        " version = version + 1, updated_at = UNIX_TIMESTAMP(NOW(6))"
                        " WHERE uuid = ?",
                        id));
    const auto newest =
        TRY(session.Query("SELECT blob_uuid FROM artifact_versions WHERE artifact_uuid = ?"
                          " ORDER BY version_index DESC LIMIT 1",
                          id));
    if (!newest.empty() && newest[0].Text(0) == publication.blob.value) return id;
    dropped = TRY(AddVersion(session, id.value, publication.blob.value, /*is_given=*/true));
    TRY(CheckSharesNoUserData(session, id, ArtifactChange::kNewVersion));
    TRY(CheckLimits(session, publication.name_space, limits, {{"disk", 0}}));  // It counts already.
    NewEvent event{publication.action, id, publication.extra};
    event.extra.update({{"blob_uuid", publication.blob.value}, {"sha256", blob[0].Text(0)}});
    TRY(events_.Add(session, event));
    return id;
  };
  const ArtifactId id =
      TRY(database_.Transaction<ArtifactId>([&](Session& session) -> Result<ArtifactId> {
        const ArtifactId published = TRY(publish(session));
        // This comes last, because sharing begins with the newest version.
        if (publication.shared) TRY(SetShared(session, published, true));
        return published;
      }));
  if (warnings != nullptr) warnings->insert(warnings->end(), dropped.begin(), dropped.end());
  return Find(id);
}

}  // namespace sf::store
