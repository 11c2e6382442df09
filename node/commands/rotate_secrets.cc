// SPDX-License-Identifier: Apache-2.0
#include "node/commands/rotate_secrets.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "node/base/file.h"
#include "node/base/fingerprint.h"
#include "node/base/log.h"
#include "node/base/terminal.h"
#include "node/base/uuid.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/key_rotation.h"
#include "node/commands/user_settings.h"
#include "node/daemon/database_identity.h"
#include "node/daemon/settings.h"
#include "node/http/authority.h"
#include "node/store/access/machine_keys.h"
#include "node/store/nodes/shared_secrets.h"

namespace sf {
namespace {

constexpr std::size_t kRotatedBytes = 32;
/// In one step, all copies of the database restart.
constexpr std::chrono::minutes kRotationStepLimit{10};

void PrintAtOnce(const std::string& line) {
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

/// Without a terminal, only a `guess` needs --yes.
Result<void> ConfirmRotation(bool guess) {
  if (::isatty(STDIN_FILENO) == 1 ? AskYesOrNo("Continue?") : !guess) return {};
  return Fail(Code::kConflict, "aborted, nothing was changed; pass --yes to skip the confirmation");
}

/// Gives the user of the cluster's own MariaDB the stored password that is `used`.
///
/// The server closes an idle connection. So a command that was suspended between these statements
/// cannot set a password that a later rotation has dropped.
Result<void> ApplyDatabasePassword(store::Database& database) {
  return database.OnOneConnection<void>([](store::Session& session) -> Result<void> {
    const auto hash =
        TRY(session.Query("SELECT PASSWORD(value) FROM cluster WHERE name = 'database_password'"));
    if (hash.empty()) return Fail(Code::kNotFound, "the database's password is not stored");
    return session.ExecuteScript(fmt::format("SET PASSWORD = '{}'", hash.front().Text(0)));
  });
}

struct RotationFlags {
  bool authority = false;
  bool keep_authority = false;
  bool yes = false;
};

/// One run of the command. Call its functions in their order.
class SecretsRotation {
 public:
  SecretsRotation(const Config& config, RotationFlags flags, store::Store& store)
      : flags_(flags), config_(config), store_(store) {}

  /// Checks that every node and every copy of the database can follow.
  Result<void> Prepare();
  /// Prints what will change, and asks.
  Result<void> Announce();
  Result<void> WithdrawKeys();
  Result<void> Rotate();
  Result<void> PrintWhatRemains() const;

 private:
  Result<void> CheckAuthorityMayStay() const;
  Result<void> PrepareDatabase();
  void MakeSpares();
  Result<void> TakeStep(const std::string& done);
  Result<void> AwaitStep();
  Result<void> AwaitEach(const std::function<bool(const NodeRecord&)>& is_done) const;
  Result<void> CheckTakesPart(const NodeRecord& node) const;

  const RotationFlags flags_;
  const Config& config_;
  store::Store& store_;
  std::map<NodeId, NodeRecord> nodes_;  ///< as of the start
  store::SharedSecrets secrets_;
  bool new_authority_ = false;
  store::MachineKeys keys_;  ///< to withdraw
};

Result<void> SecretsRotation::CheckTakesPart(const NodeRecord& node) const {
  if (!nodes_.contains(node.name)) {
    return Fail(Code::kConflict,
                "node {} joined during the rotation: if it must not get the new secrets, power it "
                "off and delete it",
                node.name);
  }
  if (node.state == "stopped" ||
      std::chrono::duration<double>(node.silent_for) > RotationPatience().silence)
    return Fail(Code::kConflict, "node {} is down and would be locked out: start or delete it",
                node.name);
  return {};
}

Result<void> SecretsRotation::AwaitEach(
    const std::function<bool(const NodeRecord&)>& is_done) const {
  const auto deadline = std::chrono::steady_clock::now() + kRotationStepLimit;
  for (;; std::this_thread::sleep_for(RotationPatience().poll)) {
    const bool is_late = std::chrono::steady_clock::now() > deadline;
    const auto nodes = store_.nodes.List();
    if (!nodes && nodes.error().code == Code::kUnavailable && !is_late) continue;
    if (!nodes) return std::unexpected(nodes.error());
    std::vector<std::string> waiting;
    for (const NodeRecord& node : *nodes) {
      TRY(CheckTakesPart(node));
      if (!is_done(node)) waiting.push_back(node.name.value);
    }
    if (waiting.empty()) return {};
    if (is_late) {
      return Fail(Code::kTimeout,
                  "these nodes have not loaded the secrets: {}; see journalctl -u sf-node on them",
                  fmt::join(waiting, ", "));
    }
  }
}

// The password changes before the wait, so every copy has it before the nodes drop the other one.
Result<void> SecretsRotation::AwaitStep() {
  if (!secrets_.database_password.spare.empty()) TRY(ApplyDatabasePassword(store_.database));
  return AwaitEach([this](const NodeRecord& node) { return node.rotation == secrets_.rotation; });
}

Result<void> SecretsRotation::CheckAuthorityMayStay() const {
  const std::string& authority = secrets_.authority.used;
  if (flags_.keep_authority || authority.empty() ||
      TRY(store_.nodes.LastDeletionTime()) < TRY(http::CreationTime(authority)))
    return {};
  return Fail(Code::kConflict,
              "a deleted machine still has the key of the certificate authority, with which it can "
              "pose as a node and collect the keys of clients. Add --authority to replace it; all "
              "clients must then log in again. If that machine is wiped, add --keep-authority");
}

Result<void> SecretsRotation::Prepare() {
  if (flags_.authority && flags_.keep_authority)
    return Fail(Code::kInvalid, "--authority cannot be combined with --keep-authority");
  secrets_ = TRY(store::ReadSharedSecrets(store_.database));
  // An interrupted run may have begun to change it.
  new_authority_ = flags_.authority || !secrets_.authority.spare.empty();
  if (new_authority_ && secrets_.authority.used.empty()) {
    return Fail(Code::kConflict,
                "sf-node setup did not create this cluster's certificates: omit --authority and "
                "see docs/https.md");
  }
  if (!new_authority_) TRY(CheckAuthorityMayStay());
  for (const NodeRecord& node : TRY(store_.nodes.List())) nodes_.emplace(node.name, node);
  if (!nodes_.contains(NodeId(config_.node_name)))
    return Fail(Code::kConflict, "this machine is not a node: run this command on a node");
  PrintAtOnce("Waiting for a heartbeat from each node.");
  TRY(AwaitEach(
      [this](const NodeRecord& node) { return node.last_seen != nodes_.at(node.name).last_seen; }));
  if (!secrets_.rotation.empty()) TRY(AwaitStep());
  return IsOwnDatabase(config_) ? PrepareDatabase() : Result<void>();
}

Result<void> SecretsRotation::PrepareDatabase() {
  const auto hosts = ParseSqlHosts(TRY(store_.cluster.DatabaseHosts())).value_or(config_.sql.hosts);
  for (const SqlUrl::Host& host : hosts) {
    if (std::ranges::none_of(nodes_, [&](const auto& node) { return node.second.ip == host.name; }))
      return Fail(Code::kConflict,
                  "the database replica at {} is not on a node and would be locked out: see sudo "
                  "sf-node database",
                  host.name);
    if (TRY(CountConnectedCopies(config_, host.name)) > hosts.size()) {
      return Fail(Code::kConflict,
                  "a deleted machine still runs its database replica and would get the new "
                  "secrets: power it off");
    }
  }
  if (secrets_.database_password.used.empty())
    secrets_.database_password.used = DatabasePassword(config_);
  // A database without Galera has its identity only in the file.
  if (!secrets_.database_identity.used.empty()) return {};
  if (!HasDatabase(config_))
    return Fail(Code::kConflict, "run this command on the machine with the database");
  if (Exists(kDatabaseIdentity))
    secrets_.database_identity.used = TRY(ReadWhole(kDatabaseIdentity));
  return {};
}

Result<void> SecretsRotation::Announce() {
  std::vector<NodeId> machines;
  machines.reserve(nodes_.size());
  for (const auto& node : nodes_) machines.push_back(node.first);
  fmt::print("These nodes will get the new secrets: {}\n", fmt::join(machines, ", "));
  if (new_authority_)
    fmt::print("The certificate authority will change, so all clients must log in again.\n");
  keys_ = TRY(KeysOfDeletedMachines(store_));
  if (!keys_.orphaned.empty())
    fmt::print(
        "These keys in namespace system will be revoked, because they were created on deleted "
        "machines: {}\n",
        fmt::join(keys_.orphaned, ", "));
  if (!keys_.unknown.empty())
    fmt::print(
        "These older keys in namespace system will be revoked, because they are named after "
        "deleted machines: {}\n",
        fmt::join(keys_.unknown, ", "));
  return flags_.yes ? Result<void>() : ConfirmRotation(!keys_.unknown.empty());
}

Result<void> SecretsRotation::WithdrawKeys() {
  TRY(RevokeMachineKeys(store_, keys_));
  return store_.join_tokens.WithdrawUnused();
}

void SecretsRotation::MakeSpares() {
  const auto text = [](const http::CertifiedKey& made) { return made.key + made.certificate; };
  secrets_.token_secret.spare = RandomHex(kRotatedBytes);
  secrets_.authority.spare = new_authority_ ? text(http::CreateAuthority(config_.zone)) : "";
  if (!IsOwnDatabase(config_)) return;
  secrets_.database_password.spare = RandomHex(kRotatedBytes);
  if (!secrets_.database_identity.used.empty())
    secrets_.database_identity.spare = text(http::CreateSharedIdentity("database"));
}

Result<void> SecretsRotation::TakeStep(const std::string& done) {
  TRY(store::WriteSharedSecrets(store_.database, secrets_));
  TRY(AwaitStep());
  PrintAtOnce(done);
  return {};
}

Result<void> SecretsRotation::Rotate() {
  PrintAtOnce("Rotating the secrets. This takes a few minutes.");
  // This key comes first, because the database admits each machine that gossips with it.
  if (config_.gossip_key_file.empty()) {
    TRY(RotateClusterKey(store_, [](const std::string&) {}));
    PrintAtOnce("Rotated the gossip key.");
  }
  const auto all = {&secrets_.token_secret, &secrets_.database_password,
                    &secrets_.database_identity, &secrets_.authority};
  MakeSpares();
  TRY(TakeStep("All nodes accept the new secrets."));
  for (store::SharedSecret* const secret : all) {
    if (!secret->spare.empty()) std::swap(secret->used, secret->spare);
  }
  TRY(TakeStep("All nodes use the new secrets."));
  for (store::SharedSecret* const secret : all) secret->spare.clear();
  return TakeStep("All nodes reject the old secrets.");
}

Result<void> SecretsRotation::PrintWhatRemains() const {
  fmt::print("\nTake a new backup.\n");
  const std::string fingerprint = FingerprintOf(store::CertificatesOf(secrets_.authority));
  if (new_authority_) {
    fmt::print(
        "Clients on other machines must log in again, with their existing keys:\n"
        "  sf login {} --namespace NAME --fingerprint {}\n",
        ApiUrl(config_), fingerprint);
  }
  const auto keys = TRY(store_.namespaces.Find(kSystemNamespace)).key_names;
  fmt::print(
      "\nThese are unchanged:\n"
      "* User keys. In namespace system: {}\n",
      fmt::join(keys, ", "));
  if (!new_authority_ && !secrets_.authority.used.empty()) {
    fmt::print(
        "* The certificate authority. Old backups have its key; --authority replaces it.\n"
        "  Its fingerprint is {}\n",
        fingerprint);
  }
  if (!IsOwnDatabase(config_)) fmt::print("* The password of the external database, in SQL_URL.\n");
  if (!config_.gossip_key_file.empty()) fmt::print("* The key in GOSSIP_KEY_FILE.\n");
  if (std::ranges::any_of(nodes_, [](const auto& node) { return !node.second.public_url.empty(); }))
    fmt::print("* The public certificate. Revoke it if a deleted machine had it.\n");
  return {};
}

Result<void> RotateSecrets(const Config& config, RotationFlags flags) {
  // Each restart of a copy would log a warning.
  log::SetUp(log::Level::kError, config.log_format);
  const auto store = OpenStore(config);
  SecretsRotation rotation(config, flags, *store);
  TRY(rotation.Prepare());
  TRY(rotation.Announce());
  TRY(rotation.WithdrawKeys());
  if (const auto done = rotation.Rotate(); !done) {
    return Fail(done.error().code, "{}. The old secrets may still work, so rerun this command",
                done.error().message);
  }
  return rotation.PrintWhatRemains();
}

}  // namespace

Command RotateSecretsCommand() {
  const auto flags = std::make_shared<RotationFlags>();
  return {.name = "rotate-secrets",
          .description =
              "Replace the secrets that the nodes share, and revoke the keys of deleted nodes. "
              "Guests keep running.",
          .parameters = {{"--authority", &flags->authority,
                          "also replace the certificate authority; clients must then log in again"},
                         {"--keep-authority", &flags->keep_authority,
                          "keep it, although a machine that was deleted has its key"},
                         YesFlag(flags->yes)},
          .run = [flags](const Invocation& invocation) {
            return RotateSecrets(invocation.config, *flags);
          }};
}

Command RotateClusterKeyCommand() {
  const auto run = [](const Invocation& invocation) -> Result<void> {
    TRY(RotateClusterKey(*OpenStore(invocation.config), PrintAtOnce));
    fmt::print("Rotated the cluster key.\n");
    return {};
  };
  return {.name = "rotate-cluster-key",
          .description = "Replace the cluster's gossip key without an interruption.",
          .listing = Command::Listing::kOnlyInReference,
          .run = run};
}

}  // namespace sf
