// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/grant_store.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "node/model/person.h"
#include "node/store/row_lock.h"

namespace sf::store {
namespace {

/// Holds the grants that a search has reached.
struct Descendants {
  std::set<std::string> ids;
  std::set<NamespaceId> namespaces;
};

Grantor GrantorAt(const Row& row, std::size_t column) {
  return {NamespaceId(row.Text(column)), row.Text(column + 1)};
}

Result<std::vector<KeyHistory>> SelectKeys(Session& session, const NamespaceId& name) {
  std::vector<KeyHistory> keys;
  for (const Row& row : TRY(session.Query(
           "SELECT k.name, k.nonce, k.read_only, k.expires_at, k.created_at, g.by_namespace,"
           " g.by_key, g.last_used_at FROM (SELECT name, nonce, 0 AS read_only, 0 AS expires_at,"
           " created_at FROM namespace_keys WHERE namespace = ?"
           " UNION ALL SELECT name, nonce, read_only, expires_at, created_at FROM lesser_keys"
           " WHERE namespace = ?) k"
           " LEFT JOIN grants g ON g.id = k.nonce ORDER BY k.name",
           name, name))) {
    keys.push_back({.name_space = name,
                    .key = {row.Text(0), "", row.Text(1), row.Integer(2) != 0, row.Integer(3)},
                    .set_at = row.Integer(4),
                    .set_by = GrantorAt(row, 5),
                    .last_used_at = row.Integer(7)});
  }
  return keys;
}

/// Returns the nonce of a key's first secret.
Result<std::string> FirstIdOf(Session& session, const std::string& nonce) {
  const auto rows = TRY(session.Query("SELECT first_id FROM grants WHERE id = ?", nonce));
  return rows.empty() ? nonce : rows[0].Text(0);
}

// A recursive query would be cut off at the server's limit of iterations, and a long chain of keys
// could then hide its end.
Result<Descendants> FindDescendants(Session& session, const std::vector<Row>& roots,
                                    std::string spared) {
  constexpr std::size_t kBatch = 64;
  std::vector<Parameter> open;
  open.reserve(roots.size());
  for (const Row& row : roots) {
    open.emplace_back(row.Text(0));
    if (row.Text(0) == spared) spared.clear();
  }

  const std::string marks = fmt::format("{}", fmt::join(std::string(kBatch, '?'), ","));
  const std::string sql = fmt::format(
      "SELECT id, namespace, by_id FROM grants WHERE by_id IN ({0})"
      " UNION ALL SELECT id, namespace, by_id FROM grants WHERE through_id IN ({0})",
      marks);
  Descendants found;
  for (std::size_t next = 0; next < open.size();) {
    // A short batch repeats its last id, so that only one statement is prepared.
    std::vector<Parameter> values;
    values.reserve(2 * kBatch);
    for (std::size_t i = 0; i < 2 * kBatch; ++i)
      values.push_back(open[std::min(next + (i % kBatch), open.size() - 1)]);
    next = std::min(next + kBatch, open.size());
    for (const Row& row : TRY(session.QueryBound(sql, values))) {
      if (!spared.empty() && row.Text(2) == spared) continue;
      if (found.ids.insert(row.Text(0)).second) open.emplace_back(row.Text(0));
      found.namespaces.emplace(row.Text(1));
    }
  }
  return found;
}

Result<void> AddLiveGrants(Session& session, const NamespaceId& name,
                           const std::set<std::string>& ids, KeyGrants& grants) {
  for (KeyHistory& one : TRY(SelectKeys(session, name))) {
    if (ids.contains(one.key.nonce)) grants.keys.push_back(std::move(one));
  }
  for (const Row& row : TRY(session.Query(
           "SELECT g.id, t.trusted, g.by_namespace, g.by_key FROM namespace_trust t"
           " JOIN grants g ON g.id = t.grant_id WHERE t.namespace = ? ORDER BY t.trusted",
           name))) {
    if (ids.contains(row.Text(0)))
      grants.trusts.push_back({name, NamespaceId(row.Text(1)), GrantorAt(row, 2)});
  }
  return {};
}

}  // namespace

Result<void> LockGrantor(Session& session, const NamespaceId& name, const Grantor& by) {
  if (by.nonce.empty()) return {};
  TRY(LockRow(session, kNamespaceRows, kSystemNamespace));
  const auto rows = TRY(session.Query(
      "SELECT 1 FROM (SELECT namespace FROM namespace_keys WHERE namespace = ? AND nonce = ?"
      " UNION SELECT namespace FROM lesser_keys WHERE namespace = ? AND nonce = ?) k"
      " WHERE k.namespace IN (?, ?)"
      " OR k.namespace IN (SELECT parent FROM namespace_children WHERE namespace = ?)"
      " OR k.namespace IN (SELECT trusted FROM namespace_trust WHERE namespace = ?)",
      by.name_space, by.nonce, by.name_space, by.nonce, kSystemNamespace, name, name, name));
  if (!rows.empty()) return {};
  return Fail(Code::kUnauthorized, "key {} has just lost its access to {}", by.key_name, name);
}

Result<void> AddGrant(Session& session, const NamespaceId& name, const std::string& id,
                      const Grantor& by, const std::string& replaced) {
  const std::string first = replaced.empty() ? id : TRY(FirstIdOf(session, replaced));
  // Real keys have no spaces in their names.
  const Grantor known = by.name_space.empty() ? Grantor{kSystemNamespace, "root by sf-node"} : by;
  TRY(session.Execute(
      "REPLACE INTO grants (id, first_id, namespace, by_id, by_namespace, by_key, through_id)"
      " VALUES (?, ?, ?, ?, ?, ?, COALESCE((SELECT grant_id FROM namespace_trust"
      " WHERE namespace = ? AND trusted = ?), ''))",
      id, first, name, known.nonce, known.name_space, known.key_name, name, known.name_space));
  return {};
}

Result<void> EndGrant(Session& session, const std::string& id) {
  TRY(session.Execute("UPDATE grants SET ended_at = UNIX_TIMESTAMP() WHERE id = ?", id));
  return {};
}

Result<void> EndGrantsOf(Session& session, const NamespaceId& name) {
  for (const Row& row :
       TRY(session.Query("SELECT grant_id FROM namespace_trust WHERE trusted = ?", name)))
    TRY(EndGrant(session, row.Text(0)));
  TRY(session.Execute(
      "UPDATE grants SET ended_at = UNIX_TIMESTAMP() WHERE namespace = ? AND ended_at = 0", name));
  return {};
}

Result<void> GrantStore::Lock() { return LockRow(database_, kNamespaceRows, kSystemNamespace); }

Result<std::vector<KeyHistory>> GrantStore::ListKeys(const NamespaceId& name) const {
  return database_.OnOneConnection<std::vector<KeyHistory>>(
      [&](Session& session) { return SelectKeys(session, name); });
}

Result<KeyGrants> GrantStore::FindGrantsOf(const NamespaceId& name, const std::string& key,
                                           const NamespaceScope& among,
                                           const std::string& spared) const {
  return database_.OnOneConnection<KeyGrants>([&](Session& session) -> Result<KeyGrants> {
    KeyGrants grants;
    std::string nonce;
    for (const KeyHistory& one : TRY(SelectKeys(session, name))) {
      if (one.key.name == key) {
        nonce = one.key.nonce;
      } else if (one.set_by.name_space.empty()) {
        grants.untraced_keys.push_back(one.key.name);
      }
    }
    if (nonce.empty()) return Fail(Code::kNotFound, "key {} of namespace {} not found", key, name);
    const std::string first = TRY(FirstIdOf(session, nonce));
    const auto search = [&](bool with_earlier_keys) -> Result<Descendants> {
      const auto secrets = TRY(session.Query(
          "SELECT id FROM grants WHERE first_id = ? UNION SELECT by_id FROM grants WHERE by_id = ?"
          " UNION SELECT by_id FROM grants WHERE ? AND by_namespace = ? AND by_key = ?",
          first, first, with_earlier_keys, name, key));
      return FindDescendants(session, secrets, spared);
    };
    // An earlier key of this name had the same holder if it is a person's, or has led to this one.
    Descendants found = TRY(search(/*with_earlier_keys=*/true));
    if (!IsPerson(key) && !found.ids.contains(first))
      found = TRY(search(/*with_earlier_keys=*/false));
    found.ids.erase(nonce);  // It may have replaced its own secret.
    for (const NamespaceId& space : found.namespaces) {
      if (among.Contains(space)) TRY(AddLiveGrants(session, space, found.ids, grants));
    }
    return grants;
  });
}

Result<KeyGrants> GrantStore::FindGrantsOfPerson(const std::string& email,
                                                 const std::string& spared) const {
  return database_.OnOneConnection<KeyGrants>([&](Session& session) -> Result<KeyGrants> {
    const auto hers =
        TRY(session.Query("SELECT DISTINCT by_id FROM grants WHERE by_key = ?", email));
    const Descendants found = TRY(FindDescendants(session, hers, spared));
    KeyGrants grants;
    for (const NamespaceId& space : found.namespaces)
      TRY(AddLiveGrants(session, space, found.ids, grants));
    return grants;
  });
}

Result<std::int64_t> GrantStore::RecordUse(const NamespaceId& name, const std::string& nonce,
                                           std::int64_t time) {
  const auto rows = TRY(database_.Query("SELECT last_used_at FROM grants WHERE id = ?", nonce));
  if (!rows.empty() && rows[0].Integer(0) > time - kKeyUsePeriod) return rows[0].Integer(0);
  TRY(database_.Execute(
      "INSERT INTO grants (id, first_id, namespace, last_used_at) VALUES (?, ?, ?, ?)"
      " ON DUPLICATE KEY UPDATE last_used_at = IF(last_used_at > ?, last_used_at, ?)",
      nonce, nonce, name, time, time - kKeyUsePeriod, time));
  return time;
}

Result<std::int64_t> GrantStore::Reap(double age_s, int limit) {
  // For NOT EXISTS, MariaDB would read the whole table.
  const auto rows = TRY(database_.Query(
      "SELECT id FROM grants g WHERE ended_at > 0 AND ended_at < UNIX_TIMESTAMP() - ?"
      " AND (SELECT 1 FROM grants k WHERE k.by_id = g.id LIMIT 1) IS NULL"
      " AND (SELECT 1 FROM grants t WHERE t.through_id = g.id LIMIT 1) IS NULL LIMIT ?",
      age_s, limit));
  for (const Row& row : rows)
    TRY(database_.Execute("DELETE FROM grants WHERE id = ?", row.Text(0)));
  return std::ssize(rows);
}

}  // namespace sf::store
