// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/namespace_store.h"

#include <algorithm>
#include <sstream>

#include <fmt/ranges.h>
#include <set>
#include "node/store/access/budgets.h"
#include "node/store/access/default_quota.h"
#include "node/store/access/grant_store.h"
#include "node/store/access/leftovers.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/access/namespace_rows.h"
#include "node/store/images/artifact_store.h"
#include "node/store/instances/instance_states.h"
#include "node/store/instances/instance_store.h"
#include "node/store/instances/kept_disks_store.h"
#include "node/store/instances/stop_times.h"
#include "node/store/networks/lan_rules.h"
#include "node/store/nodes/cluster_store.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

/// The lists are joined with spaces, which no name contains.
struct NamespaceRow {
  Namespace space;
  std::vector<std::string> trusted;
  std::string keys, lesser_keys, limits, budget;
};

void ListFields(NamespaceRow& row, auto field) {
  field("name", row.space.name);
  field("state", row.space.state);
  field("metadata", row.space.metadata);
  field("version", row.space.version);
  field("reach", row.space.reach);
  field("public_ports", row.space.public_ports);
  field("stop_after", row.space.stop_after_s);
  field("nested_virtualization", row.space.nested_virtualization);
  field("", row.keys,
        "(SELECT GROUP_CONCAT(CONCAT_WS(' ', k.name, k.created_at) SEPARATOR ' ')"
        " FROM namespace_keys k WHERE k.namespace = n.name)");
  field("", row.trusted,
        "(SELECT GROUP_CONCAT(t.trusted ORDER BY t.trusted SEPARATOR ' ')"
        " FROM namespace_trust t WHERE t.namespace = n.name)");
  field("", row.lesser_keys,
        "(SELECT GROUP_CONCAT(CONCAT_WS(' ', l.name, l.read_only, l.expires_at, l.created_at)"
        " SEPARATOR ' ') FROM lesser_keys l WHERE l.namespace = n.name)");
  field("", row.limits,
        "(SELECT GROUP_CONCAT(CONCAT_WS(' ', m.resource, m.most) SEPARATOR ' ')"
        " FROM namespace_limits m WHERE m.namespace = n.name)");
  field("", row.budget,
        "(SELECT GROUP_CONCAT(CONCAT_WS(' ', b.resource, b.most) SEPARATOR ' ')"
        " FROM namespace_budgets b WHERE b.namespace = n.name)");
  field("", row.space.parent,
        "(SELECT c.parent FROM namespace_children c WHERE c.namespace = n.name)");
}

/// Seconds for which a deleted namespace can still be read, by clients that wait for its deletion.
/// Not longer, because an ansible task takes a deleted namespace for a live one.
constexpr double kDeletedIsShown = 10;

Limits ParseLimits(const std::string& text) {
  Limits limits;
  std::istringstream words(text);
  std::string resource;
  for (std::int64_t most = 0; words >> resource >> most;) limits[resource] = most;
  return limits;
}

Namespace ToNamespace(const NamespaceRow& row) {
  Namespace space = row.space;
  for (const std::string& name : row.trusted) space.trusted.emplace_back(name);
  const auto add_key = [&space](const std::string& name, std::int64_t time) {
    space.key_names.push_back(name);
    if (time != 0) space.keys_created_at[name] = time;
  };
  std::int64_t created_at = 0;
  std::istringstream full(row.keys);
  for (std::string name; full >> name >> created_at;) add_key(name, created_at);
  std::istringstream lesser(row.lesser_keys);
  for (NamespaceKey key; lesser >> key.name >> key.read_only >> key.expires_at >> created_at;) {
    add_key(key.name, created_at);
    space.lesser_keys.push_back(key);
  }
  std::ranges::sort(space.key_names);
  space.limits = ParseLimits(row.limits);
  space.budget = ParseLimits(row.budget);
  return space;
}

/// Locks the parent first, as all changes of a budget do. Returns it, or an empty name.
Result<NamespaceId> LockWithParent(Session& session, const NamespaceId& name) {
  NamespaceId parent = TRY(ParentOf(session, name));
  if (!parent.empty()) TRY(LockRow(session, kNamespaceRows, parent));
  TRY(LockNamespace(session, name));
  // It may have been replaced by a namesake meanwhile.
  if (TRY(ParentOf(session, name)) != parent)
    return Fail(Code::kNotFound, "namespace {} not found", name);
  return parent;
}

