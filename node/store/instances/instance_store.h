// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/model/event.h"
#include "node/model/instance.h"
#include "node/model/kept_disks.h"
#include "node/model/node_record.h"
#include "node/model/placement.h"
#include "node/model/scope.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// SQL for the instances `i` that use capacity of their node: those that exist or will be built,
/// lost ones, which may return with their node, and failed ones that had been built, because their
/// disks are kept.
inline constexpr std::string_view kTakesRoom =
    "(i.state IN ('initial', 'creating', 'created', 'delete-wait')"
    " OR (i.state = 'error' AND (i.lost_from <> '' OR i.power_state <> 'initial')))";
/// SQL for IsReleased().
inline constexpr std::string_view kIsReleased =
    "(i.releases_capacity AND NOT i.power_wanted AND i.power_state NOT IN ('on', 'paused'))";
/// SQL for ClaimsCpus().
inline std::string ClaimsCpusInSql() {
  return fmt::format("((i.state <> 'error' OR i.lost_from <> '') AND NOT {})", kIsReleased);
}
/// SQL for two sums over the instances with `condition`. `overhead` is SQL for the memory that each
/// one needs besides its guest's.
inline std::string SumOfCpusAndMemory(std::string_view condition, std::string_view overhead) {
  return fmt::format(
      " COALESCE(SUM(IF({0}, i.cpus, 0)), 0), COALESCE(SUM(IF({0}, i.memory_mb + {1}, 0)), 0)",
      condition, overhead);
}
/// SQL for their use of CPUs, memory and disk.
inline std::string RoomTaken(std::string_view overhead) {
  return SumOfCpusAndMemory(ClaimsCpusInSql(), overhead) + ", COALESCE(SUM(i.disk_gb), 0)";
}

/// SQL for the sums of these `columns` over the reservations with `condition`, each after a comma.
inline std::string SumsOfReservations(std::initializer_list<std::string_view> columns,
                                      std::string_view condition) {
  std::string sums;
  for (const std::string_view column : columns)
    sums += fmt::format(", (SELECT COALESCE(SUM(r.{}), 0) FROM reservations r WHERE {})", column,
                        condition);
  return sums;
}

/// Ports for the consoles and screens of instances, including both ends.
struct ConsolePorts {
  int first = 30000;
  int last = 39999;
  bool are_open = true;  ///< for consoles on this node; the other nodes probably do the same
};

/// Selects the instances of a listing. Unset fields match all.
struct InstanceFilter {
  std::optional<NamespaceId> name_space = {};
  std::optional<std::string> name = {};
  std::optional<InstanceId> uuid = {};  ///< also a deleted one
  std::optional<NodeId> node = {};
  std::optional<NetworkId> network = {};  ///< with an interface in it
  std::optional<GroupId> group = {};
  bool with_deleted = false;
  ScopeOf<InstanceId> among = ScopeOf<InstanceId>::All();
  std::optional<InstanceId> lineage = {};
  bool only_failed = false;
};

/// These digests identify a call that may be repeated: see InstanceStore::FindRepeated().
struct Repeatable {
  std::string key = {};
  std::string body = {};
};

/// How a successor follows its predecessor.
struct Handover {
  bool waits = false;           ///< It is not built before the old node has stopped the old guest.
  bool keeps_deadline = false;  ///< Otherwise, its own lifetime begins now.
  bool needs_free_name = false;
};

/// The instances in MySQL. Only these rows durably record which instances should exist, and on
/// which node.
///
/// Thread: HTTP or worker (blocks); each call borrows a connection of its own.
class InstanceStore {
 public:
  InstanceStore(Database& database, EventStore& events, ConsolePorts ports)
      : database_(database), events_(events), ports_(ports) {}

