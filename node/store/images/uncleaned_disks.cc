// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/uncleaned_disks.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "node/base/json_text.h"

namespace sf::store {
namespace {

/// SQL for whether the blob `b` has user data that the namespace `n` is responsible for.
constexpr std::string_view kHasManagedUserData =
    "b.user_data_of <> '' AND (n.name IN ('system', b.user_data_of)"
    " OR EXISTS (SELECT 1 FROM namespace_children c"
    "  WHERE c.namespace = b.user_data_of AND c.parent = n.name)"
    " OR EXISTS (SELECT 1 FROM namespace_trust t"
    "  WHERE t.namespace = b.user_data_of AND t.trusted = n.name))";

bool IsBlankDataDisk(const Instance& instance, std::string_view device) {
  const auto first = std::ranges::find(instance.disks, "disk", &InstanceDisk::type);
  const auto disk = std::ranges::find(instance.disks, device, &InstanceDisk::device);
  return disk != instance.disks.end() && disk != first && disk->url.empty();
}

}  // namespace

Result<void> NoteIfUncleaned(Database& database, const BlobId& blob, const Instance& instance,
                             std::string_view device) {
  if (IsBlankDataDisk(instance, device)) return {};
  NamespaceId owner = UserDataOwnerOf(instance);
  for (const InstanceDisk& disk : instance.disks) {
    if (!owner.empty() || disk.blob.empty()) continue;
    for (const Row& row :
         TRY(database.Query("SELECT user_data_of FROM blobs WHERE uuid = ?", disk.blob)))
      owner = NamespaceId(row.Text(0));
  }
  if (owner.empty()) return {};
  TRY(database.Execute("UPDATE blobs SET user_data_of = ? WHERE uuid = ?", owner, blob));
  return {};
}

Result<void> NoteIfGivesAccess(Session& session, const InstanceId& instance,
                               const nlohmann::json& commands) {
  const std::string text = JsonText(commands);
  if (!text.contains("authorized_keys") && !text.contains("chpasswd")) return {};
  TRY(
      session.Execute("UPDATE instances SET spec = JSON_SET(spec, '$.user_data_of', namespace),"
                      " version = version + 1 WHERE uuid = ?",
                      instance));
  return {};
}

Result<void> NoteCleaned(Database& database, const BlobId& blob, const NamespaceId& builder) {
  TRY(database.Execute(fmt::format("UPDATE blobs b JOIN namespaces n ON n.name = ?"
                                   " SET b.user_data_of = '' WHERE b.uuid = ? AND {}",
                                   kHasManagedUserData),
                       builder, blob));
  return {};
}

Result<void> CheckSharesNoUserData(Session& session, const ArtifactId& artifact,
                                   ArtifactChange change) {
  const auto rows = TRY(session.Query(
      fmt::format("SELECT a.type, a.source_url, b.uuid FROM artifacts a"
                  " JOIN namespaces n ON n.name = a.namespace"
                  " JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
                  " JOIN blobs b ON b.uuid = v.blob_uuid"
                  " WHERE a.uuid = ? AND (a.shared OR a.shared_with_children) AND v.version_index ="
                  " (SELECT MAX(version_index) FROM artifact_versions WHERE artifact_uuid = a.uuid)"
                  " AND {}",
                  kHasManagedUserData),
      artifact));
  if (rows.empty()) return {};
  const std::string& url = rows[0].Text(1);
  const bool is_label = rows[0].Text(0) == "label";
  const std::string name = is_label ? url.substr(url.rfind('/') + 1) : "NAME";
  constexpr std::string_view kCause =
      "may still have the user data, passwords or SSH keys of the instance that it came from";
  if (change == ArtifactChange::kNewVersion) {
    return Fail(Code::kConflict,
                "the new version of {0} cannot be shared, because it {1}; save it as {2}-raw, and "
                "clean that with: sf build {2} {2}-raw -- true",
                url, kCause, name);
  }
  return Fail(Code::kConflict,
              "{} cannot be shared, because it {}; clean it first: sf build {} {} -- true", url,
              kCause, name, is_label ? name : "sf://blob/" + rows[0].Text(2));
}

}  // namespace sf::store