/// Returns `name` and its children, which inherit `setting` from it. kConflict if it is a child.
Result<std::vector<NamespaceId>> LockFamily(Session& session, const NamespaceId& name,
                                            std::string_view setting) {
  if (const NamespaceId parent = TRY(LockWithParent(session, name)); !parent.empty()) {
    return Fail(Code::kConflict, "namespace {} inherits its {}; set it on its parent {}", name,
                setting, parent);
  }
  std::vector<NamespaceId> family = TRY(ChildrenOf(session, name));
  family.push_back(name);
  return family;
}

/// Deleted objects can be read for an hour, but not by a later namespace of this name.
Result<void> DisownDeleted(Session& session, const NamespaceId& name) {
  TRY(session.Execute(
      "DELETE k FROM idempotency_keys k JOIN instances i ON i.uuid = k.instance_uuid"
      " WHERE i.namespace = ?",
      name));
  for (const char* const table : {"instances", "networks", "artifacts"}) {
    TRY(session.Execute(fmt::format("UPDATE {} SET namespace = '' WHERE namespace = ?"
                                    " AND state IN ('delete-wait', 'deleted')",
                                    table),
                        name));
  }
  for (const char* const table :
       {"agent_operations", "agent_operation_blobs", "agent_inline_files"})
    TRY(session.Execute(fmt::format("UPDATE {} SET namespace = '' WHERE namespace = ?", table),
                        name));
  return {};
}

std::string ToColumn(const Reach& reach) { return fmt::to_string(fmt::join(reach, " ")); }

Result<void> InsertNamespace(Session& session, const NamespaceId& name) {
  TRY(session.Execute("DELETE FROM namespaces WHERE name = ? AND state = 'deleted'", name));
  const auto setting =
      TRY(session.Query("SELECT value FROM cluster WHERE name = ?", kDefaultReach));
  const auto inserted = session.Execute(
      "INSERT INTO namespaces (name, state, metadata, reach, nested_virtualization, updated_at)"
      " VALUES (?, 'created', '{}', ?, FALSE, UNIX_TIMESTAMP(NOW(6)))",
      name, ToColumn(DefaultReach(setting.empty() ? "" : setting[0].Text(0))));
  if (!inserted && inserted.error().code == Code::kConflict)
    return Fail(Code::kConflict, "namespace {} already exists", name);
  if (!inserted) return std::unexpected(inserted.error());
  return DisownDeleted(session, name);
}

Result<void> WriteAmounts(Session& session, std::string_view table, const NamespaceId& name,
                          const Limits& amounts) {
  TRY(session.Execute(fmt::format("DELETE FROM {} WHERE namespace = ?", table), name));
  for (const auto& [resource, most] : amounts) {
    TRY(session.Execute(
        fmt::format("INSERT INTO {} (namespace, resource, most) VALUES (?, ?, ?)", table), name,
        resource, most));
  }
  return {};
}

Result<void> WriteLimits(Session& session, const NamespaceId& name, const Limits& limits) {
  TRY(WriteAmounts(session, "namespace_limits", name, limits));
  TRY(session.Execute("UPDATE namespaces SET version = version + 1 WHERE name = ?", name));
  return {};
}

std::string InWords(const Limits& amounts) {
  std::string words;
  for (const auto& [resource, most] : amounts)
    words += fmt::format("{}{}={}", words.empty() ? "" : " ", resource, most);
  return words;
}

Result<void> CheckHasNoChildren(Session& session, const NamespaceId& name) {
  const std::size_t count = TRY(ChildrenOf(session, name)).size();
  if (count == 0) return {};
  return Fail(Code::kConflict, "namespace {} still has {} {}", name, count,
              count == 1 ? "child" : "children");
}

// A child stays while even a failed instance takes capacity, because the budget counts that.
Result<void> CheckIsEmpty(Session& session, const NamespaceId& name, bool is_child) {
  TRY(CheckHasNoChildren(session, name));
  const std::pair<const char*, std::string> kinds[] = {
      {"instance", fmt::format("instances i WHERE namespace = ? AND {}",
                               is_child ? kTakesRoom : "state NOT IN ('deleted', 'error')")},
      {"network", "networks WHERE namespace = ? AND state <> 'deleted'"},
      {"group", "instance_groups WHERE namespace = ?"}};
  for (const auto& [kind, rows] : kinds) {
    const auto count = TRY(session.Query("SELECT COUNT(*) FROM " + rows, name)).at(0).Integer(0);
    if (count > 0) {
      return Fail(Code::kConflict, "namespace {} still has {} {}{}", name, count, kind,
                  count == 1 ? "" : "s");
    }
  }
  return {};
}

