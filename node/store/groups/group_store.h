// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include <map>
#include "node/model/group.h"
#include "node/store/event_store.h"
#include "node/store/nodes/role_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Selects the groups of a listing. Unset fields match all.
struct GroupFilter {
  std::optional<GroupId> uuid = {};
  std::optional<std::string> name = {};
  std::optional<NamespaceId> name_space = {};
};

/// What a new request for the members of a group means for other rows.
struct RequestEffects {
  std::vector<InstanceId> unchanged = {};  ///< members that are as the new request wants them
  std::vector<int> floated = {};  ///< positions of the interfaces that floated in the old request
  std::optional<std::vector<InterfaceSpec>> interfaces = {};  ///< of the new request, if known
  /// The metadata that unchanged members got from their request, where the new one differs.
  std::map<InstanceId, nlohmann::json> former_metadata = {};
};

/// The reason for GroupStore::End() at a member's deadline.
inline constexpr char kTimeIsOver[] = "its time is over";

/// The groups, and the places of their members.
///
/// A member that has gone keeps its interfaces, and so its addresses, until Succeed() gives them to
/// the next instance in its place. Until then, its row stays in the group, although it is deleted.
///
/// Thread: HTTP or worker (blocks).
class GroupStore {
 public:
  GroupStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// kConflict if the namespace has a group of this name, or instances with the names of members.
  /// kNotFound: the namespace is gone.
  Result<Group> Create(const Group& wanted);
  Result<std::vector<Group>> List(const GroupFilter& filter) const;  ///< by namespace and name
  Result<Group> Find(const GroupId& id) const;                       ///< kNotFound
  /// Calls `change` with the present group, and stores the result. The same errors as Create().
  using Edit = std::function<Result<RequestEffects>(Group&, const std::vector<Instance>& members)>;
  Result<Group> Change(const GroupId& id, const Edit& change);
  /// Makes a port lead to the members that are ready, which request `interfaces`. The errors are
  /// those of InterfaceStore::Publish().
  Result<void> Publish(const GroupId& id, const std::vector<InterfaceSpec>& interfaces,
                       const PortSpec& wanted, bool in_cluster);
  Result<void> Unpublish(const GroupId& id, PortRange port,
                         Protocol protocol = Protocol::kBoth);  ///< kNotFound
  /// Makes this port of the members the health check, for as long as it is published.
  Result<void> AdoptPort(const GroupId& id, int port);
  /// Stores a new Group::named_in_full. That is no change of the group, and replaces no member.
  Result<void> RecordNamedInFull(const Group& group, const std::vector<std::string>& names);
  /// Deletes the group with its members, and returns these.
  Result<std::vector<Instance>> Delete(const GroupId& id);

  /// Frees the addresses that a deleted member keeps for the next instance in its place.
  Result<void> Vacate(const InstanceId& member);

  /// For the transaction that creates `made`, a member: gives it the interfaces of the one before
  /// it, and ends that one if its node is lost. kNotReady if the place is taken, if the group has
  /// changed since `made` was described, or without a `tenure`. kConflict if its name, an address
  /// or a port is in use.
  Result<void> Succeed(Session& session, Instance& made, const Tenure& tenure);
  /// Begins to delete members. kNotReady if the group or its `members` are no longer as given,
  /// because then the plan may be wrong.
  Result<void> End(const Group& group, const std::vector<Instance>& members,
                   const std::vector<InstanceId>& ending, const std::string& why);
  /// Records whether the member has passed the test of its group.
  Result<void> SetReady(const InstanceId& member, bool ready);
  /// Records why the group is not complete, unless it has changed since it was read.
  Result<void> SetProblem(const Group& group, const std::string& problem);
  Result<void> SetComplete(const Group& group);

  /// Take() gives the member these settings.
  struct Taken {
    std::string name;
    std::string command_line = {};  ///< for its agent, which must answer; see ForLoginUser()
    std::optional<std::string> ssh_key = {};  ///< all its keys, if the command adds some
    std::int64_t delete_after_s = 0;          ///< 0: it keeps its time
    bool leased = false;
  };

  /// Takes a member that serves and is as requested out of the group. kNotReady: there is none.
  Result<InstanceId> Take(const Group& group, const Taken& as);
  /// Repeats a take that a restore has undone. Does nothing if the instance is no member.
  Result<void> TakeAgain(const InstanceId& member, const std::string& name);
  /// Call after a restore. No member is taken until its node has reported on it, because only that
  /// node knows whether somebody took it after the backup.
  Result<void> DistrustMembers();

  /// Frees the addresses of places that the groups do not have any more, as older releases leave
  /// them.
  Result<void> Reap();

 private:
  Result<void> FreePlaces(Session& session, const Group& group);

  Database& database_;
  EventStore& events_;
};

}  // namespace sf::store
