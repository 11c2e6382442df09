// SPDX-License-Identifier: Apache-2.0
#include "node/store/groups/group_store.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "node/base/uuid.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/event_store.h"
#include "node/store/instances/agent_operation_store.h"
#include "node/store/instances/instance_names.h"
#include "node/store/instances/instance_store.h"
#include "node/store/instances/stop_times.h"
#include "node/store/networks/interface_store.h"
#include "node/store/networks/network_store.h"
#include "node/store/nodes/node_store.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::store {
namespace {

using nlohmann::json;

std::string GroupText(const json& value) { return value.is_null() ? "" : value.dump(); }

Result<std::vector<Group>> SelectGroups(Session& session, const GroupFilter& filter) {
  Where where;
  where.And("uuid = ?", filter.uuid);
  where.And("name = ?", filter.name);
  where.And("namespace = ?", filter.name_space);
  where.sql += " ORDER BY namespace, name";
  return SelectRecords<Group>(session, "g", "instance_groups g WHERE " + where.sql, where.values);
}

Result<Group> LockGroup(Session& session, const GroupId& id) {
  TRY(LockRow(session, kGroupRows, id));
  auto found = TRY(SelectGroups(session, {.uuid = id}));
  if (found.empty()) return Fail(Code::kNotFound, "group {} not found", id);
  return std::move(found.front());
}

/// kConflict if another instance has the name of a member: users could not tell the two apart.
Result<void> CheckNames(Session& session, const Group& group) {
  for (const Row& row :
       TRY(session.Query("SELECT name FROM instances WHERE namespace = ? AND name LIKE ?"
                         " AND group_uuid <> ? AND state <> 'deleted'",
                         group.name_space, group.name + "-%", group.uuid))) {
    const std::int64_t number = MemberNumber(group, row.Text(0));
    if (number == 0 || number > group.keep) continue;
    return Because(Reason::kNameInUse,
                   Fail(Code::kConflict,
                        "instance {} already exists, and the group needs that name for a member",
                        row.Text(0)));
  }
  return {};
}

/// One request may scale, roll and change a group.
std::vector<NewEvent> EventsOfChange(Group before, Group after) {
  const auto take_revision = [](Group& group) {
    nlohmann::json revision = group.wanted.value(kRevision, nlohmann::json());
    group.wanted.erase(kRevision);
    return revision;
  };
  std::vector<NewEvent> events;
  if (before.keep != after.keep)
    events.push_back(
        {Action::kGroupScaled, after.uuid, {{"from", before.keep}, {"to", after.keep}}});
  if (take_revision(before) != take_revision(after))
    events.push_back({Action::kGroupRolled, after.uuid});
  if (events.empty() || before.wanted != after.wanted || before.ready != after.ready ||
      before.surge != after.surge)
    events.push_back({Action::kGroupChanged, after.uuid});
  return events;
}

Result<void> SetGroupPorts(Session& session, EventStore& events, const Group& group,
                           const NewEvent& event) {
  TRY(session.Execute(
      "UPDATE instance_groups SET published = ?, version = version + 1 WHERE uuid = ?",
      ToText(group.published), group.uuid));
  return events.Add(session, event);
}

/// Its interfaces are freed with the instance, or now if it is deleted.
Result<void> LeaveGroup(Session& session, const InstanceId& member) {
  TRY(
      session.Execute("UPDATE instances SET group_uuid = '', member_ready = FALSE,"
                      " version = version + 1 WHERE uuid = ?",
                      member));
  return {};
}

/// Ends a member without its node, which deletes the disks when it is back.
Result<void> EndLost(Session& session, EventStore& events, const InstanceId& id,
                     std::string_view node) {
  TRY(BeginDeletion(session, events, id, Action::kMemberLost, {{"node", node}}));
  TRY(EndInstance(session, events, id, Action::kMemberAbandoned));
  return AddTombstone(session, id.value);
}

/// Gives `made` the interfaces of `old`, as far as they are in the same networks.
Result<void> Inherit(Session& session, const InstanceId& old, Instance& made) {
  for (const Interface& interface :
       TRY(SelectInterfaces(session, "WHERE f.instance_uuid = ? AND f.live = 1", {old.value}))) {
    const std::size_t next = made.interfaces.size();
    if (next == made.spec.interfaces.size() || std::cmp_not_equal(interface.order, next)) break;
    const InterfaceSpec& spec = made.spec.interfaces[next];
    if (spec.network != interface.network || spec.with_address == interface.ipv4.empty()) break;
    made.interfaces.push_back(TRY(HandOver(session, interface, spec, made.uuid)));
  }
  return {};
}

/// Whether an agent has answered in a member that `made` replaces. The extra member of a surge
/// stands in for all. A member that has never booted passes the need on.
Result<bool> NeedsAgent(Session& session, const Group& group, const Instance& made) {
  if (!made.spec.has_agent) return false;
  const bool is_extra = MemberNumber(group, made.spec.name) > group.keep;
  const auto rows = TRY(session.Query(
      "SELECT 1 FROM instances WHERE group_uuid = ? AND (? OR name = ?)"
      " AND (member_needs_agent OR agent_start_time > 0 OR agent_boot_time > 0) LIMIT 1",
      group.uuid, is_extra, made.spec.name));
  return !rows.empty();
}

/// All that a plan depends on.
auto PlannedFrom(const std::vector<Instance>& members) {
  std::map<InstanceId, std::tuple<InstanceState, PowerState, std::string, double>> facts;
  for (const Instance& one : members)
    facts[one.uuid] = {one.state, one.power_state, one.member.made_from, one.delete_at};
  return facts;
}

/// A member that is ready, or none. Callers do not wait for each other: each gets another one. An
/// ORDER BY would lock all of them. Others lock members for moments, such as who makes the next
/// one. Only the agent of the config drive is sure to report the end of a boot, so only its word
/// holds a member back.
Result<std::vector<Row>> LockReady(Session& session, const Group& group, const std::string& agent) {
  constexpr int kTries = 50;
  constexpr std::chrono::milliseconds kMoment{10};
  const std::string ready =
      "SELECT uuid, name, login_user FROM instances WHERE group_uuid = ? AND state = 'created'"
      " AND member_ready AND power_wanted AND power_state = 'on' AND NOT shutdown_requested"
      " AND made_from = ? AND agent_state LIKE ?"
      " AND (boot_state = 'complete' OR NOT login_from_agent) LIMIT 1";
  const std::string mark = MarkOf(group.wanted);
  for (int attempt = 1;; ++attempt) {
    auto rows = TRY(session.Query(ready + " FOR UPDATE SKIP LOCKED", group.uuid, mark, agent));
    if (!rows.empty() || attempt == kTries) return rows;
    if (TRY(session.Query(ready, group.uuid, mark, agent)).empty()) return rows;
    std::this_thread::sleep_for(kMoment);
  }
}

}  // namespace

