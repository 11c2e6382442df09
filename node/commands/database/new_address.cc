// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/new_address.h"

#include <chrono>
#include <filesystem>
#include <thread>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/local_copy.h"
#include "node/commands/database/own_database.h"
#include "node/commands/systemd_unit.h"
#include "node/commands/user_settings.h"
#include "node/daemon/database_guard.h"
#include "node/daemon/settings.h"
#include "node/options/host_facts.h"

namespace sf {
namespace {

/// This file exists while the only replica moves, so that a repeated setup completes the move.
std::filesystem::path OldAddressPath(const Config& config) {
  return config.storage_path / "old_address";
}

/// Replaces whole addresses only, and keeps the options that the operator has added.
std::string WithNewAddress(std::string settings, const std::string& from, const std::string& to) {
  constexpr const char* kOfAddress = "0123456789.";
  for (std::size_t at = settings.find_first_of(kOfAddress); at != std::string::npos;) {
    const std::size_t length = settings.find_first_not_of(kOfAddress, at) - at;
    if (settings.compare(at, length, from) == 0) settings.replace(at, length, to);
    at = settings.find_first_of(kOfAddress, settings.find_first_not_of(kOfAddress, at));
  }
  return settings;
}

Result<void> MoveOnlyReplica(const Config& config, const LocalCopy& copy, const std::string& old) {
  const auto write = [](const std::filesystem::path& path, const std::string& text) {
    return WriteWhole(path, text, Readable::kByAll, Durability::kLasting);
  };
  TRY(write(OldAddressPath(config), old));
  // The daemon would bring back the old list of hosts from the database.
  TRY(ChangeUnit("sf-node", UnitAction::kStop));
  // After an interruption it may just be starting, and MariaDB then misses the signal to stop.
  if (copy.ip != config.node_ip) TRY(ChangeUnit("sf-database", UnitAction::kStop));
  TRY(write(DatabaseHostsPath(config.storage_path), ToText(config.sql.hosts) + "\n"));
  for (const auto& path : {DatabaseClientsPath(config), std::filesystem::path(kDatabaseSettings)}) {
    if (!Exists(path)) continue;
    TRY(write(path, WithNewAddress(TRY(ReadWhole(path)), copy.ip, config.node_ip)));
  }
  TRY(StartOwnDatabase(config));
  const auto store = OpenStore(config);
  TRY(store->cluster.RemoveDatabaseHost(old));
  // The daemon could not record its end, so its name would count as taken.
  TRY(store->nodes.SetState(NodeId(config.node_name), "stopped"));
  TRY(PublishOwnDatabase(config, *store));
  return RemoveAll(OldAddressPath(config));
}

/// The other replicas admit the new address when gossip has announced it.
Result<void> AwaitNewRegistration(const Config& config, store::Store& store) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(3);
  while (std::chrono::steady_clock::now() < deadline) {
    const auto node = store.nodes.Find(NodeId(config.node_name));
    if (node && node->ip == config.node_ip) return {};
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  return Fail(Code::kUnavailable,
              "this node cannot register with the other replicas of the database: check them there "
              "with sudo sf-node database, then rerun this command");
}

/// The others have committed a change before the files here are deleted, so they have all data.
Result<void> ReplaceMovedReplica(const Config& config, const std::string& old) {
  // The daemon fails until its last heartbeat from the old address has expired. systemd retries.
  (void)ChangeUnit("sf-node", UnitAction::kRestart);
  const auto store = OpenStore(config);
  TRY(AwaitNewRegistration(config, *store));
  TRY(store->cluster.RemoveDatabaseHost(old));
  return CopyDatabase(config, *store);
}

}  // namespace

Result<void> CheckReplicaAddress() {
  const auto copy = LocalCopy::Read();
  if (!copy || !IpAddress::Parse(copy->ip) || IsOwnAddress(copy->ip)) return {};
  return Fail(Code::kNotReady,
              "the database cannot listen on {}, because this machine does not have that address. "
              "If its address has changed permanently, run sudo sf-node setup",
              copy->ip);
}

Result<void> FollowNewAddress(Config& config, OptionTexts& options,
                              const std::string& config_file) {
  const auto unfinished = ReadWhole(OldAddressPath(config));
  const auto copy = LocalCopy::Read();
  if (!copy || !IsOwnDatabase(config) || (!unfinished && CheckReplicaAddress())) return {};
  if (!unfinished && !copy->IsListed()) return {};  // Another machine has taken its place.
  const std::string old = unfinished.value_or(copy->ip);
  const bool is_only = copy->Hosts().size() == 1;
  fmt::print("Moving the database on this machine from {} to {}.\n", old, config.node_ip);
  if (is_only) {
    config.sql.hosts = {{config.node_ip, store::kOwnDatabasePort}};
    options["SQL_URL"] = ToText(config.sql);
  }
  TRY(WriteOptions(config_file, options));
  log::IfFailed("updating the settings of sf", MoveUserSettings(config, old));
  TRY(is_only ? MoveOnlyReplica(config, *copy, old) : ReplaceMovedReplica(config, old));
  RecallDatabaseHosts(config);
  return {};
}

}  // namespace sf
