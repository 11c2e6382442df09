// SPDX-License-Identifier: Apache-2.0
// Creates an instance in the database, with one transaction that claims all its resources.
#include <algorithm>
#include <iterator>
#include <random>
#include <utility>

#include "node/base/request_scope.h"
#include "node/store/access/leftovers.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/images/artifact_store.h"
#include "node/store/insert.h"
#include "node/store/instances/device_claims.h"
#include "node/store/instances/instance_names.h"
#include "node/store/instances/instance_states.h"
#include "node/store/instances/instance_store.h"
#include "node/store/instances/lab_deadlines.h"
#include "node/store/instances/lineage_store.h"
#include "node/store/instances/restart_store.h"
#include "node/store/instances/stop_times.h"
#include "node/store/networks/interface_store.h"
#include "node/store/row_lock.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

using nlohmann::json;

constexpr int kPortAttempts = 5;
// If so many nodes have filled up since they were ranked, the cluster is full.
constexpr std::size_t kMaxNodesTried = 20;

/// The first free port of `node` from `first` to `last`.
Result<std::optional<int>> FirstFreePort(Session& session, const NodeId& node, int first,
                                         int last) {
  // The lowest free port is `first`, or follows a taken one.
  const auto rows = TRY(session.Query(
      "SELECT MIN(c.port) FROM (SELECT ? AS port UNION ALL"
      " SELECT port + 1 FROM ports WHERE node = ? AND port >= ? AND port < ?) c"
      " WHERE NOT EXISTS (SELECT 1 FROM ports p WHERE p.node = ? AND p.port = c.port)",
      first, node, first, last, node));
  if (rows.at(0).IsNull(0)) return std::optional<int>{};
  return std::optional(static_cast<int>(rows[0].Integer(0)));
}

std::unexpected<Error> NoFreePort(const NodeId& node, const ConsolePorts& ports) {
  return Fail(Code::kNoCapacity, "node {} has no free port between {} and {}", node, ports.first,
              ports.last);
}

Result<void> InsertInstance(Session& session, const Instance& made, const Repeatable& repeatable) {
  TRY(Insert("instances")
          .Set("uuid", made.uuid)
          .Set("name", made.spec.name)
          .Set("namespace", made.spec.name_space)
          .Set("node", made.node)
          .Set("state", "initial")
          .Set("error_message", "")
          .Set("power_state", "initial")
          .Set("power_wanted", made.power_wanted)
          .Set("cpus", made.spec.cpus)
          .Set("memory_mb", made.spec.memory_mb)
          .Set("memory_surcharge_mb", made.memory_surcharge_mb)
          .Set("disk_gb", DiskTotalGb(made))
          .SetUnlessEmpty("devices", ToString(made.devices))
          .Set("spec", ToJson(made.spec).dump())
          .Set("metadata", made.metadata.dump())
          .Set("delete_at", made.delete_at)
          .Set("lease", made.leased)
          .Set("stop_at", made.stop_at)
          .Set("releases_capacity", made.releases_capacity)
          .Set("group_uuid", made.member.group)
          .Set("made_from", made.member.made_from)
          .Set("member_needs_agent", made.member.needs_agent)
          .Set("waits_for_node", made.waits_for_node)
          .Set("disks_from", made.disks_from)
          .Set("has_console_socket", made.has_console_socket)
          .Set("lineage", LineageOf(made))
          .Set("login_user", made.login.user)
          .Set("host_keys", made.login.host_keys)
          .Set("login_from_agent", made.login.from_agent)
          .Set("request_id", RequestScope::Id())
          .Set("first_created_at", made.creation.at)
          .Set("created_by", made.creation.by)
          .SetToNow("created_at")
          .SetToNow("updated_at")
          .Run(session));
  if (made.restart) TRY(WriteRestart(session, made.uuid, made.restart));
  if (repeatable.key.empty()) return {};
  TRY(session.Execute(
      "INSERT INTO idempotency_keys (key_digest, body_digest, instance_uuid) VALUES (?, ?, ?)",
      repeatable.key, repeatable.body, made.uuid));
  return {};
}

/// The scheduler has found that the instance fits the node, so another one has come first.
Shortage ShortageOfNode(Reason reason) {
  return reason == Reason::kDeviceBusy ? Shortage::kDevice : Shortage::kCapacity;
}

/// A namespace may be over a quota that was lowered. It can still replace an instance by one that
/// needs no more.
Limits NeedsToCheck(const Instance& made, const Instance* predecessor) {
  Limits needs = NeedsOf(made);
  if (predecessor == nullptr || !TakesRoom(*predecessor)) return needs;
  Limits freed = NeedsOf(*predecessor);
  std::erase_if(needs, [&freed](const auto& need) { return need.second <= freed[need.first]; });
  return needs;
}