/// A later namespace of this name must neither be trusted nor trust others.
Result<void> EndAllTrust(Session& session, const NamespaceId& name) {
  for (const Row& row : TRY(session.Query(
           "SELECT namespace FROM namespace_trust WHERE trusted = ? ORDER BY namespace", name))) {
    TRY(NoteNamespaceChange(session, NamespaceId(row.Text(0))));
  }
  TRY(session.Execute("DELETE FROM namespace_trust WHERE namespace = ? OR trusted = ?", name,
                      name));
  return {};
}

}  // namespace

Result<void> NoteNamespaceChange(Session& session, const NamespaceId& name) {
  TRY(session.Execute("UPDATE namespaces SET version = version + 1 WHERE name = ?", name));
  return {};
}

Result<void> NamespaceStore::Record(Session& session, const NamespaceId& name, Action action,
                                    nlohmann::json extra) {
  return events_.Add(session, {action, name, std::move(extra)});
}

Result<void> NamespaceStore::Create(const NamespaceId& name, const std::optional<NamespaceKey>& key,
                                    const Grantor& by) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(InsertNamespace(session, name));
    if (key) TRY(InsertKey(session, name, *key, by));
    return Record(session, name, Action::kNamespaceCreated,
                  key ? nlohmann::json{{"key", key->name}} : nlohmann::json::object());
  });
}

Result<void> NamespaceStore::CreateChild(const NamespaceId& name, const NamespaceId& parent) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNamespace(session, parent));
    Limits limits = TRY(store::EffectiveBudget(session, parent));
    if (limits.empty()) {
      return Fail(Code::kInvalid,
                  "namespace {0} has no budget, so it cannot have children; set one with: sf "
                  "namespace delegate {0}",
                  parent);
    }
    limits.erase(kChildCount);
    for (auto& [resource, most] : limits) most = 0;
    TRY(WithinBudget(session, parent, [&]() -> Result<void> {
      TRY(InsertNamespace(session, name));
      TRY(session.Execute("INSERT INTO namespace_children (namespace, parent) VALUES (?, ?)", name,
                          parent));
      TRY(
          session.Execute("UPDATE namespaces c JOIN namespaces p ON p.name = ?"
                          " SET c.reach = p.reach, c.stop_after = p.stop_after WHERE c.name = ?",
                          parent, name));
      return WriteLimits(session, name, limits);
    }));
    TRY(NoteNamespaceChange(session, parent));
    TRY(Record(session, parent, Action::kChildCreated, {{"child", name.value}}));
    return Record(session, name, Action::kNamespaceCreated, {{"parent", parent.value}});
  });
}

Result<Namespace> NamespaceStore::Lock(const NamespaceId& name) {
  TRY(database_.Transaction<NamespaceId>(
      [&](Session& session) { return LockWithParent(session, name); }));
  return Find(name);
}

Result<Namespace> NamespaceStore::Find(const NamespaceId& name) const {
  const auto rows = TRY(SelectRecords<NamespaceRow>(
      database_, "n",
      "namespaces n WHERE n.name = ?"
      " AND (n.state = 'created' OR n.updated_at > UNIX_TIMESTAMP(NOW(6)) - ?)",
      {name.value, kDeletedIsShown}));
  if (rows.empty()) return Fail(Code::kNotFound, "namespace {} not found", name);
  return ToNamespace(rows.front());
}

Result<std::vector<Namespace>> NamespaceStore::List(const NamespaceScope& among) const {
  Where where{"n.state = 'created'", {}};
  where.AndIn("n.name", among);
  const auto rows = TRY(SelectRecords<NamespaceRow>(
      database_, "n", "namespaces n WHERE " + where.sql + " ORDER BY n.name", where.values));
  std::vector<Namespace> spaces;
  spaces.reserve(rows.size());
  for (const NamespaceRow& row : rows) spaces.push_back(ToNamespace(row));
  return spaces;
}