Result<Group> GroupStore::Create(const Group& wanted) {
  TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNamespace(session, wanted.name_space));
    TRY(CheckNames(session, wanted));
    const auto inserted = session.Execute(
        "INSERT INTO instance_groups (uuid, name, namespace, keep, ready, surge, wanted, previous,"
        " problem, metadata, ready_by, predates_job_isolation, created_at)"
        " VALUES (?, ?, ?, ?, ?, ?, ?, '', '', ?, ?, FALSE, UNIX_TIMESTAMP(NOW(6)))",
        wanted.uuid, wanted.name, wanted.name_space, wanted.keep, wanted.ready,
        wanted.surge ? 1 : 0, GroupText(wanted.wanted), GroupText(wanted.metadata),
        wanted.ready_by);
    if (!inserted && inserted.error().code == Code::kConflict) {
      return Because(Reason::kNameInUse,
                     Fail(Code::kConflict, "group {} already exists", wanted.name));
    }
    if (!inserted) return std::unexpected(inserted.error());
    return events_.Add(session, {Action::kGroupCreated, wanted.uuid});
  }));
  return Find(wanted.uuid);
}

Result<std::vector<Group>> GroupStore::List(const GroupFilter& filter) const {
  return database_.OnOneConnection<std::vector<Group>>(
      [&](Session& session) { return SelectGroups(session, filter); });
}

Result<Group> GroupStore::Find(const GroupId& id) const {
  auto found = TRY(List({.uuid = id}));
  if (found.empty()) return Fail(Code::kNotFound, "group {} not found", id);
  return std::move(found.front());
}

