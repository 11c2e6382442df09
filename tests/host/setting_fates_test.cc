// SPDX-License-Identifier: Apache-2.0
// A restore and a disaster recovery keep, replace or drop each setting. The expected fates are
// written out here, and not read from the table of settings, so that a change of a row shows.
#include <map>
#include <string>

#include "node/cluster/backup.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/backup/revive.h"
#include "node/commands/notify.h"
#include "node/daemon/settings.h"
#include "node/notify/channels.h"
#include "node/store/revival.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"
#include "tests/images/test_directory.h"

namespace sf::test {
namespace {

using SettingValues = std::map<std::string, std::string>;

/// Where the value of a setting comes from afterwards.
enum Source { kNone, kBackup, kPresent };

struct Fates {
  const char* name;
  Source in_same_cluster;
  Source in_other_cluster;
  Source in_empty_database;
  Source in_recovery;
};

// The cluster's id is not listed, because it decides which column applies.
constexpr Fates kFates[] = {{"architecture", kBackup, kBackup, kBackup, kBackup},
                            {"ram_overcommit_ratio", kBackup, kBackup, kBackup, kBackup},
                            {"public_ports", kBackup, kBackup, kBackup, kBackup},
                            {"default_reach", kBackup, kBackup, kBackup, kBackup},
                            {"automatic_https", kBackup, kBackup, kBackup, kBackup},
                            {"restored_at", kBackup, kBackup, kBackup, kBackup},
                            {"saved_at", kBackup, kBackup, kBackup, kNone},
                            {"mesh_encryption", kBackup, kBackup, kBackup, kNone},
                            {"backup_schedule", kPresent, kBackup, kBackup, kBackup},
                            {"authority", kPresent, kBackup, kBackup, kBackup},
                            {"notifications", kPresent, kBackup, kBackup, kBackup},
                            {"gossip_keys", kPresent, kBackup, kBackup, kNone},
                            {"token_secret", kPresent, kBackup, kBackup, kNone},
                            {"rotation", kPresent, kNone, kNone, kNone},
                            {"token_secret_spare", kPresent, kNone, kNone, kNone},
                            {"authority_spare", kPresent, kNone, kNone, kNone},
                            {"expiry_pause", kPresent, kNone, kNone, kNone},
                            {"clock_confirmed_at", kPresent, kNone, kNone, kNone},
                            {"held_addresses", kPresent, kNone, kNone, kNone},
                            {"database_hosts", kPresent, kPresent, kNone, kNone},
                            {"database_clients", kPresent, kPresent, kNone, kNone},
                            {"database_authority", kPresent, kPresent, kNone, kNone},
                            {"database_identity", kPresent, kPresent, kNone, kNone},
                            {"database_identity_spare", kPresent, kPresent, kNone, kNone},
                            {"database_password", kPresent, kPresent, kNone, kNone},
                            {"database_password_spare", kPresent, kPresent, kNone, kNone},
                            // This release does not know these names.
                            {"unknown", kBackup, kBackup, kBackup, kBackup},
                            {"databases", kBackup, kBackup, kBackup, kBackup},
                            {"unknown_spare", kPresent, kNone, kNone, kNone},
                            {"database_unknown", kPresent, kPresent, kNone, kNone},
                            {"database_unknown_spare", kPresent, kPresent, kNone, kNone}};

/// The backup must have values that a restore accepts.
std::string ValueOf(const std::string& name, Source source) {
  if (source == kPresent) return "present " + name;
  return name == "architecture" ? "amd64" : name == "mesh_encryption" ? "3" : "saved " + name;
}

SettingValues AllSettings(const char* cluster_id, Source source) {
  SettingValues values = {{"id", cluster_id}};
  for (const Fates& fates : kFates) values[fates.name] = ValueOf(fates.name, source);
  return values;
}

SettingValues ExpectedSettings(Source Fates::* column) {
  SettingValues values = {{"id", "c1"}};
  for (const Fates& fates : kFates) {
    if (fates.*column != kNone) values[fates.name] = ValueOf(fates.name, fates.*column);
  }
  return values;
}

/// A node with a database. It holds no connection, because a restore would refuse that.
class RestoreBed {
 public:
  RestoreBed() {
    config.sql = {{{options_.hosts[0].name, options_.hosts[0].port}},
                  options_.user,
                  options_.password,
                  options_.database};
    config.database_connections = 4;
    config.storage_path = directory_.path();
    config.guest_architecture = Architecture::kAmd64;
  }

  void Store(const SettingValues& values) const {
    store::Database database(options_);
    REQUIRE(store::Migrate(database));
    for (const auto& [name, value] : values)
      REQUIRE(database.Execute("INSERT INTO cluster VALUES (?, ?)", name, value));
  }

  /// Restores the backup of a cluster that had `values`.
  void Restore(const SettingValues& values) const {
    const RestoreBed source;
    source.Store(values);
    const std::string file = directory_ / "backup";
    REQUIRE(TakeBackup(source.config, file));
    const auto restored = RestoreBackup(config, file, /*replace=*/true);
    INFO((restored ? "" : restored.error().message));
    REQUIRE(restored);
  }

  void Recover(const SettingValues& values) const {
    Restore(values);
    store::Store store(options_, NodeId("n1"), {});
    REQUIRE(store::ForgetMachines(store));
  }

  SettingValues Settings() const {
    store::Database database(options_);
    const auto rows = database.Query("SELECT name, value FROM cluster").value();
    SettingValues values;
    for (const store::Row& row : rows) values[row.Text(0)] = row.Text(1);
    return values;
  }

  Config config;