Result<void> NamespaceStore::Delete(const NamespaceId& name) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const NamespaceId parent = TRY(LockWithParent(session, name));
    TRY(CheckIsEmpty(session, name, /*is_child=*/!parent.empty()));
    for (const char* const table :
         {"namespace_keys", "lesser_keys", "namespace_limits", "namespace_budgets",
          "namespace_children", "uploads", "blob_metadata"}) {
      TRY(session.Execute(fmt::format("DELETE FROM {} WHERE namespace = ?", table), name));
    }
    if (!parent.empty())
      TRY(Record(session, parent, Action::kChildDeleted, {{"child", name.value}}));
    TRY(EndGrantsOf(session, name));
    TRY(EndAllTrust(session, name));
    TRY(WithdrawKeptDisks(session, events_, {.name_space = name}, "their namespace was deleted"));
    // The remaining instances have failed, and nobody could delete them later.
    for (const Row& row : TRY(session.Query(
             "SELECT uuid FROM instances WHERE namespace = ? AND state = 'error' ORDER BY uuid",
             name))) {
      TRY(ChangeState(session, InstanceId(row.Text(0)), Transition::kBeginDeletion));
    }
    for (const Row& row : TRY(session.Query(
             "SELECT uuid FROM artifacts WHERE namespace = ? AND live = 1 ORDER BY uuid", name))) {
      TRY(DeleteArtifact(session, ArtifactId(row.Text(0))));
    }
    TRY(session.Execute("DELETE FROM lab_deadlines WHERE namespace = ?", name));
    TRY(
        session.Execute("UPDATE namespaces SET state = 'deleted', reach = NULL, public_ports = '', "
                        "stop_after = 0, version = version + 1,"
                        " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE name = ?",
                        name));
    return Record(session, name, Action::kNamespaceDeleted);
  });
}

Result<void> NamespaceStore::CheckHasRoom(const NamespaceId& name, const Limits& more) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    return CheckLimits(session, name, TRY(LockNamespace(session, name)), more);
  });
}

Result<std::optional<std::int64_t>> NamespaceStore::RoomForAgentFiles(const NamespaceId& name,
                                                                      std::int64_t needed) {
  return database_.OnOneConnection<std::optional<std::int64_t>>(
      [&](Session& session) { return RoomFor(session, name, Leftover::kAgentFiles, needed); });
}

Result<Limits> NamespaceStore::Use(const NamespaceId& name) const {
  return database_.OnOneConnection<Limits>([&](Session& session) { return UseOf(session, name); });
}

// A transaction that uses quota locks the namespace's row, so this one waits for it.
Result<void> NamespaceStore::SetLimits(const NamespaceId& name, const Limits& limits) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const NamespaceId parent = TRY(LockWithParent(session, name));
    // The limits of a parent may be part of its budget.
    TRY(WithinBudget(session, parent.empty() ? name : parent,
                     [&] { return WriteLimits(session, name, limits); }));
    if (!parent.empty()) TRY(NoteNamespaceChange(session, parent));
    if (limits.empty()) return Record(session, name, Action::kLimitsRemoved);
    return Record(session, name, Action::kLimitsSet, {{"limits", InWords(limits)}});
  });
}

Result<Limits> NamespaceStore::DefaultQuota(const NamespaceId& name) const {
  return database_.OnOneConnection<Limits>([&](Session& session) -> Result<Limits> {
    Limits amounts;
    for (const auto& [resource, quota] : TRY(QuotasOf(session, name))) {
      if (quota.by_default) amounts[resource] = *quota.by_default;
    }
    return amounts;
  });
}

Result<void> NamespaceStore::SetHasDefaultQuota(const NamespaceId& name, std::string_view resource,
                                                bool has_default) {
  return database_.Transaction<void>(
      [&](Session& session) { return SetHasDefault(session, name, resource, has_default); });
}

// The rows of the instances change as well, so that all nodes read them again.
Result<void> NamespaceStore::SetNestedVirtualization(const NamespaceId& name, bool allowed) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed =
        TRY(session.Execute("UPDATE namespaces SET nested_virtualization = ?, version = version + 1"
                            " WHERE name = ? AND nested_virtualization <> ?",
                            allowed, name, allowed));
    if (changed == 0) return {};
    TRY(session.Execute(
        "UPDATE instances SET version = version + 1 WHERE namespace = ? AND state <> 'deleted'",
        name));
    return Record(session, name, Action::kLimitsSet,
                  {{"limits", fmt::format("nested_virtualization={}", allowed)}});
  });
}

Result<void> NamespaceStore::SetBudget(const NamespaceId& name, const Limits& budget) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    if (const NamespaceId parent = TRY(LockWithParent(session, name)); !parent.empty()) {
      return Fail(Code::kConflict, "namespace {} is a child of {}, so it cannot have a budget",
                  name, parent);
    }
    if (budget.empty()) {
      TRY(CheckHasNoChildren(session, name));
      TRY(
          session.Execute("UPDATE artifacts SET shared_with_children = FALSE, version = version + 1"
                          " WHERE namespace = ? AND shared_with_children",
                          name));
    }
    TRY(WithinBudget(session, name,
                     [&] { return WriteAmounts(session, "namespace_budgets", name, budget); }));
    TRY(NoteNamespaceChange(session, name));
    if (budget.empty()) return Record(session, name, Action::kBudgetRemoved);
    return Record(session, name, Action::kBudgetSet, {{"budget", InWords(budget)}});
  });
}

