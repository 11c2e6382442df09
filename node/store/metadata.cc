// SPDX-License-Identifier: Apache-2.0
#include "node/store/metadata.h"

#include <algorithm>

#include "node/store/store.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

// Limited, because the metadata is sent with every listing.
constexpr std::size_t kMaxMetadataBytes = std::size_t{1} << 20;
constexpr std::size_t kMaxDeletedMetadataBytes = 4096;
constexpr std::int64_t kMaxUnusedBlobMetadataBytes = std::int64_t{16} << 20;

using nlohmann::json;

Action ActionOf(const std::optional<json>& value) {
  return value ? Action::kMetadataSet : Action::kMetadataDeleted;
}

/// Returns the statement that reads an object's metadata, and whether the object is deleted.
std::string LockingSelect(const MetadataTable& where) {
  return fmt::format("SELECT metadata, {} FROM {} WHERE {} = ? FOR UPDATE",
                     where.limits_deleted ? "state = 'deleted'" : "FALSE", where.table,
                     where.key_column);
}

Result<json> ParseMetadata(const std::vector<Row>& rows, const MetadataTable& where,
                           const std::string& object) {
  if (rows.empty()) return Fail(Code::kNotFound, "{} {} not found", where.noun, object);
  json metadata = json::parse(rows.front().Text(0), nullptr, /*allow_exceptions=*/false);
  if (!metadata.is_object()) {
    return Fail(Code::kInternal, "the metadata of {} {} is corrupt", where.noun, object);
  }
  return metadata;
}

Result<std::string> ChangedMetadata(const std::vector<Row>& rows, const MetadataTable& where,
                                    const std::string& object, const std::string& key,
                                    const std::optional<json>& value) {
  json metadata = TRY(ParseMetadata(rows, where, object));
  if (value) {
    metadata[key] = *value;
  } else {
    metadata.erase(key);
  }
  std::string text = metadata.dump();
  if (text.size() > kMaxMetadataBytes) {
    return Fail(Code::kInvalid, "the metadata of {} {} would be {} bytes; the maximum is {}",
                where.noun, object, text.size(), kMaxMetadataBytes);
  }
  return text;
}

/// A blob outlives its artifacts, and then counts for no quota.
Result<void> CheckUnusedBlobMetadata(Session& session, const NamespaceId& holder) {
  const auto unused = TRY(session.Query(
      "SELECT SUM(LENGTH(m.metadata)) FROM blob_metadata m WHERE m.namespace = ? AND NOT EXISTS"
      " (SELECT 1 FROM artifact_versions v JOIN artifacts a ON a.uuid = v.artifact_uuid"
      " WHERE v.blob_uuid = m.blob_uuid AND a.namespace = m.namespace AND a.live = 1)",
      holder));
  if (unused.at(0).Integer(0) <= kMaxUnusedBlobMetadataBytes) return {};
  return Fail(Code::kNoCapacity,
              "namespace {} has over {} MiB of metadata on blobs without an artifact; until these "
              "expire, within a day, a blob's metadata cannot grow past {} bytes",
              holder, kMaxUnusedBlobMetadataBytes >> 20, kMaxDeletedMetadataBytes);
}

}  // namespace

Result<void> UpdateMetadata(Store& store, const MetadataTable& where, const std::string& object,
                            const std::string& key, const std::optional<json>& value) {
  const std::string select = LockingSelect(where);
  const std::string update =
      fmt::format("UPDATE {} SET metadata = ?, version = version + 1 WHERE {} = ?", where.table,
                  where.key_column);
  return store.database.Transaction<void>([&](Session& session) -> Result<void> {
    const auto rows = TRY(session.Query(select, object));
    const std::string text = TRY(ChangedMetadata(rows, where, object, key, value));
    if (value && rows[0].Integer(1) != 0 && text.size() > kMaxDeletedMetadataBytes) {
      return Fail(Code::kInvalid, "{} {} is deleted, so its metadata is limited to {} bytes",
                  where.noun, object, kMaxDeletedMetadataBytes);
    }
    TRY(session.Execute(update, text, object));
    if (where.noun == kBlobMetadata.noun) return {};  // It has no owner.
    return store.events.Add(session,
                            {ActionOf(value), {std::string(where.noun), object}, {{"key", key}}});
  });
}

Result<bool> EditMetadata(Store& store, const MetadataTable& where, const std::string& object,
                          const std::string& key, const std::function<json(const json&)>& edit) {
  const std::string select = LockingSelect(where);
  bool has_changed = false;
  TRY(store.Together(Finish::kCommit, [&](Store& within) -> Result<void> {
    const auto rows = TRY(within.database.Query(select, object));
    const json before = TRY(ParseMetadata(rows, where, object)).value(key, json());
    // A rebuild may just have copied the metadata to a successor, which a repeated request finds.
    if (rows.front().Integer(1) != 0)
      return Fail(Code::kNotReady, "{} {} was modified concurrently; try again", where.noun,
                  object);
    const json after = edit(before);
    has_changed = after != before;
    if (!has_changed) return {};
    return UpdateMetadata(within, where, object, key,
                          after.is_null() ? std::nullopt : std::make_optional(after));
  }));
  return has_changed;
}

Result<void> UpdateBlobMetadata(Store& store, const std::string& blob, const NamespaceId& holder,
                                const json& initial, const std::string& key,
                                const std::optional<json>& value) {
  return store.database.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute(
        "INSERT INTO blob_metadata (blob_uuid, namespace, metadata) VALUES (?, ?, ?)"
        " ON DUPLICATE KEY UPDATE namespace = namespace",
        blob, holder, initial.dump()));
    const std::string row = " WHERE blob_uuid = ? AND namespace = ?";
    const auto rows = TRY(session.Query("SELECT metadata FROM blob_metadata" + row, blob, holder));
    const std::string text = TRY(ChangedMetadata(rows, kBlobMetadata, blob, key, value));
    TRY(session.Execute("UPDATE blob_metadata SET metadata = ?" + row, text, blob, holder));
    if (text.size() > std::max(kMaxDeletedMetadataBytes, rows[0].Text(0).size()))
      TRY(CheckUnusedBlobMetadata(session, holder));
    return store.events.Add(
        session, {ActionOf(value), holder, {{"key", key}, {"blob_uuid", fmt::to_string(blob)}}});
  });
}

Result<void> DropLargeMetadata(Session& session, const MetadataTable& where,
                               const std::string& object) {
  TRY(session.Execute(
      fmt::format("UPDATE {} SET metadata = '{{}}' WHERE {} = ? AND LENGTH(metadata) > ?",
                  where.table, where.key_column),
      object, kMaxDeletedMetadataBytes));
  return {};
}

}  // namespace sf::store
