// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/undo_offers.h"

#include "node/store/instances/instance_store.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/store/tombstones.h"

namespace sf::store::undo_offers {
namespace {

/// A condition on the ended instance `i`.
Where AboutInstance(const KeptDisksFilter& filter) {
  Where where;
  where.And("i.uuid = ?", filter.uuid);
  where.And("i.namespace = ?", filter.name_space);
  where.And("i.node = ?", filter.node);
  if (!filter.lineages.is_all()) {
    std::vector<InstanceId> lineages = filter.lineages.ids();
    lineages.emplace_back();  // Release 0.7.0 leaves that column empty.
    where.And(AnyOf("i.lineage", lineages, where.values));
  }
  return where;
}

constexpr const char* kHasOwnerAndNode =
    " JOIN namespaces s ON s.name = i.namespace AND s.state = 'created'"
    " JOIN nodes n ON n.name = i.node AND n.state <> 'deleted'";

Result<void> AdoptOffers(Session& session, const Where& where) {
  const std::string sql = fmt::format(
      "SELECT i.uuid, i.namespace, o.created_at, o.undo_until FROM instances o"
      " JOIN instances i ON i.uuid = o.undo_uuid{} WHERE {} AND o.undo_uuid <> ''"
      " AND o.state NOT IN ('delete-wait', 'deleted')"
      " AND NOT EXISTS (SELECT 1 FROM kept_disks k WHERE k.uuid = i.uuid)",
      kHasOwnerAndNode, where.sql);
  // Another node may be adding the same rows.
  for (const Row& row : TRY(session.QueryBound(sql, where.values)))
    TRY(LockRow(session, kNamespaceRows, row.Text(1)));
  for (const Row& row : TRY(session.QueryBound(sql, where.values))) {
    for (const Instance& old : TRY(SelectInstances(session, {.uuid = InstanceId(row.Text(0))})))
      TRY(AddKeptDisks(session, old, kAfterReplacement, row.Real(2), row.Real(3)));
  }
  return {};
}

Result<void> ForgetEndedOffers(Session& session, const Where& where) {
  const std::string sql = fmt::format(
      "SELECT k.uuid FROM kept_disks k JOIN instances i ON i.uuid = k.uuid"
      " JOIN nodes n ON n.name = k.node WHERE {} AND (({} AND NOT EXISTS (SELECT 1 FROM instances o"
      "  WHERE (o.undo_uuid = k.uuid OR o.disks_from = k.uuid)"
      "  AND o.state NOT IN ('delete-wait', 'deleted')))"
      " OR EXISTS (SELECT 1 FROM instances h WHERE h.disks_from = k.uuid AND {}"
      "  AND h.state <> 'deleted' AND h.power_state <> 'initial'))",
      where.sql, kIsOlderNode, kIsHeir);
  for (const Row& row : TRY(session.QueryBound(sql, where.values)))
    TRY(session.Execute("DELETE FROM kept_disks WHERE uuid = ?", row.Text(0)));
  return {};
}

}  // namespace

Result<void> Write(Session& session, const InstanceId& current, const InstanceId& newest,
                   const NodeId& node) {
  TRY(session.Execute("UPDATE instances SET undo_uuid = ?, undo_node = ? WHERE uuid = ?", newest,
                      node, current));
  return {};
}

Result<void> Follow(Session& session, const KeptDisksFilter& filter) {
  const Where where = AboutInstance(filter);
  TRY(AdoptOffers(session, where));
  TRY(ForgetEndedOffers(session, where));
  // An instance that its node has already removed is in lost-found, or gone.
  for (const Row& row : TRY(session.QueryBound(
           fmt::format("SELECT i.uuid FROM instances i WHERE {} AND i.state = 'delete-wait'"
                       " AND i.keeps_disks",
                       where.sql),
           where.values)))
    TRY(AdoptExpired(session, InstanceId(row.Text(0))));
  return {};
}

Result<bool> AreAbout(Database& database, const InstanceId& id) {
  return !TRY(database.Query("SELECT 1 FROM instances WHERE undo_uuid = ?"
                             " UNION ALL SELECT 1 FROM instances WHERE uuid = ? AND keeps_disks",
                             id, id))
              .empty();
}

Result<void> NoteExpiry(Session& session, const InstanceId& id) {
  TRY(session.Execute(fmt::format("UPDATE instances i JOIN nodes n ON n.name = i.node"
                                  " SET i.keeps_disks = TRUE WHERE i.uuid = ? AND {}",
                                  kIsOlderNode),
                      id));
  return {};
}

Result<bool> AdoptExpired(Session& session, const InstanceId& id,
                          std::optional<std::int64_t> seconds) {
  TRY(LockRow(session, kInstanceRows, id));
  const auto rows = TRY(session.Query(
      fmt::format("SELECT i.updated_at, UNIX_TIMESTAMP(NOW(6)), n.undo_seconds FROM instances i{}"
                  " WHERE i.uuid = ? AND i.keeps_disks AND NOT {}",
                  kHasOwnerAndNode, kIsOlderNode),
      id));
  if (rows.empty()) return false;
  const double until = rows[0].Real(1) + static_cast<double>(seconds.value_or(rows[0].Integer(2)));
  TRY(session.Execute("UPDATE instances SET keeps_disks = FALSE, undo_until = ? WHERE uuid = ?",
                      until, id));
  TRY(AddTombstone(session, id.value));
  for (const Instance& expired : TRY(SelectInstances(session, {.uuid = id})))
    TRY(AddKeptDisks(session, expired, kAfterDeletion, rows[0].Real(0), until));
  return true;
}

Result<void> NoteUnfinished(Session& session, const Instance& heir) {
  const auto older = TRY(session.Query(
      fmt::format("SELECT 1 FROM nodes n WHERE n.name = ? AND {}", kIsOlderNode), heir.node));
  return older.empty() ? Result<void>() : RemoveTombstone(session, heir.disks_from.value);
}

Result<void> ProtectInstances(Database& database) {
  TRY(database.Execute(fmt::format(
      "UPDATE instances i JOIN kept_disks k ON k.uuid = i.uuid SET i.updated_at = k.kept_until"
      " WHERE i.state = 'deleted' AND i.updated_at < k.kept_until"
      " AND EXISTS (SELECT 1 FROM nodes n WHERE n.state <> 'deleted' AND {})",
      kIsOlderNode)));
  return {};
}

}  // namespace sf::store::undo_offers