Result<void> CheckQuota(Session& session, const Instance& made, const Instance* predecessor,
                        const Limits& limits) {
  auto fits = CheckLimits(session, made.spec.name_space, limits, NeedsToCheck(made, predecessor));
  // Its owner has asked only for the growth, and would not recognise the figures.
  if (!fits && made.restart && fits.error().reason == Reason::kQuotaExceeded)
    fits.error().message += fmt::format("; all of {} counts as requested", made.spec.name);
  return fits;
}

/// Returns the space that the old disks keep on the node of `made`. In an undo, both sets of disks
/// are there already.
std::int64_t KeptDisksGb(const Instance& made, const Instance* predecessor) {
  if (predecessor == nullptr || predecessor->node != made.node) return 0;
  return made.spec.keeps_old_disks && made.disks_from.empty() ? DiskTotalGb(*predecessor) : 0;
}

double NewDeadline(const InstanceSpec& spec, double now) {
  const std::int64_t lifetime = spec.lifetime_s.value_or(0);
  return lifetime == 0 ? 0 : now + static_cast<double>(lifetime);
}

/// A successor keeps the rhythm. New disks have nothing to save before the first period is over.
void BeginSchedule(SnapshotSchedule& schedule, double now) {
  schedule.DueAt(
      schedule.due_at > 0 ? schedule.due_at : now + static_cast<double>(schedule.every_s), now);
}

Result<void> InsertDisks(Session& session, Instance& made) {
  int position = 0;
  for (InstanceDisk& disk : made.disks) {
    if (!disk.url.empty() && disk.blob.empty()) {
      disk.artifact = TRY(EnsureArtifact(session, made.spec.name_space, "image", disk.url, false));
    }
    TRY(session.Execute(
        "INSERT INTO instance_disks (instance_uuid, position, device, bus, type, size_gb, url,"
        " artifact_uuid, blob_uuid) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
        made.uuid, position++, disk.device, disk.bus, disk.type, disk.size_gb, disk.url,
        disk.artifact, disk.blob));
  }
  return {};
}

}  // namespace

Result<Instance> InstanceStore::Create(const Instance& wanted, const Placement& placement,
                                       const First& first, const Repeatable& repeatable,
                                       bool needs_free_name) {
  return CreateOnAny(
      wanted, placement,
      {.first = first, .repeatable = repeatable, .needs_free_name = needs_free_name});
}

Result<Instance> InstanceStore::CreateOnAny(const Instance& wanted, const Placement& placement,
                                            const CreateOptions& options) {
  json passed_over = json::array();
  std::string refusals;
  Reason reason = Reason::kNoRoom;
  for (const Placement::Choice& choice : placement.ranked) {
    Instance instance = wanted;
    instance.node = choice.node;
    NewEvent placed{Action::kInstancePlaced, wanted.uuid, placement.reasons};
    placed.extra.update({{"node", choice.node.value}, {"reason", choice.why}});
    placed.extra["passed_over"] = passed_over;
    bool refused = false;
    auto made = CreateOn(instance, options, placed, refused);
    if (!refused || wanted.spec.placed_on) return made;
    if (made.error().reason == Reason::kDeviceBusy) reason = Reason::kDeviceBusy;
    const std::string& why = made.error().message;
    passed_over.push_back({{"node", choice.node.value}, {"why", why}});
    refusals += (refusals.empty() ? "" : "; ") + why;
    if (passed_over.size() == kMaxNodesTried) break;
  }
  return WithShortage(
      ShortageOfNode(reason),
      Because(reason, sf::Fail(Code::kNoCapacity, "no node has capacity left: {}", refusals)));
}