Result<Group> GroupStore::Change(const GroupId& id, const Edit& change) {
  return database_.Transaction<Group>([&](Session& session) -> Result<Group> {
    Group group = TRY(LockGroup(session, id));
    const Group before = group;
    const RequestEffects effects = TRY(change(group, TRY(SelectInstances(session, {.group = id}))));
    if (group.keep > before.keep) TRY(CheckNames(session, group));
    if (group.keep < before.keep) TRY(FreePlaces(session, group));
    if (effects.interfaces) TRY(ClaimGroupPorts(session, group, *effects.interfaces));
    const std::string mark = MarkOf(group.wanted);
    for (const InstanceId& member : effects.unchanged) {
      TRY(
          session.Execute("UPDATE instances SET made_from = ?, version = version + 1"
                          " WHERE uuid = ? AND made_from <> ?",
                          mark, member, mark));
    }
    for (const int position : effects.floated) {
      TRY(session.Execute(
          "UPDATE interfaces f JOIN instances i ON i.uuid = f.instance_uuid"
          " SET f.floats_for_group = TRUE WHERE i.group_uuid = ? AND f.position = ?",
          id, position));
    }
    TRY(session.Execute(
        "UPDATE instance_groups SET keep = ?, ready = ?, ready_by = ?, surge = ?, wanted = ?,"
        " previous = ?, completed = ?, problem = '', version = version + 1 WHERE uuid = ?",
        group.keep, group.ready, group.ready_by, group.surge, GroupText(group.wanted),
        GroupText(group.previous), group.completed, id));
    ++group.version;
    group.problem = "";
    for (const NewEvent& event : EventsOfChange(before, group)) TRY(events_.Add(session, event));
    return group;
  });
}

Result<void> GroupStore::Publish(const GroupId& id, const std::vector<InterfaceSpec>& interfaces,
                                 const PortSpec& wanted, bool in_cluster) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    Group group = TRY(LockGroup(session, id));
    const PublishedPort port = TRY(wanted.AddedTo(group.published));
    if (std::ranges::contains(group.published, port)) return {};
    if (const auto event = ChangeInPlace(id, group.published, port))
      return SetGroupPorts(session, events_, group, *event);
    // A port becomes public without being closed first.
    EraseUnlessPublic(group.published, port);
    if (group.published.size() >= kMaxPorts) {
      return Fail(Code::kInvalid, "group {} has reached the limit of {} published ports",
                  group.name, kMaxPorts);
    }
    if (const auto taken = FindOverlap(group.published, port.range());
        taken != group.published.end()) {
      return Because(Reason::kAddressInUse, Fail(Code::kConflict, "port {} is already published",
                                                 ToString(taken->range())));
    }
    group.published.push_back(port);
    TRY(ClaimGroupPorts(session, group, interfaces, in_cluster));
    TRY(CheckMayPublish(session, group.name_space, port, in_cluster));
    return SetGroupPorts(session, events_, group, PublishedEvent(id, port));
  });
}

Result<void> GroupStore::Unpublish(const GroupId& id, PortRange port, Protocol protocol) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    Group group = TRY(LockGroup(session, id));
    TRY(ClosePort(group.published, port, protocol));
    const auto is_health_check = [&group](const PublishedPort& each) {
      return each.to == ReadyPort(group.ready) && Includes(each.protocol, Protocol::kTcp);
    };
    if (std::ranges::none_of(group.published, is_health_check)) {
      TRY(
          session.Execute("UPDATE instance_groups SET ready = 'created', ready_by = ''"
                          " WHERE uuid = ? AND ready_by = 'port'",
                          id));
    }
    return SetGroupPorts(session, events_, group, UnpublishedEvent(id, port, protocol));
  });
}

Result<void> GroupStore::AdoptPort(const GroupId& id, int port) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(session.Execute(
        "UPDATE instance_groups SET ready = ?, ready_by = 'port', version = version + 1"
        " WHERE uuid = ? AND ready = 'created' AND ready_by = ''",
        fmt::format("tcp/{}", port), id));
    if (changed == 0) return {};
    return events_.Add(session, {Action::kGroupPortAdopted, id, {{"port", port}}});
  });
}

Result<std::vector<Instance>> GroupStore::Delete(const GroupId& id) {
  return database_.Transaction<std::vector<Instance>>(
      [&](Session& session) -> Result<std::vector<Instance>> {
        TRY(LockGroup(session, id));
        std::vector<Instance> members;
        for (const Row& row : TRY(session.Query("SELECT uuid, node, state FROM instances"
                                                " WHERE group_uuid = ? ORDER BY uuid FOR UPDATE",
                                                id))) {
          const InstanceId member(row.Text(0));
          TRY(LeaveGroup(session, member));
          if (row.Text(2) == "deleted") {
            TRY(DeleteInterfaces(session, events_, member));
            continue;
          }
          TRY(BeginDeletion(session, events_, member, Action::kMemberRemoved,
                            {{"with_group", true}}));
          Instance& deleted = members.emplace_back();
          deleted.uuid = member;
          deleted.node = NodeId(row.Text(1));
        }
        TRY(events_.Add(session, {Action::kGroupDeleted, id}));
        TRY(session.Execute("DELETE FROM instance_groups WHERE uuid = ?", id));
        return members;
      });
}

