// SPDX-License-Identifier: Apache-2.0
// The daemon's part of `sf-node rotate-secrets`: it takes the secrets of each step, and reports
// that.
#include <string>

#include "net/term_notice.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/cluster/database_hosts.h"
#include "node/daemon/daemon.h"
#include "node/daemon/database_identity.h"
#include "node/health/judge_cluster.h"

namespace sf {
namespace {

Result<void> SaveDatabasePassword(const Config& config, const store::SharedSecret& password) {
  const std::string lines = password.used + "\n" + password.spare;
  if (password.used.empty() || ReadWhole(DatabasePasswordPath(config)) == lines) return {};
  return WriteWhole(DatabasePasswordPath(config), lines, Readable::kByOwner, Durability::kLasting);
}

}  // namespace

// The next step may lock out a node that lacks these secrets. So the node reports them only when
// they are in use, and those for the database are on its disk.
Result<void> Daemon::TakeSecrets() {
  const auto rows = core_.rows.Last();
  if (rows->cluster.rotation.empty() || rows->cluster.rotation == *rotation_.Read()) return {};
  const store::SharedSecrets secrets = TRY(store::ReadSharedSecrets(core_.store->database));
  const std::string& trusted = rows->cluster.database_authority;
  if (secrets.rotation != rows->cluster.rotation ||
      (!trusted.empty() && ReadWhole(DatabaseAuthorityPath(core_.config)) != trusted))
    return Fail(Code::kNotReady,
                "waiting for the next heartbeat to save the database certificates");
  TRY(SaveDatabasePassword(core_.config, secrets.database_password));
  TakeTokenSecret(secrets.token_secret);
  TRY(TakeAuthority(secrets.authority));
  TRY(FollowDatabaseIdentity(core_.config, *core_.store, secrets));
  accepts_old_secrets_ = !secrets.token_secret.spare.empty();
  rotation_.Write(secrets.rotation);
  log::Info("this node uses the secrets of rotation={}", secrets.rotation);
  return {};
}

void Daemon::TakeTokenSecret(const store::SharedSecret& secret) {
  if (secret.used.empty()) return;
  front_.api.context.auth.UseSecret(secret);
  if (!secret.spare.empty()) accepts_old_secrets_ = true;
  (void)core_.workers.Submit("heartbeat", [this, used = secret.used] {
    if (used == token_secret_) return;
    token_secret_ = used;
    networks_.services.UseTermKey(net::MakeTermKey(used));
    RememberSecrets(core_.config, {core_.cluster_id, used, *core_.keys.Read()});
  });
}

Result<void> Daemon::TakeAuthority(const store::SharedSecret& authority) {
  if (authority.used.empty()) return {};
  TRY(TrustAuthority(core_.config, authority));
  TRY(EnsureNodeCertificate(core_.config, *core_.store));
  log::IfFailed("certificates", RefreshCertificates());
  if (core_.certificates->authorities()->contains(store::CertificatesOf({authority.spare})))
    return {};
  return Fail(Code::kNotReady, "API_TLS_CA is missing the new CA: add the certificates from {}",
              AuthorityPath(core_.config.storage_path).string());
}

// Only the network node reads the heartbeats of the others regularly.
bool Daemon::IsRotationUnfinished() const {
  const auto rows = core_.rows.Last();
  const bool is_behind =
      !rows->cluster.rotation.empty() && rows->cluster.rotation != *rotation_.Read();
  return accepts_old_secrets_ || is_behind ||
         (serving_term_ != 0 && !health::NodesWithOldSecrets(*rows).empty());
}

PeriodicJob::Finish Daemon::FollowSecrets() {
  const auto before = rotation_.Read();
  const auto taken = TakeSecrets();
  secrets_job_.NoteResult(taken);
  return [this, why = taken ? "" : taken.error().message, changed = *before != *rotation_.Read()] {
    if (secrets_error_.Changes(why)) log::Info("the new secrets wait: {}", why);
    if (!why.empty()) secrets_job_.BeginIn(1);
    if (changed)
      (void)core_.workers.Submit("heartbeat", [this] { log::IfFailed("heartbeat", Heartbeat()); });
  };
}

}  // namespace sf
