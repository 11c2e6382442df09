// SPDX-License-Identifier: Apache-2.0
// Shares artifacts with other namespaces, and records their downloads.
#include "node/store/images/artifact_store.h"
#include "node/store/images/uncleaned_disks.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

/// Call before sharing an artifact. Its older versions may contain what the owner has removed for
/// that very purpose, such as a secret. It does nothing if a version is shared already.
Result<void> KeepOlderVersionsPrivate(Session& session, const ArtifactId& id) {
  const auto unshared = TRY(session.Query(
      "SELECT 1 FROM artifacts a WHERE uuid = ? AND (NOT (shared OR shared_with_children)"
      " OR shared_from > (SELECT MAX(version_index) FROM artifact_versions"
      " WHERE artifact_uuid = a.uuid)) FOR UPDATE",
      id));
  if (unshared.empty()) return {};
  const Row versions =
      TRY(session.Query(
              "SELECT COUNT(*), MAX(version_index) FROM artifact_versions WHERE artifact_uuid = ?",
              id))
          .at(0);
  const bool has_older = versions.Integer(0) > 1;
  TRY(session.Execute("UPDATE artifacts SET shared_from = ? WHERE uuid = ?",
                      has_older ? versions.Integer(1) : 0, id));
  return {};
}

}  // namespace

Result<void> ArtifactStore::Share(const ArtifactId& id, bool shared) {
  return database_.Transaction<void>(
      [&](Session& session) { return SetShared(session, id, shared); });
}

Result<void> ArtifactStore::ShareWithChildren(const ArtifactId& id, bool shared) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    if (shared) TRY(KeepOlderVersionsPrivate(session, id));
    const auto changed =
        TRY(session.Execute("UPDATE artifacts SET shared_with_children = ?, version = version + 1"
                            " WHERE uuid = ? AND shared_with_children <> ?",
                            shared ? 1 : 0, id, shared ? 1 : 0));
    if (shared) TRY(CheckSharesNoUserData(session, id, ArtifactChange::kShared));
    if (changed == 0) return {};
    return events_.Add(session, {shared ? Action::kArtifactShared : Action::kArtifactUnshared,
                                 id,
                                 {{"with_children", true}}});
  });
}

Result<std::vector<Sharing>> ArtifactStore::ListShared() const {
  return SelectRecords<Sharing>(database_, "a",
                                fmt::format("({}) a ORDER BY a.uuid", kSelectShared), {});
}

Result<void> ArtifactStore::RecordDownload(const BlobId& blob, const NamespaceScope& among,
                                           bool is_part) {
  constexpr double kLongestPause = 3600;
  Where where;
  where.And("v.blob_uuid = ?", std::optional(blob));
  where.And("a.live = 1 AND a.source_url LIKE 'sf://%' AND a.source_url NOT LIKE 'sf://blob/%'");
  where.AndIn("a.namespace", among);
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (const Row& row :
         TRY(session.QueryBound("SELECT DISTINCT a.uuid FROM artifact_versions v JOIN artifacts a"
                                " ON a.uuid = v.artifact_uuid WHERE " +
                                    where.sql + " ORDER BY a.uuid",
                                where.values))) {
      // Parts may be requested in parallel.
      TRY(LockRow(session, kArtifactRows, row.Text(0)));
      const NewEvent event{
          Action::kArtifactDownloaded, ArtifactId(row.Text(0)), {{"blob_uuid", blob.value}}};
      if (!is_part || !TRY(WasJustAdded(session, event, kLongestPause)))
        TRY(events_.Add(session, event));
    }
    return {};
  });
}

Result<void> ArtifactStore::SetShared(Session& session, const ArtifactId& id, bool shared) {
  if (shared) TRY(KeepOlderVersionsPrivate(session, id));
  const auto changed = TRY(session.Execute(
      "UPDATE artifacts SET shared = ?, version = version + 1 WHERE uuid = ? AND shared <> ?",
      shared ? 1 : 0, id, shared ? 1 : 0));
  if (shared) TRY(CheckSharesNoUserData(session, id, ArtifactChange::kShared));
  if (changed == 0) return {};
  return events_.Add(session, {shared ? Action::kArtifactShared : Action::kArtifactUnshared, id});
}

}  // namespace sf::store
