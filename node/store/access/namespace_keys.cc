// SPDX-License-Identifier: Apache-2.0
// The keys of namespaces, and their trust.
#include <algorithm>

#include "node/base/uuid.h"
#include "node/model/person.h"
#include "node/store/access/grant_store.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/access/namespace_rows.h"
#include "node/store/access/namespace_store.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

/// Returns the nonce that it had, or an empty text if there is no such key.
Result<std::string> RemoveKey(Session& session, const NamespaceId& name, const std::string& key) {
  for (const char* const table : {"namespace_keys", "lesser_keys"}) {
    const std::string rows = fmt::format("FROM {} WHERE namespace = ? AND name = ?", table);
    const auto found = TRY(session.Query("SELECT nonce " + rows + " FOR UPDATE", name, key));
    if (found.empty()) continue;
    TRY(EndGrant(session, found[0].Text(0)));
    TRY(session.Execute("DELETE " + rows, name, key));
    return found[0].Text(0);
  }
  return "";
}

Result<void> KeepGrantor(Session& session, const std::string& old_nonce, const std::string& nonce) {
  TRY(
      session.Execute("UPDATE grants n JOIN grants o ON o.id = ? SET n.by_id = o.by_id, "
                      "n.through_id = o.through_id,"
                      " n.by_namespace = o.by_namespace, n.by_key = o.by_key WHERE n.id = ?",
                      old_nonce, nonce));
  return {};
}

}  // namespace

Result<void> InsertKey(Session& session, const NamespaceId& name, const NamespaceKey& key,
                       const Grantor& by) {
  TRY(LockGrantor(session, name, by));
  const auto replaced = TRY(RemoveKey(session, name, key.name));
  TRY(AddGrant(session, name, key.nonce, by, replaced));
  if (key.IsLesser()) {
    TRY(session.Execute(
        "INSERT INTO lesser_keys (namespace, name, hash, nonce, read_only,"
        " expires_at, created_at) VALUES (?, ?, ?, ?, ?, ?, UNIX_TIMESTAMP())",
        name, key.name, key.hash, key.nonce, key.read_only ? 1 : 0, key.expires_at));
  } else {
    TRY(session.Execute(
        "INSERT INTO namespace_keys (namespace, name, hash, nonce, made_on, created_at)"
        " VALUES (?, ?, ?, ?, '', UNIX_TIMESTAMP())",
        name, key.name, key.hash, key.nonce));
  }
  return {};
}

Result<void> NamespaceStore::PutKey(const NamespaceId& name, const NamespaceKey& key,
                                    const Grantor& by) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNamespace(session, name));
    const auto same_name = TRY(session.Query(
        "SELECT nonce, 0, 0 FROM namespace_keys WHERE namespace = ? AND name = ? UNION ALL"
        " SELECT nonce, read_only, expires_at FROM lesser_keys WHERE namespace = ? AND name = ?",
        name, key.name, name, key.name));
    TRY(InsertKey(session, name, key, by));
    for (const Row& old : same_name) {
      // A person gets no new secret, so with the same rights she still owes her access to the
      // inviter.
      if (IsPerson(key.name) && (old.Integer(1) != 0) == key.read_only &&
          old.Integer(2) == key.expires_at)
        TRY(KeepGrantor(session, old.Text(0), key.nonce));
    }
    TRY(Record(session, name, same_name.empty() ? Action::kKeyAdded : Action::kKeyReplaced,
               {{"key", key.name}, {"read_only", key.read_only}, {"expires_at", key.expires_at}}));
    return NoteNamespaceChange(session, name);
  });
}

Result<void> NamespaceStore::DeleteKey(const NamespaceId& name, const std::string& key) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    if (TRY(RemoveKey(session, name, key)).empty())
      return Fail(Code::kNotFound, "key {} of namespace {} not found", key, name);
    TRY(Record(session, name, Action::kKeyDeleted, {{"key", key}}));
    return NoteNamespaceChange(session, name);
  });
}

Result<std::vector<NamespaceKey>> NamespaceStore::Keys(const NamespaceId& name) const {
  const auto rows = TRY(database_.Query(
      "SELECT '', '', '', 0, 0 FROM namespaces WHERE name = ? AND state = 'created'"
      " UNION ALL SELECT name, hash, nonce, 0, 0 FROM namespace_keys WHERE namespace = ?"
      " UNION ALL SELECT l.name, l.hash, l.nonce, l.read_only, l.expires_at FROM lesser_keys l"
      " WHERE l.namespace = ? ORDER BY 1",
      name, name, name));
  if (rows.empty() || !rows.front().Text(0).empty()) {
    return Fail(Code::kNotFound, "namespace {} not found", name);
  }
  std::vector<NamespaceKey> keys;
  for (const Row& row : rows) {
    if (row.Text(0).empty()) continue;
    keys.push_back({row.Text(0), row.Text(1), row.Text(2), row.Integer(3) != 0, row.Integer(4)});
  }
  return keys;
}

// Locks both rows, so that neither namespace is deleted and created again meanwhile.
Result<void> NamespaceStore::Trust(const NamespaceId& name, const NamespaceId& other,
                                   const Grantor& by) {
  constexpr std::size_t kIdBytes = 16;
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNamespace(session, std::min(name, other)));
    TRY(LockNamespace(session, std::max(name, other)));
    const auto known = TRY(session.Query(
        "SELECT 1 FROM namespace_trust WHERE namespace = ? AND trusted = ?", name, other));
    if (!known.empty()) return {};
    const std::string grant = RandomHex(kIdBytes);
    TRY(LockGrantor(session, name, by));
    TRY(AddGrant(session, name, grant, by));
    TRY(session.Execute(
        "INSERT INTO namespace_trust (namespace, trusted, grant_id) VALUES (?, ?, ?)", name, other,
        grant));
    TRY(Record(session, name, Action::kTrustAdded, {{"trusted", other.value}}));
    return NoteNamespaceChange(session, name);
  });
}

Result<void> NamespaceStore::EndTrust(const NamespaceId& name, const NamespaceId& other) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNamespace(session, name));
    for (const Row& row : TRY(session.Query(
             "SELECT grant_id FROM namespace_trust WHERE namespace = ? AND trusted = ?", name,
             other)))
      TRY(EndGrant(session, row.Text(0)));
    const auto ended = TRY(session.Execute(
        "DELETE FROM namespace_trust WHERE namespace = ? AND trusted = ?", name, other));
    if (ended == 0) {
      return Fail(Code::kNotFound, "namespace {:.63} not found among the trusted namespaces of {}",
                  other, name);
    }
    TRY(Record(session, name, Action::kTrustRemoved, {{"trusted", other.value}}));
    return NoteNamespaceChange(session, name);
  });
}

Result<std::map<NamespaceId, std::set<NamespaceId>>> NamespaceStore::TrustedBy() const {
  std::map<NamespaceId, std::set<NamespaceId>> trusted_by;
  for (const Row& row : TRY(database_.Query("SELECT trusted, namespace FROM namespace_trust"))) {
    trusted_by[NamespaceId(row.Text(0))].emplace(row.Text(1));
  }
  return trusted_by;
}

}  // namespace sf::store
