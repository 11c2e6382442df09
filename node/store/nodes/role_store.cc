// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/role_store.h"

namespace sf::store {
Result<RoleStore::Row> RoleStore::Read() const {
  const auto rows =
      TRY(database_.Query("SELECT r.holder, r.term, n.name IS NOT NULL,"
                          " COALESCE(UNIX_TIMESTAMP(NOW(6)) - n.heartbeat, 0), r.kept_until > 0"
                          " FROM roles r LEFT JOIN nodes n ON n.name = r.holder WHERE r.role = ?",
                          kRole));
  if (rows.empty()) return Fail(Code::kNotFound, "role {} has no row", kRole);
  const store::Row& row = rows.front();
  Row read = {.holder = NodeId(row.Text(0)), .term = static_cast<std::uint64_t>(row.Integer(1))};
  if (row.Integer(2) != 0) read.heartbeat_age = row.Real(3);
  read.kept = row.Integer(4) != 0;
  return read;
}

// A heartbeat in the future does not count: the clock was set back after it. The same holds
// for a role that is kept for more than a minute.
Result<void> RoleStore::Claim(const NodeId& self, std::uint64_t term) {
  const auto claimed = TRY(database_.Execute(
      "UPDATE roles SET holder = ?, term = term + 1, changed_at = UNIX_TIMESTAMP(NOW(6)),"
      " kept_until = 0 WHERE role = ? AND term = ? AND (holder IN ('', ?) OR"
      " (kept_until - UNIX_TIMESTAMP(NOW(6))) NOT BETWEEN 0 AND 60 AND NOT EXISTS ("
      "SELECT 1 FROM nodes WHERE name = roles.holder AND state NOT IN ('stopped', 'deleted')"
      " AND heartbeat BETWEEN UNIX_TIMESTAMP(NOW(6)) - ? AND UNIX_TIMESTAMP(NOW(6)) + ?))",
      self, kRole, term, self, kHolderSilence, kHolderSilence));
  if (claimed == 0) {
    return Fail(Code::kConflict, "role {} has moved on from term {}, or its holder lives", kRole,
                term);
  }
  return {};
}

Result<void> RoleStore::HandOver(const NodeId& self, const NodeId& to, std::uint64_t term) {
  const auto moved = TRY(database_.Execute(
      "UPDATE roles SET holder = ?, term = term + 1, changed_at = UNIX_TIMESTAMP(NOW(6)),"
      " kept_until = 0 WHERE role = ? AND term = ? AND holder = ?",
      to, kRole, term, self));
  if (moved == 0) {
    return Fail(Code::kConflict, "role {} is no longer held by {} in term {}", kRole, self, term);
  }
  return {};
}

Result<void> RoleStore::Keep(const NodeId& self, std::uint64_t term, double seconds) {
  const auto kept =
      TRY(database_.Execute("UPDATE roles SET kept_until = UNIX_TIMESTAMP(NOW(6)) + ?"
                            " WHERE role = ? AND term = ? AND holder = ?",
                            seconds, kRole, term, self));
  if (kept > 0) return {};
  return Fail(Code::kConflict, "role {} is no longer held by {} in term {}", kRole, self, term);
}

Result<void> RoleStore::EndKeeping(const NodeId& self) {
  TRY(database_.Execute("UPDATE roles SET kept_until = 0 WHERE role = ? AND holder = ?", kRole,
                        self));
  return {};
}

Result<void> CheckTenure(Session& session, const Tenure& tenure) {
  const auto rows = TRY(session.Query(
      "SELECT 1 FROM roles WHERE role = ? AND holder = ? AND term = ? LOCK IN SHARE MODE",
      RoleStore::kRole, tenure.holder, tenure.term));
  if (!rows.empty()) return {};
  return Fail(Code::kConflict, "role {} is no longer held by {} in term {}", RoleStore::kRole,
              tenure.holder, tenure.term);
}

}  // namespace sf::store
