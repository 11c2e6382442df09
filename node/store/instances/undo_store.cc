// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/undo_store.h"

#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "node/store/instances/instance_store.h"
#include "node/store/records.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"

namespace sf::store {

Result<bool> IsOnSilentNode(Session& session, const InstanceId& old) {
  constexpr double kThreeHeartbeats = 30;
  const auto rows =
      TRY(session.Query("SELECT 1 FROM instances i JOIN nodes n ON n.name = i.node WHERE i.uuid = ?"
                        " AND (n.state = 'stopped' OR n.heartbeat < UNIX_TIMESTAMP(NOW(6)) - ?)",
                        old, kThreeHeartbeats));
  return !rows.empty();
}

Result<bool> OfferUndo(Session& session, const InstanceId& old, const InstanceId& successor,
                       std::int64_t seconds) {
  const auto changed = TRY(session.Execute(
      "UPDATE instances i JOIN instances o ON o.uuid = ? AND o.last_interfaces IS NOT NULL"
      " SET i.undo_uuid = o.uuid, i.undo_node = o.node, i.version = i.version + 1,"
      " i.undo_until = UNIX_TIMESTAMP(NOW(6)) + ? WHERE i.uuid = ?",
      old, seconds, successor));
  return changed > 0;
}

Result<std::int64_t> UndoStore::Offer(const Instance& old, const InstanceId& successor) {
  std::vector<Interface> interfaces = old.interfaces;
  for (Interface& nic : interfaces) nic.metadata.clear();
  return database_.OnOneConnection<std::int64_t>([&](Session& session) -> Result<std::int64_t> {
    TRY(session.Execute("UPDATE instances SET last_interfaces = ? WHERE uuid = ?",
                        Encoded(interfaces).dump(), old.uuid));
    const auto node = TRY(session.Query("SELECT undo_seconds FROM nodes WHERE name = ?", old.node));
    const std::int64_t seconds = node.empty() ? 0 : node[0].Integer(0);
    if (seconds > 0) TRY(OfferUndo(session, old.uuid, successor, seconds));
    return seconds;
  });
}

Result<Instance> UndoStore::FindReplaced(const InstanceId& old) const {
  return database_.OnOneConnection<Instance>([&](Session& session) -> Result<Instance> {
    auto found = TRY(SelectInstances(session, {.uuid = old}));
    const auto rows =
        TRY(session.Query("SELECT last_interfaces FROM instances WHERE uuid = ?", old));
    if (found.empty() || rows.empty())
      return Fail(Code::kConflict, "the settings of instance {} are no longer known", old);
    found[0].interfaces = TRY(Decoded<std::vector<Interface>>(
        nlohmann::json::parse(rows[0].Text(0), nullptr, /*allow_exceptions=*/false),
        "the stored interfaces"));
    return std::move(found[0]);
  });
}

Result<void> UndoStore::Withdraw(const InstanceId& old, const std::string& reason) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    if (TRY(IsOnSilentNode(session, old))) TRY(RemoveTombstone(session, old.value));
    for (const Row& row :
         TRY(session.Query("SELECT uuid FROM instances WHERE undo_uuid = ?"
                           " AND state NOT IN ('delete-wait', 'deleted') FOR UPDATE",
                           old))) {
      TRY(
          session.Execute("UPDATE instances SET undo_uuid = '', undo_node = '', undo_until = 0,"
                          " version = version + 1 WHERE uuid = ?",
                          row.Text(0)));
      TRY(events_.Add(session,
                      {Action::kUndoWithdrawn, InstanceId(row.Text(0)), {{"reason", reason}}}));
    }
    return {};
  });
}

Result<void> UndoStore::WithdrawExpired() {
  for (const Row& row :
       TRY(database_.Query("SELECT i.undo_uuid, n.name IS NULL FROM instances i"
                           " LEFT JOIN nodes n ON n.name = i.undo_node AND n.state <> 'deleted'"
                           " WHERE i.undo_uuid <> '' AND i.state NOT IN ('delete-wait', 'deleted')"
                           " AND (n.name IS NULL OR i.undo_until <= UNIX_TIMESTAMP(NOW(6)))"))) {
    TRY(Withdraw(InstanceId(row.Text(0)), row.Integer(1) != 0
                                              ? "the node of the old disks was deleted"
                                              : "the time for that is over"));
  }
  return {};
}

// One statement sees both rows of a replacement, or neither.
Result<bool> UndoStore::AreDisksWanted(const InstanceId& old) const {
  const auto rows =
      TRY(database_.Query("SELECT 1 FROM instances WHERE state NOT IN ('delete-wait', 'deleted')"
                          " AND (uuid = ? OR undo_uuid = ? OR disks_from = ?) LIMIT 1",
                          old, old, old));
  return !rows.empty();
}

}  // namespace sf::store