Result<Limits> NamespaceStore::EffectiveBudget(const NamespaceId& name) const {
  return database_.OnOneConnection<Limits>(
      [&](Session& session) { return store::EffectiveBudget(session, name); });
}

Result<Limits> NamespaceStore::Assigned(const NamespaceId& name) const {
  return database_.OnOneConnection<Limits>(
      [&](Session& session) { return AssignedBy(session, name); });
}

Result<std::map<NamespaceId, std::set<NamespaceId>>> NamespaceStore::Children() const {
  std::map<NamespaceId, std::set<NamespaceId>> children;
  for (const Row& row : TRY(database_.Query(
           "SELECT b.namespace, c.namespace FROM (SELECT DISTINCT namespace FROM namespace_budgets)"
           " b LEFT JOIN namespace_children c ON c.parent = b.namespace"))) {
    auto& of_parent = children[NamespaceId(row.Text(0))];
    if (!row.IsNull(1)) of_parent.emplace(row.Text(1));
  }
  return children;
}

// The rows of the networks change as well, so that all nodes read them again.
Result<void> NamespaceStore::SetReach(const NamespaceId& name, const Reach& reach) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (const NamespaceId& one : TRY(LockFamily(session, name, "reach"))) {
      TRY(session.Execute("UPDATE namespaces SET reach = ?, version = version + 1 WHERE name = ?",
                          ToColumn(reach), one));
      TRY(CheckReachHolds(session, one));
      TRY(session.Execute(
          "UPDATE networks SET version = version + 1 WHERE namespace = ? AND state <> 'deleted'",
          one));
      TRY(Record(session, one, Action::kReachSet, {{"reach", ReachView(reach).dump()}}));
    }
    return {};
  });
}

Result<void> NamespaceStore::SetDefaultReach(const Reach& reach) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(
        session.Execute("INSERT INTO cluster (name, value) VALUES (?, ?)"
                        " ON DUPLICATE KEY UPDATE value = VALUES(value)",
                        kDefaultReach, ToColumn(reach)));
    return Record(session, kSystemNamespace, Action::kReachDefaultSet,
                  {{"reach", ReachView(reach).dump()}});
  });
}

Result<Reach> NamespaceStore::ReachOf(const NamespaceId& name) const {
  Reach reach;
  for (const Row& row : TRY(database_.Query("SELECT reach FROM namespaces WHERE name = ?", name)))
    TRY(ReadColumn(row, 0, reach));
  return reach;
}

// SetReach() stores an empty text for everything, so NULL means that nobody has chosen.
Result<std::vector<NamespaceId>> NamespaceStore::ListWithoutReach() const {
  std::vector<NamespaceId> names;
  for (const Row& row : TRY(database_.Query(
           "SELECT n.name FROM namespaces n LEFT JOIN namespace_children c ON c.namespace = n.name"
           " WHERE n.state = 'created' AND n.reach IS NULL AND c.parent IS NULL AND n.name <> ?"
           " ORDER BY n.name",
           kSystemNamespace)))
    names.emplace_back(row.Text(0));
  return names;
}

// The same value changes nothing, or a script that repeats it would keep all instances running.
Result<void> NamespaceStore::SetStopAfter(const NamespaceId& name, std::int64_t seconds) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (const NamespaceId& one : TRY(LockFamily(session, name, "stop-after"))) {
      const auto changed =
          TRY(session.Execute("UPDATE namespaces SET stop_after = ?, version = version + 1"
                              " WHERE name = ? AND stop_after <> ?",
                              seconds, one, seconds));
      if (changed == 0) continue;
      TRY(ResetStopTimes(session, one));
      TRY(Record(session, one, seconds == 0 ? Action::kStopAfterRemoved : Action::kStopAfterSet,
                 {{"seconds", seconds}}));
    }
    return {};
  });
}

Result<void> NamespaceStore::SetPublicPorts(const NamespaceId& name, const std::string& ports) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNamespace(session, name));
    TRY(session.Execute(
        "UPDATE namespaces SET public_ports = ?, version = version + 1 WHERE name = ?", ports,
        name));
    return Record(session, name, Action::kPublicPortsGranted,
                  {{"ports", ports.empty() ? "none" : ports}});
  });
}

Result<std::int64_t> NamespaceStore::Reap(double age_s) {
  return database_.Execute(
      "DELETE FROM namespaces WHERE state = 'deleted' AND updated_at < UNIX_TIMESTAMP(NOW(6)) - ?",
      age_s);
}

}  // namespace sf::store
