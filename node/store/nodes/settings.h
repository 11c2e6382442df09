// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "node/base/check.h"

namespace sf::store {

/// The values of the settings that every node caches. Each is empty if the cluster lacks it.
struct CachedSettings {
  std::string id;
  std::string key_ring, rotation;
  std::string database_hosts, database_clients, database_authority;
  std::string mesh_encryption, public_ports, default_reach;
  std::string saved_at, backup_schedule, notifications, sso;
  std::string expiry_pause, held_addresses;

  bool operator==(const CachedSettings&) const = default;
};

struct Caching {
  std::string CachedSettings::* member;  ///< null: it is not cached
  bool is_saved;                         ///< in picture.json, for a start without the database
};
inline constexpr Caching kUncached = {nullptr, false};
constexpr Caching Cached(std::string CachedSettings::* member) { return {member, false}; }
constexpr Caching Saved(std::string CachedSettings::* member) { return {member, true}; }

/// Which value a setting has after a backup was restored.
enum class InRestore {
  kBackup,            ///< that of the backup
  kBackupIfFinished,  ///< the same, but none if the backup has an unfinished encryption
  kClusterOrBackup,   ///< the present one of the same cluster, or else that of the backup
  kCluster,           ///< the present one of the same cluster, or else none
  kServer,            ///< the present one of any cluster, because it describes the database server
  kServerOrTrusted,   ///< the same, or else that of the backup if this node trusts its certificate
};

/// After restoring the backup, `sf-node setup --from` keeps or drops each setting.
enum class InRecovery { kKept, kDropped };

/// Describes a row of the table `cluster`. The constructor makes every part mandatory.
struct Setting {
  constexpr Setting(std::string_view its_name, Caching its_caching, InRestore restore,
                    InRecovery recovery)
      : name(its_name), caching(its_caching), in_restore(restore), in_recovery(recovery) {}

  std::string_view name;
  Caching caching;
  InRestore in_restore;
  InRecovery in_recovery;
};

/// All settings of a cluster.
inline constexpr auto kSettings = [] {
  using enum InRestore;
  using enum InRecovery;
  using C = CachedSettings;
  return std::to_array<Setting>({
      {"id", Cached(&C::id), kBackup, kKept},
      {"architecture", kUncached, kBackup, kKept},
      {"ram_overcommit_ratio", kUncached, kBackup, kKept},
      {"public_ports", Saved(&C::public_ports), kBackup, kKept},
      {"default_reach", Saved(&C::default_reach), kBackup, kKept},
      {"automatic_https", kUncached, kBackup, kKept},
      {"restored_at", kUncached, kBackup, kKept},
      {"saved_at", Saved(&C::saved_at), kBackup, kDropped},
      // Without it, each node stays as it is. An earlier stage would undo a later encryption.
      {"mesh_encryption", Saved(&C::mesh_encryption), kBackupIfFinished, kDropped},

      // A restore must not end scheduled backups or notifications.
      {"backup_schedule", Saved(&C::backup_schedule), kClusterOrBackup, kKept},
      {"notifications", Saved(&C::notifications), kClusterOrBackup, kKept},

      // A restore must not bring back a provider that was replaced or turned off.
      {"sso", Saved(&C::sso), kClusterOrBackup, kKept},

      // A restore must not undo a rotation. After a recovery, the first node makes new secrets.
      {"gossip_keys", Cached(&C::key_ring), kClusterOrBackup, kDropped},
      {"token_secret", kUncached, kClusterOrBackup, kDropped},
      {"authority", kUncached, kClusterOrBackup, kKept},
      {"node_deleted_at", kUncached, kClusterOrBackup, kKept},

      // The state of a rotation in a backup is out of date.
      {"rotation", Cached(&C::rotation), kCluster, kDropped},
      {"token_secret_spare", kUncached, kCluster, kDropped},
      {"authority_spare", kUncached, kCluster, kDropped},

      // These describe the present clocks and the present LAN.
      {"expiry_pause", Cached(&C::expiry_pause), kCluster, kDropped},
      {"clock_confirmed_at", kUncached, kCluster, kDropped},
      {"held_addresses", Saved(&C::held_addresses), kCluster, kDropped},

      {"database_hosts", Cached(&C::database_hosts), kServer, kDropped},
      {"database_clients", Saved(&C::database_clients), kServer, kDropped},
      {"database_authority", Cached(&C::database_authority), kServer, kDropped},
      {"database_password", kUncached, kServer, kDropped},
      {"database_password_spare", kUncached, kServer, kDropped},
      // A node without a replica has no file with the identity, but can recognise it.
      {"database_identity", kUncached, kServerOrTrusted, kDropped},
      {"database_identity_spare", kUncached, kServer, kDropped},
  });
}();

/// Also describes a setting of a newer release, by the form of its name, as all earlier releases
/// do. The result may refer to `name`.
constexpr Setting DescribeSetting(std::string_view name) {
  const auto known = std::ranges::find(kSettings, name, &Setting::name);
  if (known != kSettings.end()) return *known;
  if (name.starts_with("database_"))
    return {name, kUncached, InRestore::kServer, InRecovery::kDropped};
  if (name.ends_with("_spare")) return {name, kUncached, InRestore::kCluster, InRecovery::kDropped};
  return {name, kUncached, InRestore::kBackup, InRecovery::kKept};
}

/// The name of a setting. A name that is missing from kSettings does not compile.
struct SettingName {
  consteval SettingName(const char* name) : SettingName(std::string_view(name)) {}
  consteval SettingName(std::string_view name) : value(name) {
    SF_CHECK(std::ranges::count(kSettings, name, &Setting::name) == 1);
  }

  std::string_view value;
};

}  // namespace sf::store
