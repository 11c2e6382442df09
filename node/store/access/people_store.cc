// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/people_store.h"

#include "node/store/access/namespace_rows.h"
#include "node/store/nodes/cluster_store.h"
#include "node/store/row_lock.h"
#include "node/types/action.h"

namespace sf::store {

Result<SsoProvider> PeopleStore::Provider() const {
  return SsoProvider::Parse(TRY(ClusterStore(database_).GetOrEmpty("sso")));
}

Result<void> PeopleStore::SetProvider(const SsoProvider& provider) {
  constexpr std::size_t kMaxSettingBytes = 4000;
  const std::string setting = provider.ToSetting();
  if (setting.size() > kMaxSettingBytes) {
    return Fail(Code::kInvalid, "the provider's URLs and the client's secret exceed {} bytes",
                kMaxSettingBytes);
  }
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(
        session.Execute("INSERT INTO cluster (name, value) VALUES ('sso', ?)"
                        " ON DUPLICATE KEY UPDATE value = VALUES(value)",
                        setting));
    if (setting.empty()) return events_.Add(session, {Action::kSsoRemoved, kSystemNamespace});
    return events_.Add(session,
                       {Action::kSsoSet,
                        kSystemNamespace,
                        {{"issuer", provider.issuer}, {"email_claim", provider.email_claim}}});
  });
}

Result<std::vector<Membership>> PeopleStore::LockMemberships(const std::string& email) {
  return database_.Transaction<std::vector<Membership>>(
      [&](Session& session) -> Result<std::vector<Membership>> {
        // Every change of a key locks its namespace first.
        for (const Row& row :
             TRY(session.Query("SELECT namespace FROM namespace_keys WHERE name = ?"
                               " UNION SELECT namespace FROM lesser_keys WHERE name = ? ORDER BY 1",
                               email, email)))
          TRY(LockRow(session, kNamespaceRows, row.Text(0)));
        std::vector<Membership> memberships;
        for (const Row& row : TRY(session.Query(
                 "SELECT namespace, hash, nonce, 0, 0 FROM namespace_keys WHERE name = ?"
                 " UNION ALL SELECT namespace, hash, nonce, read_only, expires_at FROM lesser_keys"
                 " WHERE name = ? ORDER BY 1",
                 email, email))) {
          memberships.push_back(
              {NamespaceId(row.Text(0)),
               {email, row.Text(1), row.Text(2), row.Integer(3) != 0, row.Integer(4)}});
        }
        return memberships;
      });
}

Result<void> PeopleStore::Link(const Membership& membership, const std::string& issuer) {
  const NamespaceKey& key = membership.key;
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute(fmt::format("UPDATE {} SET hash = ? WHERE namespace = ? AND name = ?",
                                    key.IsLesser() ? "lesser_keys" : "namespace_keys"),
                        key.hash, membership.name_space, key.name));
    TRY(NoteNamespaceChange(session, membership.name_space));
    return events_.Add(
        session,
        {Action::kPersonLinked, membership.name_space, {{"email", key.name}, {"issuer", issuer}}});
  });
}

Result<void> PeopleStore::AddSshKey(const std::string& email, const AddedSshKey& key) {
  TRY(
      database_.Execute("INSERT INTO added_ssh_keys (email, digest, lineage, name, data, added_at)"
                        " VALUES (?, ?, ?, LEFT(?, 255), ?, UNIX_TIMESTAMP())"
                        " ON DUPLICATE KEY UPDATE added_at = VALUES(added_at)",
                        email, key.digest, key.lineage, Storable(key.name), Storable(key.data)));
  return {};
}

Result<std::vector<AddedSshKey>> PeopleStore::ListSshKeys(const std::string& email) const {
  std::vector<AddedSshKey> keys;
  for (const Row& row :
       TRY(database_.Query("SELECT digest, lineage, name, data, added_at > UNIX_TIMESTAMP() - 3600"
                           " FROM added_ssh_keys WHERE email = ?",
                           email))) {
    keys.push_back(
        {row.Text(0), InstanceId(row.Text(1)), row.Text(2), row.Text(3), row.Integer(4) != 0});
  }
  return keys;
}

Result<void> PeopleStore::DeleteSshKey(const std::string& email, const AddedSshKey& key) {
  TRY(database_.Execute("DELETE FROM added_ssh_keys WHERE email = ? AND digest = ? AND lineage = ?",
                        email, key.digest, key.lineage));
  return {};
}

Result<void> PeopleStore::DeleteSshKeyOfGuest(const AddedSshKey& key) {
  TRY(database_.Execute("DELETE FROM added_ssh_keys WHERE lineage = ? AND digest = ?", key.lineage,
                        key.digest));
  return {};
}

}  // namespace sf::store