Result<void> GroupStore::Vacate(const InstanceId& member) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LeaveGroup(session, member));
    TRY(DeleteInterfaces(session, events_, member));
    return {};
  });
}

Result<void> GroupStore::Succeed(Session& session, Instance& made, const Tenure& tenure) {
  if (const auto held = CheckTenure(session, tenure); !held) {
    return held.error().code == Code::kConflict ? Fail(Code::kNotReady, "{}", held.error().message)
                                                : held;
  }
  const Group group = TRY(LockGroup(session, made.member.group));
  if (MarkOf(group.wanted) != made.member.made_from ||
      MemberNumber(group, made.spec.name) > group.keep + (group.surge ? 1 : 0)) {
    return Fail(Code::kNotReady, "group {} has changed", group.name);
  }
  const auto twins =
      TRY(session.Query("SELECT uuid FROM instances WHERE namespace = ? AND name = ?"
                        " AND group_uuid <> ? AND state <> 'deleted'",
                        group.name_space, made.spec.name, group.uuid));
  if (!twins.empty()) {
    return Fail(Code::kConflict,
                "instance {} has this name, but is not a member of the group; delete it",
                twins[0].Text(0));
  }
  const auto before =
      TRY(session.Query("SELECT uuid, state, lost_from, node FROM instances WHERE group_uuid = ?"
                        " AND name = ? ORDER BY created_at DESC FOR UPDATE",
                        group.uuid, made.spec.name));
  for (const Row& row : before) {
    if (row.Text(1) != "deleted" && row.Text(2).empty()) {
      return Fail(Code::kNotReady, "{} is {}", made.spec.name, row.Text(1));
    }
  }
  made.member.needs_agent = TRY(NeedsAgent(session, group, made));
  for (const Row& row : before) {
    const InstanceId old(row.Text(0));
    if (row.Text(1) != "deleted") TRY(EndLost(session, events_, old, row.Text(3)));
    TRY(Inherit(session, old, made));
    TRY(LeaveGroup(session, old));
    TRY(DeleteInterfaces(session, events_, old));
  }
  return ClaimGroupPorts(session, group, made.spec.interfaces);
}

Result<void> GroupStore::End(const Group& group, const std::vector<Instance>& members,
                             const std::vector<InstanceId>& ending, const std::string& why) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    bool holds = TRY(LockGroup(session, group.uuid)).version == group.version;
    for (const InstanceId& id : ending) {
      // The lock keeps Take() away. DeleteIfDue() handles deadlines that a restore brought back.
      const auto row = TRY(session.Query(
          fmt::format("SELECT {} FROM instances WHERE uuid = ? FOR UPDATE", kDeadlineIsDistrusted),
          id));
      holds = holds && !row.empty() && (why != kTimeIsOver || row[0].Integer(0) == 0);
    }
    const auto present = TRY(SelectInstances(session, {.group = group.uuid}));
    if (!holds || PlannedFrom(present) != PlannedFrom(members))
      return Fail(Code::kNotReady, "group {} has changed", group.name);
    for (const Instance& member : present) {
      if (!std::ranges::contains(ending, member.uuid)) continue;
      TRY(BeginDeletion(session, events_, member.uuid, Action::kMemberRemoved, {{"reason", why}}));
      if (member.lost_from) TRY(EndLost(session, events_, member.uuid, member.node.value));
    }
    return {};
  });
}

Result<void> GroupStore::RecordNamedInFull(const Group& group,
                                           const std::vector<std::string>& names) {
  if (names == group.named_in_full) return {};
  TRY(database_.Execute("UPDATE instance_groups SET named_in_full = ? WHERE uuid = ?",
                        fmt::to_string(fmt::join(names, " ")), group.uuid));
  return {};
}

Result<void> GroupStore::SetReady(const InstanceId& member, bool ready) {
  TRY(
      database_.Execute("UPDATE instances SET member_ready = ?, version = version + 1"
                        " WHERE uuid = ? AND group_uuid <> ''",
                        ready ? 1 : 0, member));
  return {};
}

