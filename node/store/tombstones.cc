// SPDX-License-Identifier: Apache-2.0
#include "node/store/tombstones.h"

namespace sf::store {

Result<void> AddTombstone(Session& session, const std::string& object) {
  TRY(session.Execute("REPLACE INTO tombstones VALUES (?, UNIX_TIMESTAMP(NOW(6)))", object));
  return {};
}

Result<void> RemoveTombstone(Session& session, const std::string& object) {
  TRY(session.Execute("DELETE FROM tombstones WHERE object = ?", object));
  return {};
}

Result<bool> HasTombstone(Database& database, const std::string& object, double age_s) {
  const auto rows = TRY(database.Query(
      "SELECT 1 FROM tombstones WHERE object = ? AND ended_at > UNIX_TIMESTAMP(NOW(6)) - ?", object,
      age_s));
  return !rows.empty();
}

Result<std::int64_t> PruneTombstones(Database& database, double age_s, int limit) {
  return database.Execute(
      "DELETE FROM tombstones WHERE ended_at < UNIX_TIMESTAMP(NOW(6)) - ? LIMIT ?", age_s, limit);
}

Result<void> DistrustDeadlines(Database& database) {
  TRY(database.Execute(
      "REPLACE INTO cluster (name, value) SELECT 'restored_at', UNIX_TIMESTAMP(NOW(6))"
      " FROM instances WHERE delete_at > 0 OR spec LIKE '%created_stopped%' LIMIT 1"));
  return {};
}

Result<bool> MayLackChanges(Database& database, const std::string& instance) {
  const auto rows = TRY(database.Query(
      fmt::format("SELECT 1 FROM instances WHERE uuid = ? AND {}", kDeadlineIsDistrusted),
      instance));
  return !rows.empty();
}

}  // namespace sf::store
