// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/cluster_secrets.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/log.h"
#include "node/base/uuid.h"
#include "node/cluster/key_rotation.h"
#include "node/cluster/one_architecture.h"
#include "node/cluster/own_backups.h"
#include "node/cluster/storage_id.h"
#include "node/store/schema.h"

namespace sf {
namespace {

using nlohmann::json;

constexpr int kFormat = 1;
constexpr std::size_t kSecretBytes = 32;
constexpr std::chrono::seconds kDatabaseRetry{2};

std::filesystem::path PathOf(const Config& config) { return config.storage_path / "secrets.json"; }

/// For another cluster, and for a new one in a lost database, all instances here would be unknown,
/// and be removed.
Result<void> CheckIsRemembered(const Config& config, const std::string& cluster_id) {
  const auto known = RecallSecrets(config);
  if (!known || known->cluster_id == cluster_id) return {};
  return Fail(Code::kConflict,
              "the database belongs to cluster {}, but this node belongs to {}: if its database "
              "was lost, restore a backup (sf-node restore --replace); to join the other cluster "
              "and move all instances on this node to lost-found, delete {}",
              cluster_id, known->cluster_id, PathOf(config).string());
}

}  // namespace

Result<KeyRing> ReadKeys(const Config& config, store::Store& store) {
  if (!config.gossip_key_file.empty()) return ReadKeyFile(config.gossip_key_file);
  return ParseKeyRing(TRY(store.cluster.GetOrMake(kKeyRingSetting, ToString(MakeKeyRing()))));
}

Result<ClusterSecrets> FetchSecrets(const Config& config, store::Store& store) {
  const store::Migration migrated = TRY(BackUpAndMigrate(config, store.database));
  if (migrated.from != migrated.to) {
    log::Info("schema migrated from={} to={}", migrated.from, migrated.to);
  }
  TRY(ClaimArchitecture(store.cluster, config.guest_architecture));
  ClusterSecrets secrets;
  secrets.cluster_id = TRY(store.cluster.GetOrMake("id", MakeUuid()));
  TRY(CheckIsRemembered(config, secrets.cluster_id));
  TRY(store.nodes.CheckNotDeleted(StorageId(config)));
  secrets.token_secret = TRY(store.cluster.GetOrMake("token_secret", RandomHex(kSecretBytes)));
  secrets.keys = TRY(ReadKeys(config, store));
  RememberSecrets(config, secrets);
  return secrets;
}

void RememberSecrets(const Config& config, const ClusterSecrets& secrets) {
  if (const auto known = RecallSecrets(config); known && *known == secrets) return;
  const json memory = {{"format", kFormat},
                       {"cluster_id", secrets.cluster_id},
                       {"token_secret", secrets.token_secret},
                       {"gossip_keys", ToString(secrets.keys)}};
  const auto done =
      WriteWhole(PathOf(config), memory.dump() + "\n", Readable::kByOwner, Durability::kLasting);
  if (!done) {
    log::Warn("the cluster's secrets are not on the disk error={}", done.error().message);
  }
}

Result<ClusterSecrets> RecallSecrets(const Config& config) {
  const std::filesystem::path path = PathOf(config);
  const json memory = json::parse(TRY(ReadWhole(path)), nullptr, /*allow_exceptions=*/false);
  if (!memory.is_object() || memory.value("format", json()) != kFormat ||
      TextAt(memory, "cluster_id").empty() || TextAt(memory, "token_secret").empty()) {
    return Fail(Code::kCorrupt, "{} is damaged or from another release", path.string());
  }
  ClusterSecrets secrets{TextAt(memory, "cluster_id"), TextAt(memory, "token_secret"), {}};
  secrets.keys = TRY(config.gossip_key_file.empty() ? ParseKeyRing(TextAt(memory, "gossip_keys"))
                                                    : ReadKeyFile(config.gossip_key_file));
  return secrets;
}

Result<FirstSecrets> AwaitSecrets(const Config& config, store::Store& store) {
  for (;;) {
    const auto fetched = FetchSecrets(config, store);
    if (fetched) return FirstSecrets{*fetched};
    if (fetched.error().code == Code::kForbidden) {
      // The daemon needs them to find its guests, which it stops before it ends.
      if (const auto own = RecallSecrets(config)) return FirstSecrets{*own, true, fetched.error()};
    }
    // When a whole rack is switched on, the database often starts later than this node.
    if (fetched.error().code != Code::kUnavailable) return std::unexpected(fetched.error());
    log::Warn("waiting for the database error={}", fetched.error().message);
    const auto remembered = RecallSecrets(config);
    if (remembered) {
      log::Warn("started from what the disk remembers, until the database answers");
      return FirstSecrets{*remembered, true};
    }
    if (remembered.error().code != Code::kNotFound) {
      log::Warn("this start has to wait for the database error={}", remembered.error().message);
    }
    std::this_thread::sleep_for(kDatabaseRetry);
  }
}

}  // namespace sf
