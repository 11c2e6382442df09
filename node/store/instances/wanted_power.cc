// SPDX-License-Identifier: Apache-2.0
// Records whether an instance should run. The transaction of a start claims what the guest needs.
#include "node/store/access/namespace_limits.h"
#include "node/store/instances/instance_states.h"
#include "node/store/instances/instance_store.h"
#include "node/store/instances/stop_times.h"
#include "node/types/action.h"

namespace sf::store {

Result<void> InstanceStore::WantPowerOn(const InstanceId& id) {
  const NamespaceId owner = TRY(Find(id)).spec.name_space;
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const NamespaceRules rules = TRY(LockNamespaceRules(session, owner));
    TRY(session.Query("SELECT 1 FROM instances WHERE uuid = ? FOR UPDATE", id));
    const auto found = TRY(SelectInstances(session, {.uuid = id}));
    if (found.empty()) return sf::Fail(Code::kNotFound, "instance {} not found", id);
    const Instance& was = found.front();
    if (was.state != InstanceState::kCreated && !CanBeRevived(was))
      return sf::Fail(Code::kNotReady, "instance {} is {}", id, ToString(was.state));

    if (was.is_stopped_for_restart())
      return sf::Fail(Code::kNotReady, "instance {} is being resized or moved", was.spec.name);
    if (!ClaimsCpus(was)) {
      const InstanceSpec& spec = was.spec;
      TRY(CheckLimits(session, owner, rules.limits,
                      {{"cpus", spec.cpus}, {"memory", spec.memory_mb}}));
      const Capacity needs{spec.cpus, spec.memory_mb + was.memory_surcharge_mb};
      TRY(ClaimCapacity(session, was.node, needs, /*has_place=*/was.releases_capacity));
    }
    if (CanBeRevived(was)) TRY(ChangeState(session, id, Transition::kRevive));

    Instance started = was;
    SetStopTime(started, rules);
    if (was.power_wanted && !was.releases_capacity && !started.releases_capacity) return {};
    TRY(session.Execute(
        "UPDATE instances SET power_wanted = TRUE, power_ons = power_ons + ?, stop_at = ?,"
        " releases_capacity = ?, version = version + 1 WHERE uuid = ?",
        was.power_wanted ? 0 : 1, started.stop_at, started.releases_capacity, id));
    return {};
  });
}

Result<void> InstanceStore::WantPowerOff(const InstanceId& id) {
  TRY(
      database_.Execute("UPDATE instances SET power_wanted = FALSE, version = version + 1"
                        " WHERE uuid = ? AND state = 'created' AND power_wanted",
                        id));
  return {};
}

Result<void> InstanceStore::PostponeOverdueStops(const NodeId& node, std::int64_t seconds) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (const Row& row : TRY(session.Query(
             "SELECT uuid FROM instances WHERE node = ?"
             " AND state IN ('initial', 'creating', 'created', 'error') AND power_wanted"
             " AND stop_at > 0 AND stop_at <= UNIX_TIMESTAMP(NOW(6)) ORDER BY uuid FOR UPDATE",
             node))) {
      TRY(
          session.Execute("UPDATE instances SET stop_at = UNIX_TIMESTAMP(NOW(6)) + ?,"
                          " version = version + 1 WHERE uuid = ?",
                          seconds, row.Text(0)));
      TRY(events_.Add(session, {Action::kStopTimePostponed, InstanceId(row.Text(0))}));
    }
    return {};
  });
}

}  // namespace sf::store
