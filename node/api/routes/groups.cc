// SPDX-License-Identifier: Apache-2.0
// /groups: instances that are kept at a number. Calls only write what should be; the node that
// serves the networks makes and replaces the members (reconcile/groups/group_keeper.h).
#include <algorithm>
#include <set>
#include <utility>

#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/control/groups/groups.h"
#include "node/control/groups/take.h"
#include "node/control/networks/port_requests.h"
#include "node/control/networks/ways_in.h"
#include "node/store/row_lock.h"
#include "node/types/codec.h"
#include "node/types/endpoints/groups.h"
#include "node/types/error.h"

namespace sf::api::groups {
namespace {

bool HasPanicked(const Instance& member) {
  return member.state == InstanceState::kCreated && member.power_state == PowerState::kOn &&
         member.login.boot == BootState::kPanicked;
}

/// The cluster has yet to replace a member that is lost or outdated.
GroupMemberState StateOf(const Instance& member, const std::string& mark) {
  using enum GroupMemberState;
  if (member.lost_from) return kLost;
  if (member.state == InstanceState::kError) return kError;
  if (IsEnding(member.state))
    return member.state == InstanceState::kDeleted ? kDeleted : kDeleteWait;
  if (member.member.made_from != mark) return kOutdated;
  if (HasPanicked(member)) return kError;
  if (member.power_state == PowerState::kPaused) return kPaused;
  if (member.power_state == PowerState::kOff || member.power_state == PowerState::kCrashed)
    return kOff;
  return Serves(member) ? kReady : kStarting;
}

Result<Group> Resolve(Context& api, const Call& call) {
  return OnlyOne(TRY(FindAllOwn<store::GroupFilter>(call, api.store.groups, "group")), "group",
                 call.names.at(0));
}

Result<GroupView> Describe(Context& api, const Call& call, const Group& group) {
  const std::string mark = MarkOf(group.wanted);
  const auto members =
      TRY(ListRows(call, api.store.instances, store::InstanceFilter{.group = group.uuid}));
  const auto rows = api.rows.Last();
  GroupView view = View(group);
  if (api.publish_address) view.address = ToString(*api.publish_address);
  std::optional<bool> with_ipv6;  // The first network with NAT has the ports.
  for (const Instance& member : members) {
    GroupMemberView& shown = view.members.emplace_back();
    shown.uuid = member.uuid.value;
    shown.name = member.spec.name;
    shown.node = member.node.value;
    shown.state = StateOf(member, mark);
    if (!Serves(member)) shown.reason = WhyNotServing(group, member);
    // The keeper ignores a panic, because a guest can fake it. But a client should stop waiting.
    if (HasPanicked(member) && shown.state == GroupMemberState::kError) {
      shown.reason = member.spec.name + " had a kernel panic";
      if (!view.problem) view.problem = shown.reason;
    }
    for (const Interface& nic : member.interfaces) {
      for (const std::string& address : {nic.ipv4, nic.floating}) {
        if (!address.empty()) shown.addresses.push_back(address);
      }
      if (const auto ipv6 = Ipv6Of(nic)) shown.addresses.push_back(ToString(*ipv6));
      const auto network = rows->networks.find(nic.network);
      if (nic.ipv4.empty() || network == rows->networks.end() || !network->second->provide_nat)
        continue;
      if (!view.address) view.address = network->second->floating_gateway;
      if (!with_ipv6) with_ipv6 = nic.netblock6.has_value();
    }
  }
  if (std::ranges::any_of(group.published, &PublishedPort::is_public))
    view.public_addresses = ports::PublicAddresses(api, with_ipv6.value_or(false));
  view.complete = IsComplete(group, members);
  view.members_serving = std::ranges::count_if(members, Serves);
  view.members_ready =
      std::ranges::count(view.members, GroupMemberState::kReady, &GroupMemberView::state);
  return view;
}

Result<std::vector<GroupView>> List(Context& api, const Call& call, const ListScope& scope) {
  const Owners owners = TRY(ListedOwners(call, scope));
  std::vector<GroupView> list;
  for (const Group& group : TRY(ListRows(call, api.store.groups, store::GroupFilter(), owners)))
    list.push_back(TRY(Describe(api, call, group)));
  return list;
}

Result<GroupView> Show(Context& api, const Call& call) {
  return Describe(api, call, TRY(Resolve(api, call)));
}

Result<GroupView> Create(Context& api, const Call& call) {
  return Describe(api, call, TRY(control::CreateGroup(api.control, call.ToRequest())));
}

Result<Group> LockAndFind(store::Store& store, const GroupId& id) {
  TRY(store::LockRow(store.database, store::kGroupRows, id));
  return store.groups.Find(id);
}

template <control::GroupEdit kEdit>
Result<GroupView> Edit(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  const auto read = [&](store::Store& store) -> Result<nlohmann::json> {
    return ToApi(View(TRY(LockAndFind(store, group.uuid))));
  };
  const Group edited = TRY(
      IfExpected(api.control, call, {"group " + group.name, read}, [&](control::Context& context) {
        return control::EditGroup(context, call.ToRequest(), group, kEdit);
      }));
  return Describe(api, call, edited);
}

Result<ChangeView> Change(Context& api, const Call& call, const GroupUpdate& request) {
  const Group group = TRY(Resolve(api, call));
  return RunOrTry<ChangeView>(api, request.dry_run, [&](control::Context& context) {
    return control::ChangeGroup(context, call.ToRequest(), group);
  });
}

Result<std::vector<std::string>> Delete(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  std::vector<std::string> deleted;
  for (const Instance& member : TRY(control::DeleteGroup(api.control, group)))
    deleted.push_back(member.uuid.value);
  return deleted;
}

Result<InstanceView> Take(Context& api, const Call& call, const TakeRequest& request) {
  return View(TRY(control::TakeMember(api.control, TRY(Resolve(api, call)), request)));
}

Result<PortView> Publish(Context& api, const Call& call, const PortCreate& request) {
  const Group group = TRY(Resolve(api, call));
  const PortSpec port = TRY(control::ReadPortChange(request, group.published));
  const PublishedPort added = TRY(port.AddedTo(group.published));
  Group wanted = group;
  std::erase_if(wanted.published,
                [&](const PublishedPort& one) { return one.range() == port.range(); });
  wanted.published.push_back(added);
  TRY(control::CheckGroupWaysIn(api.control, group, wanted));
  const auto read = [&](store::Store& store) -> Result<nlohmann::json> {
    return ports::FindPort(TRY(LockAndFind(store, group.uuid)).published, port.range());
  };
  const Network network =
      TRY(IfExpected(api.control, call, {fmt::format("port {}", ToString(port.range())), read},
                     [&](control::Context& context) {
                       return control::PublishGroupPort(context, group, port, call.warnings);
                     }));
  return ports::Describe(api, added, network);
}

Result<void> Unpublish(Context& api, const Call& call, const UnpublishRequest& request) {
  const Group group = TRY(Resolve(api, call));
  const auto port = PortRange::Parse(call.names.at(1));
  if (!port) return Fail(Code::kNotFound, "published port {:.20} not found", call.names.at(1));
  return control::UnpublishGroupPort(api.control, group, *port, request.protocol);
}

Result<std::vector<EventView>> Events(Context& api, const Call& call, const EventQuery& query) {
  return EventsOf(api.store.events, call, query, "group", TRY(Resolve(api, call)).uuid.value);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{store::kGroupMetadata, found.uuid.value, found.metadata};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListGroups, List);
  table.AddDelegable(endpoints::kCreateGroup, Create);
  table.Add(endpoints::kGetGroup, Show);
  table.AddDelegable(endpoints::kChangeGroup, Edit<control::GroupEdit::kSet>);
  table.AddDelegable(endpoints::kUpdateGroup, Change);
  table.AddDelegable(endpoints::kDeleteGroup, Delete);
  table.AddDelegable(endpoints::kRollGroup, Edit<control::GroupEdit::kRoll>);
  table.AddDelegable(endpoints::kUndoGroupChange, Edit<control::GroupEdit::kUndo>);
  table.AddDelegable(endpoints::kTakeMember, Take);
  table.AddDelegable(endpoints::kPublishGroupPort, Publish);
  table.AddDelegable(endpoints::kUnpublishGroupPort, Unpublish);
  table.Add(endpoints::kListGroupEvents, Events);
  AddMetadataRoutes<FindMetadata>(table, endpoints::kGroupMetadata);
  AllowExpect(table, endpoints::kChangeGroup);
  AllowExpect(table, endpoints::kRollGroup, DescribedAs<GroupChange>());
  AllowExpect(table, endpoints::kUndoGroupChange, DescribedAs<GroupChange>());
  AllowExpect(table, endpoints::kPublishGroupPort);
}

}  // namespace sf::api::groups