Result<void> GroupStore::SetProblem(const Group& group, const std::string& problem) {
  const std::string text = Storable(problem);
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed =
        TRY(session.Execute("UPDATE instance_groups SET problem = ?, version = version + 1"
                            " WHERE uuid = ? AND version = ? AND problem <> ?",
                            text, group.uuid, group.version, text));
    if (changed == 0 || text.empty()) return {};
    return events_.Add(session, {Action::kGroupBlocked, group.uuid, {{"reason", text}}});
  });
}

Result<void> GroupStore::SetComplete(const Group& group) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(session.Execute(
        "UPDATE instance_groups SET problem = '', completed = ?, version = version + 1"
        " WHERE uuid = ? AND version = ?",
        MarkOf(group.wanted), group.uuid, group.version));
    if (changed == 0) return {};
    return events_.Add(session, {Action::kGroupCompleted, group.uuid});
  });
}

Result<InstanceId> GroupStore::Take(const Group& group, const Taken& as) {
  return database_.Transaction<InstanceId>([&](Session& session) -> Result<InstanceId> {
    const std::string agent_state(as.command_line.empty() ? "" : kAgentReady);
    const auto rows = TRY(LockReady(session, group, agent_state + "%"));
    if (rows.empty()) {
      TRY(CheckNameIsFree(session, group.name_space, as.name));
      return Fail(Code::kNotReady, "no member of group {} is ready", group.name);
    }
    const InstanceId taken(rows[0].Text(0));
    TRY(session.Execute(
        fmt::format("UPDATE instances i SET name = ?, group_uuid = '', member_ready = FALSE,"
                    " delete_at = IF(? = 0, delete_at, UNIX_TIMESTAMP(NOW(6)) + ?),"
                    " lease = ?, created_by = ?, {}, version = version + 1 WHERE uuid = ?",
                    StopTimeAssignments()),
        as.name, as.delete_after_s, as.delete_after_s, as.leased, CurrentCreator(), taken));
    // The namespace stays unlocked, so that jobs do not wait for each other or for a dry run.
    TRY(ClaimName(session, group.name_space, as.name, taken));
    if (as.ssh_key) {
      TRY(session.Execute(
          "UPDATE instances SET spec = JSON_SET(spec, '$.ssh_key', ?) WHERE uuid = ?", *as.ssh_key,
          taken));
    }
    TRY(events_.Add(session, {Action::kMemberTaken, taken, {{"name", rows[0].Text(1)}}}));
    if (!as.command_line.empty()) {
      AgentOperation operation;
      operation.uuid = AgentOperationId(MakeUuid());
      operation.name_space = group.name_space;
      operation.instance = taken;
      operation.commands.push_back(ExecuteCommand(ForLoginUser(rows[0].Text(2), as.command_line)));
      TRY(InsertAgentOperation(session, operation));
    }
    return taken;
  });
}

Result<void> GroupStore::TakeAgain(const InstanceId& member, const std::string& name) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(session.Execute(
        fmt::format("UPDATE instances i SET name = ?, group_uuid = '', member_ready = FALSE, {},"
                    " version = version + 1 WHERE uuid = ? AND group_uuid <> ''",
                    StopTimeAssignments()),
        name, member));
    if (changed == 0) return {};
    return events_.Add(session, {Action::kMemberTakenAgain, member});
  });
}

Result<void> GroupStore::DistrustMembers() {
  TRY(
      database_.Execute("UPDATE instances SET power_state = 'unknown', version = version + 1 WHERE "
                        "group_uuid <> '' AND state = 'created' AND power_state = 'on'"));
  return {};
}

Result<void> GroupStore::FreePlaces(Session& session, const Group& group) {
  for (const Row& row : TRY(session.Query(
           "SELECT uuid, name FROM instances WHERE group_uuid = ? AND state = 'deleted'",
           group.uuid))) {
    if (MemberNumber(group, row.Text(1)) <= group.keep) continue;
    TRY(LeaveGroup(session, InstanceId(row.Text(0))));
    TRY(DeleteInterfaces(session, events_, InstanceId(row.Text(0))));
  }
  return {};
}

Result<void> GroupStore::Reap() {
  for (const Row& row : TRY(database_.Query("SELECT DISTINCT group_uuid FROM instances WHERE "
                                            "group_uuid <> '' AND state = 'deleted'"))) {
    TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
      return FreePlaces(session, TRY(LockGroup(session, GroupId(row.Text(0)))));
    }));
  }
  return {};
}

}  // namespace sf::store