  /// Records `wanted` on the first of the ranked nodes that has room for it. One transaction claims
  /// its capacity, ports, interfaces, addresses and artifacts, so concurrent calls can neither
  /// overload a node nor share a port or an address. Skips nodes that are full or gone. Any other
  /// failure ends the call. kNoCapacity names what is missing. kNotFound: the namespace is gone, or
  /// the node that the request names. Also the errors of MakeInterfaces().
  ///
  /// `first` begins the transaction, and may give the instance interfaces that exist already.
  using First = std::function<Result<void>(Session&, Instance& made)>;
  Result<Instance> Create(const Instance& wanted, const Placement& placement,
                          const First& first = {}, const Repeatable& repeatable = {},
                          bool needs_free_name = false);
  /// The same, but `old` ends, and `wanted` gets those of its interfaces that fit.
  Result<Instance> Replace(const Instance& old, const Instance& wanted, const Placement& placement,
                           Handover handover);
  /// Lets the successor with this id be built.
  Result<void> RecordPredecessorStopped(const InstanceId& id);
  /// Within Store::Together(), keeps others from changing it. kNotReady if they have done so.
  Result<void> Lock(const Instance& instance);
  Result<std::vector<DeviceHolder>> DeviceHolders() const;
  /// Records the lifetime, the lease and the node that `wanted` asks for.
  Result<void> RecordRequest(const Instance& is, const WantedInstance& wanted);
  /// Claims the space of disks whose images were unknown at Create(). kNoCapacity.
  Result<void> ClaimDisk(const Instance& instance, std::int64_t disk_gb);

  /// The instance that was created with this key. kConflict if that call had another body.
  Result<std::optional<Instance>> FindRepeated(const std::string& idempotency_key,
                                               const std::string& body_digest) const;
  /// Records the types, buses and names of its disks.
  Result<void> RecordDevices(const Instance& instance);
  Result<void> RecordConsole(const InstanceId& id, bool has_socket);
  /// Records that its image needs UEFI.
  Result<void> RecordUefi(const InstanceId& id);

  /// The instances of a namespace that have tags, and that exist or will be built.
  Result<std::vector<Neighbour>> Tagged(const NamespaceId& name_space) const;

  Result<std::vector<Instance>> List(const InstanceFilter& filter) const;  ///< by creation
  Result<Instance> Find(const InstanceId& id) const;                       ///< kNotFound

  /// Begins to build the instance: initial -> creating, or creating again after a crash. kConflict
  /// if it is in another state.
  Result<void> Claim(const InstanceId& id);
  /// creating -> created. `sha256_of_disk`: the images that its disks are based on.
  Result<void> Built(const Instance& instance, const std::vector<std::string>& sha256_of_disk,
                     const NewEvent& event);
  /// -> error, unless it is being deleted. Its owner sees the cause. With `has_used_disks`, it
  /// counts as built, so that its disks stay.
  Result<void> Fail(const InstanceId& id, const std::string& cause, bool has_used_disks = false);
  /// The same for the instances on `node` that wait for the image at `url`.
  Result<void> FailWaitingFor(const NodeId& node, const std::string& url,
                              const std::string& message,
                              const NamespaceScope& among = NamespaceScope::All());
  /// -> delete-wait. Idempotent until it is deleted, then kNotFound.
  Result<void> RequestDelete(const InstanceId& id, OldDisks disks = OldDisks::kKeep);
  /// The same, but only if its delete_at has come. Returns whether that was so. A deadline that a
  /// restore brought back ends the row at once, so that the node sets the disks aside. That frees
  /// the addresses, so it happens only `on_its_node`. Groups end their other members one by one.
  Result<bool> DeleteIfDue(const InstanceId& id, bool on_its_node = true);
  /// Makes now its deadline, and does DeleteIfDue().
  Result<void> Expire(const InstanceId& id);
  /// Has it deleted in this many seconds; 0: only when its owner asks. kNotReady if that has begun.
  Result<void> DeleteAfter(const InstanceId& id, std::int64_t seconds);
  /// Writes no event, and does not count as a change of the instance. kConflict if it has no lease,
  /// or is being deleted.
  Result<void> RenewLease(const InstanceId& id);
  /// The number of each lease. Every renewal changes it.
  Result<std::map<InstanceId, std::int64_t>> Leases() const;
  /// Like RequestDelete(), but only if the lease still has this number. Returns whether it had.
  Result<bool> EndLease(const InstanceId& id, std::int64_t lease);

