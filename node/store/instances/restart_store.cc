// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/restart_store.h"

#include <algorithm>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/insert.h"
#include "node/store/instances/instance_store.h"
#include "node/store/records.h"
#include "node/store/row_lock.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

/// A restart is abandoned if the new node does nothing for this long. After the copy, the
/// guest may be down, so that time only allows for a restart of a daemon.
double SecondsOfSilence(RestartState state) { return state == RestartState::kCopying ? 600 : 120; }

Result<std::optional<Instance>> LockRestartingRow(Session& session, const InstanceId& id) {
  TRY(LockRow(session, kInstanceRows, id));
  auto found = TRY(SelectInstances(session, {.uuid = id}));
  if (found.empty() || !found[0].restart) return std::nullopt;
  return std::move(found[0]);
}

/// Returns whether there was one.
Result<bool> FreeReservation(Session& session, const InstanceId& id) {
  if (TRY(session.Execute("DELETE FROM reservations WHERE instance_uuid = ?", id)) == 0)
    return false;
  TRY(session.Execute("DELETE FROM addresses WHERE owner_uuid = ?", id));
  return true;
}

/// The addresses that `old` has already keep their owner.
Result<void> ReserveAddresses(Session& session, const Instance& old, const Instance& successor) {
  for (const Interface& nic : successor.interfaces) {
    for (const auto& [network, address] :
         {std::pair(nic.network, nic.ipv4), {NetworkId(kFloatingNetwork), nic.floating}}) {
      if (address.empty()) continue;
      TRY(
          session.Execute("INSERT IGNORE INTO addresses (network_uuid, address, owner_uuid) VALUES "
                          "(?, INET_ATON(?), ?)",
                          network, address, old.uuid));
    }
  }
  return {};
}

Result<void> InsertReservation(Session& session, const Instance& old, const Instance& successor) {
  const std::int64_t overhead_mb =
      TRY(session.Query("SELECT overhead_mb FROM nodes WHERE name = ?", successor.node))
          .at(0)
          .Integer(0);
  Capacity room = RoomOf(successor, overhead_mb);
  HeldDevices devices = successor.devices;
  if (successor.node == old.node) {
    room += -RoomOf(old, overhead_mb);
    for (const PciDevice& held : old.devices.list)
      std::erase_if(devices.list,
                    [&held](const PciDevice& one) { return IsSameDevice(one, held); });
  }
  Limits needs = NeedsOf(successor);
  for (const auto& [resource, amount] : NeedsOf(old)) needs[resource] -= amount;
  const auto more = [](std::int64_t amount) { return std::max<std::int64_t>(amount, 0); };
  return Insert("reservations")
      .Set("instance_uuid", old.uuid)
      .Set("namespace", old.spec.name_space)
      .Set("name", successor.spec.name == old.spec.name ? "" : successor.spec.name)
      .Set("node", successor.node)
      .Set("cpus", more(room.cpus))
      .Set("memory_mb", more(room.memory_mb))
      .Set("disk_gb", more(room.disk_gb))
      .SetUnlessEmpty("devices", ToString(devices))
      .Set("quota_cpus", more(needs["cpus"]))
      .Set("quota_memory_mb", more(needs["memory"]))
      .Set("quota_disk_gb", more(needs["disk"]))
      .Set("quota_devices", more(std::ssize(successor.devices.list) - std::ssize(old.devices.list)))
      .Run(session);
}

void MarkAbandoned(Restart& restart, const std::string& error) {
  restart.state = RestartState::kReverting;
  restart.error = Storable(error);
}

}  // namespace

std::string DigestOfInterfaces(const Instance& instance) {
  constexpr std::size_t kBytes = 16;
  std::vector<Interface> interfaces = instance.interfaces;
  for (Interface& nic : interfaces) {
    nic.metadata.clear();
    nic.state.clear();
    nic.version = 0;
  }
  return HexDigest(JsonText(Encoded(interfaces)), kBytes);
}

Result<void> WriteRestart(Session& session, const InstanceId& id,
                          const std::optional<Restart>& restart) {
  TRY(session.Execute(
      "UPDATE instances SET restart = NULLIF(?, ''), version = version + 1 WHERE uuid = ?",
      restart ? JsonText(Encoded(*restart)) : "", id));
  return {};
}

Result<void> AbandonRestart(Session& session, const InstanceId& id, const std::string& error) {
  if (!TRY(FreeReservation(session, id))) return {};
  auto row = TRY(LockRestartingRow(session, id));
  if (!row) return {};
  MarkAbandoned(*row->restart, error);
  return WriteRestart(session, id, row->restart);
}

Result<void> RestartStore::LockResources(const Instance& old, const NodeId& node) {
  TRY(LockRow(database_, kNamespaceRows, old.spec.name_space));
  return LockRow(database_, kNodeRows, node);
}

Result<void> RestartStore::Begin(const Instance& old, const Instance& successor,
                                 const Restart& restart) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(InsertReservation(session, old, successor));
    if (restart.wish.interfaces) TRY(ReserveAddresses(session, old, successor));
    TRY(WriteRestart(session, old.uuid, restart));
    return events_.Add(session,
                       {Action::kRestartRequested, old.uuid, {{"purpose", restart.purpose}}});
  });
}