Result<Instance> InstanceStore::CreateOn(const Instance& wanted, const CreateOptions& options,
                                         const NewEvent& placed, bool& refused) {
  auto created = database_.Transaction<Instance>([&](Session& session) -> Result<Instance> {
    Instance made = wanted;
    refused = false;
    const NamespaceRules rules = TRY(LockNamespaceRules(session, made.spec.name_space));
    if (options.first) TRY(options.first(session, made));
    // This is the better answer if the namespace or the node is also full.
    if (options.needs_free_name)
      TRY(CheckNameIsFree(session, made.spec.name_space, made.spec.name));
    SetStopTime(made, rules);
    if (made.restart && made.stop_at > 0 && options.predecessor->stop_at > 0)
      made.stop_at = options.predecessor->stop_at;
    made.nested_virtualization = rules.nested_virtualization;
    made.has_console_socket = !ports_.are_open;
    if (made.snapshots) BeginSchedule(*made.snapshots, rules.now);
    if (made.spec.lineage.empty()) made.creation = {rules.now, CurrentCreator()};
    TRY(CheckQuota(session, made, options.predecessor, rules.limits));
    refused = true;  // until the resources of the node are claimed
    TRY(ClaimDevices(session, made));
    Capacity needs = RoomOf(made, /*overhead_mb=*/0);
    needs.disk_gb += KeptDisksGb(made, options.predecessor);
    TRY(ClaimCapacity(session, made.node, needs, /*has_place=*/made.takes_kept_disks()));
    made.delete_at =
        options.keeps_deadline ? options.predecessor->delete_at : NewDeadline(made.spec, rules.now);
    refused = false;
    TRY(CheckDeviceLimit(session, made, rules.limits));
    refused = true;
    TRY(InsertInstance(session, made, options.repeatable));
    TRY(ClaimPorts(session, made));
    refused = false;
    TRY(JoinLineage(session, made));
    if (options.needs_free_name)
      TRY(ClaimName(session, made.spec.name_space, made.spec.name, made.uuid));
    TRY(InsertDisks(session, made));
    std::ranges::move(TRY(MakeInterfaces(session, made)), std::back_inserter(made.interfaces));
    std::ranges::sort(made.interfaces, {}, &Interface::order);
    TRY(events_.Add(session, placed));
    TRY(AddLabDeadlines(session, {&made, 1}));
    made.version = 1;
    return made;
  });
  refused = refused && !created &&
            (created.error().code == Code::kNoCapacity || created.error().code == Code::kNotFound);
  if (refused) created.error().shortage = ShortageOfNode(created.error().reason);
  return created;
}

Result<void> InstanceStore::ClaimCapacity(Session& session, const NodeId& node,
                                          const Capacity& needs, bool has_place) const {
  // The node's row is the lock of its capacity and its ports.
  TRY(LockRow(session, kNodeRows, node));
  const auto rows =
      TRY(session.Query("SELECT cpu_limit, memory_limit_mb, disk_limit_gb, drained, overhead_mb"
                        " FROM nodes WHERE name = ? AND (state = 'created' OR ?)",
                        node, has_place));
  if (rows.empty()) return sf::Fail(Code::kNotFound, "node {} not found", node);
  const Row& limit = rows.front();
  if (limit.Integer(3) != 0 && !has_place)
    return sf::Fail(Code::kNoCapacity, "node {} is drained", node);
  const std::int64_t overhead = limit.Integer(4);
  const auto used =
      TRY(session.Query("SELECT" + RoomTaken("? + i.memory_surcharge_mb") +
                            SumsOfReservations({"cpus", "memory_mb", "disk_gb"}, "r.node = ?") +
                            " FROM instances i WHERE i.node = ? AND " + std::string(kTakesRoom),
                        overhead, node, node, node, node));
  const auto in_use = [&row = used.at(0)](std::size_t at) {
    return row.Integer(at) + row.Integer(at + 3);
  };
  struct Room {
    std::string_view noun;
    std::int64_t wanted, used, limit;
  };
  const Room rooms[] = {
      {"CPUs", needs.cpus, in_use(0), limit.Integer(0)},
      {"MB of memory", needs.memory_mb > 0 ? needs.memory_mb + overhead : 0, in_use(1),
       limit.Integer(1)},
      {"GB of disk", needs.disk_gb, in_use(2), limit.Integer(2)},
  };
  for (const Room& room : rooms) {
    if (room.wanted > 0 && room.used + room.wanted > room.limit) {
      return sf::Fail(Code::kNoCapacity,
                      "not enough capacity on node {}: {} of {} {} in use, {} more needed", node,
                      room.used, room.limit, room.noun, room.wanted);
    }
  }
  return {};
}

Result<void> InstanceStore::ClaimPorts(Session& session, Instance& instance) const {
  // Random ports, because those that were just released may still be in use. They are nearly always
  // free, so they are tried without a query first.
  static thread_local std::minstd_rand random{std::random_device{}()};
  std::uniform_int_distribution any(ports_.first, ports_.last);
  int console = any(random), vdi = any(random);
  for (int attempt = 0; attempt < kPortAttempts; ++attempt) {
    const auto taken = session.Execute(
        "INSERT INTO ports (node, port, instance_uuid, purpose)"
        " VALUES (?, ?, ?, 'console'), (?, ?, ?, 'vdi')",
        instance.node, console, instance.uuid, instance.node, vdi, instance.uuid);
    if (taken) {
      instance.console_port = console;
      instance.vdi_port = vdi;
      return {};
    }
    if (taken.error().code != Code::kConflict) return std::unexpected(taken.error());
    console = TRY(NextFreePort(session, instance.node, console));
    vdi = TRY(NextFreePort(session, instance.node, console + 1));
    if (console == vdi) break;
  }
  return NoFreePort(instance.node, ports_);
}