  /// delete-wait -> deleted. Frees its ports and addresses.
  Result<void> Deleted(const InstanceId& id);

  /// Records why its host cannot run it now. It stays created, and its next power state clears the
  /// message.
  Result<void> RecordObstacle(const InstanceId& id, const std::string& message,
                              PowerState power = PowerState::kOff);
  /// Replaces the error_message that `instance` has by `message`, and adds it as an event unless it
  /// is empty. Does nothing if the row has another state or message by now.
  Result<void> ReplaceMessage(const Instance& instance, const std::string& message);
  /// Records that its owner has paused it. Any other power state clears that.
  Result<void> WantPause(const InstanceId& id);
  /// Records that it should run, and sets its stop time. A failed instance that was built becomes
  /// created. kNoCapacity if it has given back its CPUs and memory, and others have taken them.
  Result<void> WantPowerOn(const InstanceId& id);
  Result<void> WantPowerOff(const InstanceId& id);
  /// Moves the stop times on `node` that have passed to `seconds` from now.
  Result<void> PostponeOverdueStops(const NodeId& node, std::int64_t seconds);
  /// Records whether the owner of a group's member has asked its guest to power off.
  Result<void> RecordShutdownRequest(const InstanceId& id, bool requested);
  /// Records the power state that its node sees. `switched_off`: by its guest or owner, so it must
  /// not be started again. A member of a group has failed if its guest did that unasked.
  Result<void> RecordPower(const InstanceId& id, PowerState power, bool switched_off);
  /// Records facts about the agent in it, from its node. Writes only changes.
  Result<void> RecordAgent(const InstanceId& id, const AgentFacts& facts);
  Result<void> RecordLogin(const InstanceId& id, const LoginFacts& facts);
  Result<void> RecordBoot(const InstanceId& id, BootState boot);
  /// Assigns new ports, because another program on its node uses the old ones.
  Result<void> ReplacePorts(const InstanceId& id);
  /// Removes up to `limit` instances that were deleted more than `age_s` seconds ago.
  Result<std::int64_t> Reap(double age_s, int limit);

 private:
  struct CreateOptions {
    First first = {};
    Repeatable repeatable = {};
    bool needs_free_name = false;
    const Instance* predecessor = nullptr;
    bool keeps_deadline = false;
  };

  Result<Instance> CreateOnAny(const Instance& wanted, const Placement& placement,
                               const CreateOptions& options);
  /// `refused`: only this node cannot take it, so another may.
  Result<Instance> CreateOn(const Instance& wanted, const CreateOptions& options,
                            const NewEvent& placed, bool& refused);
  /// Checks that the node has capacity for `needs`, and locks it until the transaction ends. A node
  /// that is drained or down refuses, unless the instance has its place there already.
  Result<void> ClaimCapacity(Session& session, const NodeId& node, const Capacity& needs,
                             bool has_place) const;
  /// Gives the instance ports for its console and its screen.
  Result<void> ClaimPorts(Session& session, Instance& instance) const;
  /// The first free port of `node` from `from` on, and then from the beginning of the range.
  Result<int> NextFreePort(Session& session, const NodeId& node, int from) const;

  Database& database_;
  EventStore& events_;
  const ConsolePorts ports_;
};

/// Returns Creation::by for the actor of this thread.
std::string CurrentCreator();

Result<std::vector<Instance>> SelectInstances(Session& session, const InstanceFilter& filter);

/// -> delete-wait. False if it is being deleted, or does not exist.
Result<bool> BeginDeletion(Session& session, EventStore& events, const InstanceId& id,
                           Action action, nlohmann::json extra = nlohmann::json::object());

/// delete-wait -> deleted. Frees its ports and addresses; the member of a group keeps its
/// interfaces for the next one. kConflict in any other state.
Result<void> EndInstance(Session& session, EventStore& events, const InstanceId& id, Action action,
                         nlohmann::json extra = nlohmann::json::object());

}  // namespace sf::store