Result<void> RestartStore::Update(
    const Instance& seen, const std::function<Result<void>(Session&, Restart&, double)>& change) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    auto row = TRY(LockRestartingRow(session, seen.uuid));
    if (!row || !seen.restart || row->restart->id != seen.restart->id ||
        row->restart->state != seen.restart->state)
      return Fail(Code::kConflict, "the restart of instance {} has moved on", seen.uuid);
    const double now = TRY(session.Query("SELECT UNIX_TIMESTAMP(NOW(6))")).at(0).Real(0);
    TRY(change(session, *row->restart, now));
    return WriteRestart(session, seen.uuid, row->restart);
  });
}

Result<void> RestartStore::Advance(const Instance& seen, RestartState next) {
  return Update(seen, [&](Session& session, Restart& restart, double now) -> Result<void> {
    if (restart.state == RestartState::kWaiting &&
        !TRY(session.Query("SELECT 1 FROM snapshots WHERE instance_uuid = ? AND state IN "
                           "('initial', 'creating')",
                           seen.uuid))
             .empty())
      return Fail(Code::kNotReady, "a snapshot of instance {} is in progress", seen.uuid);
    restart.state = next;
    restart.deadline = now + SecondsOfSilence(next);
    if (next == RestartState::kFinishing)
      TRY(session.Execute("UPDATE instances SET power_wanted = FALSE WHERE uuid = ?", seen.uuid));
    if (next != RestartState::kFailed) return {};
    return events_.Add(session, {Action::kRestartFailed, seen.uuid, {{"error", restart.error}}});
  });
}

Result<void> RestartStore::RecordShutdown(const Instance& seen, bool was_on,
                                          std::chrono::seconds time) {
  return Update(seen, [&](Session& session, Restart& restart, double now) -> Result<void> {
    restart.has_asked = true;
    restart.was_on = was_on;
    restart.deadline = now + static_cast<double>(time.count());
    // Its next start sets this again. Until then, nobody else may take its CPUs and memory.
    if (was_on)
      TRY(session.Execute("UPDATE instances SET releases_capacity = FALSE WHERE uuid = ?",
                          seen.uuid));
    return {};
  });
}

Result<void> RestartStore::RecordProgress(const Instance& seen, std::uint64_t bytes,
                                          std::uint64_t total_bytes, bool is_new_attempt) {
  return Update(seen, [&](Session& /*session*/, Restart& restart, double now) -> Result<void> {
    restart.copied_bytes = static_cast<std::int64_t>(bytes);
    restart.total_bytes = static_cast<std::int64_t>(total_bytes);
    restart.deadline = now + SecondsOfSilence(restart.state);
    if (is_new_attempt) ++restart.attempts;
    return {};
  });
}

Result<void> RestartStore::StayOff(const InstanceId& id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    auto row = TRY(LockRestartingRow(session, id));
    if (!row || !row->restart->was_on) return {};
    row->restart->was_on = false;
    return WriteRestart(session, id, row->restart);
  });
}

Result<void> RestartStore::Abandon(const Instance& seen, const std::string& error) {
  return Update(seen, [&](Session& session, Restart& restart, double /*now*/) -> Result<void> {
    MarkAbandoned(restart, error);
    TRY(FreeReservation(session, seen.uuid));
    return {};
  });
}

Result<Instance> RestartStore::Finish(const Instance& seen) {
  TRY(Update(seen, [&](Session& session, Restart& restart, double /*now*/) -> Result<void> {
    restart.state = RestartState::kDone;
    TRY(FreeReservation(session, seen.uuid));
    return {};
  }));
  return database_.OnOneConnection<Instance>([&](Session& session) -> Result<Instance> {
    return TRY(SelectInstances(session, {.uuid = seen.uuid})).at(0);
  });
}

Result<void> RestartStore::CancelDrain(const NodeId& node) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (const Row& reserved :
         TRY(session.Query("SELECT i.uuid FROM reservations r JOIN instances i ON i.uuid = "
                           "r.instance_uuid WHERE i.node = ? ORDER BY i.uuid",
                           node))) {
      const auto row = TRY(LockRestartingRow(session, InstanceId(reserved.Text(0))));
      if (!row || !row->restart_is(RestartState::kWaiting) || !row->restart->is_for_drain) continue;
      TRY(FreeReservation(session, row->uuid));
      TRY(WriteRestart(session, row->uuid, std::nullopt));
      TRY(events_.Add(session, {Action::kRestartFailed,
                                row->uuid,
                                {{"error", fmt::format("node {} is no longer drained", node)}}}));
    }
    return {};
  });
}

Result<void> RestartStore::AbandonAll() {
  return database_.Transaction<void>([](Session& session) -> Result<void> {
    for (const Row& row : TRY(session.Query("SELECT instance_uuid FROM reservations")))
      TRY(AbandonRestart(session, InstanceId(row.Text(0)),
                         "the database was restored from a backup"));
    return {};
  });
}

}  // namespace sf::store