Result<int> InstanceStore::NextFreePort(Session& session, const NodeId& node, int from) const {
  if (from > ports_.last) from = ports_.first;
  auto port = TRY(FirstFreePort(session, node, from, ports_.last));
  if (!port) port = TRY(FirstFreePort(session, node, ports_.first, from));
  if (port) return *port;
  return NoFreePort(node, ports_);
}

Result<Instance> InstanceStore::Replace(const Instance& old, const Instance& wanted,
                                        const Placement& placement, Handover handover) {
  const auto end_old = [&](Session& session, Instance& made) -> Result<void> {
    if (made.restart) {
      // Its series of snapshots goes on, so the end of `old` must not take the last one out.
      TRY(session.Execute(
          "UPDATE named_snapshots SET scheduled_for = ? WHERE lineage = ? AND scheduled_for = ?",
          made.uuid, LineageOf(old), old.uuid));
    } else if (made.spec.keeps_old_disks) {
      TRY(RoomFor(session, old.spec.name_space, Leftover::kLostDisks));
    }
    if (handover.waits || (made.node == old.node && made.spec.keeps_old_disks))
      made.waits_for_node = old.node;
    TRY(PassInterfaces(session, old.uuid, made));
    // EndInstance() would record the remaining ones in the lineage, as if they were all.
    TRY(DeleteInterfaces(session, events_, old.uuid));
    TRY(ChangeState(session, old.uuid, Transition::kBeginDeletion, RequestScope::Id()));
    TRY(EndInstance(session, events_, old.uuid,
                    made.restart ? Action::kInstanceContinued : Action::kInstanceRebuilt,
                    {{"successor", made.uuid.value}}));
    // Without a tombstone, the old disks are never deleted, but at most set aside. After an
    // unfinished undo, the disks that their owner wanted back may have either UUID.
    if (old.is_unfinished_undo() || made.spec.keeps_old_disks) return {};
    return AddTombstone(session, old.uuid.value);
  };
  return CreateOnAny(wanted, placement,
                     {.first = end_old,
                      .needs_free_name = handover.needs_free_name,
                      .predecessor = &old,
                      .keeps_deadline = handover.keeps_deadline});
}

Result<void> InstanceStore::ClaimDisk(const Instance& instance, std::int64_t disk_gb) {
  if (disk_gb <= DiskTotalGb(instance)) return {};
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const Limits limits = TRY(LockNamespace(session, instance.spec.name_space));
    const auto row =
        TRY(session.Query("SELECT disk_gb FROM instances WHERE uuid = ?", instance.uuid));
    if (row.empty()) return {};
    const Capacity more{.disk_gb = disk_gb - row[0].Integer(0)};
    TRY(CheckLimits(session, instance.spec.name_space, limits, {{"disk", more.disk_gb}}));
    TRY(ClaimCapacity(session, instance.node, more, /*has_place=*/true));
    TRY(session.Execute("UPDATE instances SET disk_gb = ?, version = version + 1 WHERE uuid = ?",
                        disk_gb, instance.uuid));
    return {};
  });
}

Result<void> InstanceStore::RecordDevices(const Instance& instance) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (int position = 0; const InstanceDisk& disk : instance.disks) {
      TRY(
          session.Execute("UPDATE instance_disks SET type = ?, bus = ?, device = ?"
                          " WHERE instance_uuid = ? AND position = ?",
                          disk.type, disk.bus, disk.device, instance.uuid, position++));
    }
    return {};
  });
}

Result<void> InstanceStore::RecordConsole(const InstanceId& id, bool has_socket) {
  TRY(database_.Execute(
      "UPDATE instances SET has_console_socket = ?, version = version + 1 WHERE uuid = ?",
      has_socket, id));
  return {};
}

Result<void> InstanceStore::RecordUefi(const InstanceId& id) {
  TRY(database_.Execute(
      "UPDATE instances SET spec = JSON_SET(spec, '$.uefi', JSON_EXTRACT('true', '$')),"
      " version = version + 1 WHERE uuid = ?",
      id));
  return {};
}

Result<std::optional<Instance>> InstanceStore::FindRepeated(const std::string& idempotency_key,
                                                            const std::string& body_digest) const {
  const auto rows = TRY(database_.Query(
      "SELECT instance_uuid, body_digest FROM idempotency_keys WHERE key_digest = ?",
      idempotency_key));
  if (rows.empty()) return std::nullopt;
  if (rows[0].Text(1) == body_digest) return TRY(Find(InstanceId(rows[0].Text(0))));
  return sf::Fail(Code::kConflict,
                  "this Idempotency-Key was already used with a different request body");
}

}  // namespace sf::store