 private:
  const store::DatabaseOptions options_ = SharedMariaDb().FreshDatabase();
  const TestDirectory directory_;
};

TEST_CASE("Settings: each has its fate in a restore and in a recovery", "[host]") {
  const RestoreBed bed;
  const SettingValues saved = AllSettings("c1", kBackup);
  SECTION("over the same cluster") {
    bed.Store(AllSettings("c1", kPresent));
    bed.Restore(saved);
    CHECK(bed.Settings() == ExpectedSettings(&Fates::in_same_cluster));
  }
  SECTION("over the same cluster, which lacks the settings") {
    bed.Store({{"id", "c1"}});
    bed.Restore(saved);
    CHECK(bed.Settings() == ExpectedSettings(&Fates::in_empty_database));
  }
  SECTION("over another cluster") {
    bed.Store(AllSettings("c2", kPresent));
    bed.Restore(saved);
    CHECK(bed.Settings() == ExpectedSettings(&Fates::in_other_cluster));
  }
  SECTION("into an empty database") {
    bed.Restore(saved);
    CHECK(bed.Settings() == ExpectedSettings(&Fates::in_empty_database));
  }
  SECTION("in a recovery") {
    bed.Recover(saved);
    SettingValues expected = ExpectedSettings(&Fates::in_recovery);
    expected["held_addresses"] = "all";
    CHECK(bed.Settings() == expected);
  }
}

TEST_CASE("Recovery: it revokes the keys on the old machines, and no others", "[host]") {
  const RestoreBed lost, bed;
  lost.Store({{"id", "c1"}});
  const auto old = OpenStore(lost.config);
  REQUIRE(old->nodes.Register({.name = NodeId("n1"),
                               .ip = "10.0.0.1",
                               .fqdn = "n1",
                               .zone = "z",
                               .release = "1",
                               .limit = {},
                               .used = {}}));
  REQUIRE(old->database.Execute("UPDATE nodes SET state = 'stopped', heartbeat = 0"));
  REQUIRE(
      old->database.Execute("INSERT IGNORE INTO namespaces (name, state, metadata, updated_at)"
                            " VALUES ('system', 'created', '{}', 0)"));
  // Older releases left `made_on` null.
  REQUIRE(old->database.Execute(
      "INSERT INTO namespace_keys (namespace, name, hash, nonce, made_on) VALUES"
      " ('system', 'root-n1', 'h', '1', 'n1'), ('system', 'ann-n1', 'h', '2', NULL),"
      " ('system', 'laptop', 'h', '3', NULL), ('system', 'ci-n1', 'h', '4', '')"));
  const std::string file = lost.config.storage_path / "backup";
  REQUIRE(TakeBackup(lost.config, file));

  const auto revived = Revive(bed.config, {.backup = file, .head = {}, .files = {}, .options = {}});
  INFO((revived ? "" : revived.error().message));
  REQUIRE(revived);
  CHECK(OpenStore(bed.config)->namespaces.Find(kSystemNamespace).value().key_names ==
        std::vector<std::string>{"ci-n1", "laptop"});
}

TEST_CASE("Recovery: it keeps the webhook, and pauses the heartbeat until it is resumed",
          "[host]") {
  const RestoreBed lost, bed;
  // Release 0.7.0 wrote this.
  lost.Store(
      {{"id", "c1"},
       {"notifications", R"({"format":"slack","from":"","heartbeat":"http://localhost/beat",)"
                         R"("recipients":[],"smtp_password":"","smtp_url":"","smtp_user":"",)"
                         R"("webhook":"http://localhost/hook"})"}});
  const std::string file = lost.config.storage_path / "backup";
  REQUIRE(TakeBackup(lost.config, file));
  REQUIRE(Revive(bed.config, {.backup = file, .head = {}, .files = {}, .options = {}}));
  const auto targets = [&] { return notify::DecodeTargets(bed.Settings().at("notifications")); };
  CHECK(targets().webhook.url == "http://localhost/hook");
  CHECK(targets().heartbeat.empty());

  REQUIRE(Notify(bed.config, {.webhook = "none"}));
  REQUIRE(Notify(bed.config, {.heartbeat = "resume"}));
  CHECK(targets().heartbeat == "http://localhost/beat");
  CHECK(targets().paused_heartbeat.empty());
}

TEST_CASE("Settings: a restore drops an unfinished encryption of the mesh", "[host]") {
  const RestoreBed bed;
  bed.Store({{"id", "c1"}, {"mesh_encryption", "3"}});
  bed.Restore({{"id", "c1"}, {"mesh_encryption", "2"}});
  CHECK(bed.Settings() == SettingValues{{"id", "c1"}});
}

TEST_CASE("Settings: a restore takes the database's identity only if the node trusts it",
          "[host]") {
  const RestoreBed bed;
  const SettingValues saved = {{"id", "c1"}, {"database_identity", "key\ncertificate\n"}};
  const auto trust = [&](const char* certificate) {
    WriteFile(DatabaseAuthorityPath(bed.config), certificate);
  };
  SECTION("trusted") {
    trust("certificate\n");
    bed.Restore(saved);
    CHECK(bed.Settings() == saved);
  }
  SECTION("not trusted") {
    trust("another\n");
    bed.Restore(saved);
    CHECK(bed.Settings() == SettingValues{{"id", "c1"}});
  }
  SECTION("trusted, but the database has one") {
    trust("certificate\n");
    bed.Store({{"database_identity", "present"}});
    bed.Restore(saved);
    CHECK(bed.Settings().at("database_identity") == "present");
  }
}

}  // namespace
}  // namespace sf::test
