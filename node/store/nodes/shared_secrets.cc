// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/shared_secrets.h"

#include <algorithm>
#include <vector>

#include "node/base/uuid.h"
#include "node/store/nodes/cluster_store.h"

namespace sf::store {
namespace {

struct SecretSetting {
  SettingName name;
  std::string& value;
};

std::vector<SecretSetting> SecretSettings(SharedSecrets& secrets) {
  return {{"token_secret", secrets.token_secret.used},
          {"token_secret_spare", secrets.token_secret.spare},
          {"database_password", secrets.database_password.used},
          {"database_password_spare", secrets.database_password.spare},
          {"database_identity", secrets.database_identity.used},
          {"database_identity_spare", secrets.database_identity.spare},
          {"authority", secrets.authority.used},
          {"authority_spare", secrets.authority.spare}};
}

std::string WithoutPrivateKey(const std::string& pem) {
  return pem.substr(std::min(pem.find("-----BEGIN CERTIFICATE-----"), pem.size()));
}

}  // namespace

std::string CertificatesOf(const SharedSecret& secret) {
  return WithoutPrivateKey(secret.used) + WithoutPrivateKey(secret.spare);
}

Result<SharedSecrets> ReadSharedSecrets(Database& database) {
  SettingValues stored = TRY(database.OnOneConnection<SettingValues>(ReadAllSettings));
  SharedSecrets secrets{.rotation = stored[kRotation]};
  for (const auto& [name, value] : SecretSettings(secrets)) value = stored[std::string(name.value)];
  return secrets;
}

Result<void> WriteSharedSecrets(Database& database, SharedSecrets& secrets) {
  TRY(ClusterStore(database).GetOrMake(kRotation, ""));
  const std::string next = MakeUuid();
  const auto write = [&](Session& session) -> Result<void> {
    if (TRY(session.Execute("UPDATE cluster SET value = ? WHERE name = ? AND value = ?", next,
                            kRotation, secrets.rotation)) == 0)
      return Fail(Code::kConflict, "another sf-node rotate-secrets is already running");
    for (const auto& [name, value] : SecretSettings(secrets)) {
      TRY(value.empty() ? session.Execute("DELETE FROM cluster WHERE name = ?", name.value)
                        : session.Execute("REPLACE INTO cluster (name, value) VALUES (?, ?)",
                                          name.value, value));
    }
    if (secrets.database_identity.used.empty()) return {};
    // Nodes that do not verify the database have no such row, and get none.
    TRY(session.Execute("UPDATE cluster SET value = ? WHERE name = ?",
                        CertificatesOf(secrets.database_identity), kDatabaseAuthority));
    return {};
  };
  TRY(database.Transaction<void>(write));
  secrets.rotation = next;
  return {};
}

Result<void> CheckNoRotation(Database& database) {
  if (TRY(ReadSharedSecrets(database)).token_secret.spare.empty()) return {};
  return Fail(Code::kConflict,
              "the cluster is rotating its secrets: wait for sudo sf-node rotate-secrets to "
              "finish, or run it again if it was interrupted");
}

}  // namespace sf::store
