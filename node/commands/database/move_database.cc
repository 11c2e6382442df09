// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/move_database.h"

#include <filesystem>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/cluster/backup.h"
#include "node/cluster/cluster_secrets.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/own_database.h"
#include "node/commands/setup.h"
#include "node/commands/systemd_unit.h"
#include "node/daemon/settings.h"
#include "node/store/database_move.h"

namespace sf {
namespace {

Result<void> CheckCanMove(const Config& config) {
  TRY(CheckCanChangeServices());
  TRY(RecallSecrets(config));
  if (IsOwnDatabase(config)) {
    return Fail(Code::kConflict,
                "the database already runs on the cluster's nodes: see sf-node database");
  }
  return {};
}

/// In a file, which is checked before it is used.
Result<void> CopyRows(const Config& from, const Config& to) {
  const std::filesystem::path file = from.storage_path / "moving.backup";
  const auto copy = [&]() -> Result<void> {
    TRY(TakeBackup(from, file));
    TRY(RestoreBackup(to, file, /*replace=*/false));
    return {};
  };
  const auto done = copy();
  std::error_code ignored;
  std::filesystem::remove(file, ignored);
  return done;
}

Result<void> MoveRows(const Config& from, store::Store& old, const Config& to) {
  TRY(store::SetTablesAside(old.database));
  auto done = CopyRows(from, to);
  if (done)
    done = store::LeaveNewAddress(old.database, ToText(to.sql),
                                  ReadWhole(DatabaseAuthorityPath(to)).value_or(""));
  if (done) return {};
  const auto back = store::PutTablesBack(old.database);
  return back ? done
              : Fail(done.error().code, "{}. The tables still have the prefix {}: {}",
                     done.error().message, store::kAside, back.error().message);
}

Result<void> MoveDatabase(const Invocation& invocation) {
  const Config& config = invocation.config;
  const auto old = OpenStore(config);
  TRY(CheckCanMove(config));
  Config here = config;
  here.sql = TRY(PlanOwnDatabase(config));
  auto done = StartOwnDatabase(here);
  if (done) done = MoveRows(config, *old, here);
  if (!done) {
    (void)RemoveAll(DatabaseAuthorityPath(here));
    const auto removed = RemoveOwnDatabase(here);
    if (!removed) log::Warn("{}", removed.error().message);
    return done;
  }
  TRY(MakeNode(here, {{"SQL_URL", ToText(here.sql)}}, invocation.config_file));
  fmt::print(
      "Moved the database to this machine. The other nodes will switch within seconds. No node "
      "uses {} any more.\n"
      "To add replicas, run sudo sf-node database add on two other nodes.\n",
      WithoutPassword(config.sql));
  return {};
}

}  // namespace

Command MoveDatabaseCommand() {
  return {.name = "move",
          .description =
              "Move the database from the server in SQL_URL to this host, where it can be "
              "replicated. Running nodes switch over.",
          .run = MoveDatabase};
}

}  // namespace sf
