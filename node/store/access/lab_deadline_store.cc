// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/lab_deadline_store.h"

#include "node/store/access/namespace_limits.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

constexpr std::int64_t kMaxDeadlines = 1000;

constexpr std::string_view kRowOfFile =
    "lab_deadlines WHERE namespace = ? AND name_hash = SHA2(?, 256)";
constexpr std::string_view kFileIsDue =
    "delete_at <= UNIX_TIMESTAMP(NOW(6)) AND NOT EXISTS (SELECT 1 FROM apply_locks k"
    " WHERE k.namespace = lab_deadlines.namespace AND k.expires_at > UNIX_TIMESTAMP(NOW(6)))";

}  // namespace

Result<void> LabDeadlineStore::Set(const LabFile& file, std::int64_t seconds) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNamespace(session, file.owner));
    const bool had_deadline =
        TRY(session.Execute(fmt::format("DELETE FROM {}", kRowOfFile), file.owner, file.name)) > 0;
    if (seconds == 0) {
      if (!had_deadline) return {};
      return events_.Add(session, {Action::kLabDeadlineRemoved, file.owner, {{"name", file.name}}});
    }
    const auto others =
        TRY(session.Query("SELECT COUNT(*) FROM lab_deadlines WHERE namespace = ?", file.owner));
    if (others.at(0).Integer(0) >= kMaxDeadlines) {
      return Fail(Code::kNoCapacity, "namespace {} already has {} lab files with a deadline",
                  file.owner, kMaxDeadlines);
    }
    TRY(session.Execute(
        "INSERT INTO lab_deadlines (namespace, name_hash, name, delete_after, delete_at)"
        " VALUES (?, SHA2(?, 256), ?, ?, UNIX_TIMESTAMP(NOW(6)) + ?)",
        file.owner, file.name, file.name, seconds, seconds));
    return events_.Add(
        session,
        {Action::kLabDeadlineSet, file.owner, {{"name", file.name}, {"seconds", seconds}}});
  });
}

Result<std::vector<LabDeadlineView>> LabDeadlineStore::List(const NamespaceId& owner) const {
  std::vector<LabDeadlineView> deadlines;
  for (const Row& row : TRY(database_.Query("SELECT name, delete_after, delete_at FROM "
                                            "lab_deadlines WHERE namespace = ? ORDER BY name",
                                            owner)))
    deadlines.push_back({row.Text(0), row.Integer(1), row.Real(2)});
  return deadlines;
}

Result<void> LabDeadlineStore::RemoveAll(const NamespaceId& owner) {
  TRY(database_.Execute("DELETE FROM lab_deadlines WHERE namespace = ?", owner));
  return {};
}

Result<std::vector<LabFile>> LabDeadlineStore::Due() const {
  std::vector<LabFile> files;
  for (const Row& row : TRY(database_.Query(
           fmt::format("SELECT namespace, name FROM lab_deadlines WHERE {}", kFileIsDue))))
    files.push_back({NamespaceId(row.Text(0)), row.Text(1)});
  return files;
}

Result<bool> LabDeadlineStore::RemoveIfDue(const LabFile& file) {
  return database_.Transaction<bool>([&](Session& session) -> Result<bool> {
    const auto removed = TRY(session.Execute(
        fmt::format("DELETE FROM {} AND {}", kRowOfFile, kFileIsDue), file.owner, file.name));
    if (removed == 0) return false;
    TRY(events_.Add(session, {Action::kLabExpired, file.owner, {{"name", file.name}}}));
    return true;
  });
}

}  // namespace sf::store
