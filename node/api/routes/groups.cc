// SPDX-License-Identifier: Apache-2.0
// /groups: instances that are kept at a number. Calls only write what should be; the node that
// serves the networks makes and replaces the members (reconcile/groups/group_keeper.h).
#include <algorithm>
#include <set>
#include <utility>

#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/control/groups/groups.h"
#include "node/control/instances/instance_request.h"
#include "node/types/codec.h"
#include "node/types/error.h"

namespace sf::api::groups {
namespace {

using nlohmann::json;

/// The cluster has yet to replace a member that is lost or outdated.
GroupMemberState StateOf(const Instance& member, const std::string& mark) {
  using enum GroupMemberState;
  if (member.lost_from) return kLost;
  if (member.state == InstanceState::kError) return kError;
  if (IsEnding(member.state))
    return member.state == InstanceState::kDeleted ? kDeleted : kDeleteWait;
  if (member.member.made_from != mark) return kOutdated;
  if (member.was_built() && member.power_state != "on")
    return member.power_state == "paused" ? kPaused : kOff;
  return Serves(member) ? kReady : kStarting;
}

Result<Group> Resolve(Context& api, const Call& call) {
  return FindOwn<store::GroupFilter>(call, api.store.groups, "group");
}

Result<json> Describe(Context& api, const Call& call, const Group& group) {
  const std::string mark = MarkOf(group.wanted);
  const auto members =
      TRY(ListRows(call, api.store.instances, store::InstanceFilter{.group = group.uuid}));
  const auto rows = api.rows.Last();
  GroupView view = ToView(group);
  if (api.publish_address) view.address = ToString(*api.publish_address);
  for (const Instance& member : members) {
    GroupMemberView& shown = view.members.emplace_back();
    shown.uuid = member.uuid.value;
    shown.name = member.spec.name;
    shown.node = member.node.value;
    shown.state = StateOf(member, mark);
    if (!Serves(member)) shown.reason = WhyNotServing(group, member);
    for (const Interface& nic : member.interfaces) {
      for (const std::string& address : {nic.ipv4, nic.floating}) {
        if (!address.empty()) shown.addresses.push_back(address);
      }
      const auto network = rows->networks.find(nic.network);
      if (view.address || nic.ipv4.empty() || network == rows->networks.end()) continue;
      if (const std::string& gateway = network->second->floating_gateway; !gateway.empty())
        view.address = gateway;
    }
  }
  if (std::ranges::any_of(group.published, &PublishedPort::is_public))
    view.public_addresses = ports::PublicAddresses(api);
  view.complete = IsComplete(group, members);
  view.members_serving = std::ranges::count_if(members, Serves);
  view.members_ready =
      std::ranges::count(view.members, GroupMemberState::kReady, &GroupMemberView::state);
  return ToApi(view);
}

Answer List(Context& api, const Call& call) {
  store::GroupFilter filter;
  filter.name_space = TRY(ListedNamespace(call));
  json list = json::array();
  for (const Group& group : TRY(ListRows(call, api.store.groups, filter))) {
    list.push_back(TRY(Describe(api, call, group)));
  }
  return FromRows(call, list);
}

Answer Show(Context& api, const Call& call) {
  return FromRows(call, TRY(Describe(api, call, TRY(Resolve(api, call)))));
}

Answer Create(Context& api, const Call& call) {
  return Json(TRY(Describe(api, call, TRY(control::CreateGroup(api.control, call.ToRequest())))));
}

Answer Edit(Context& api, const Call& call, control::GroupEdit edit) {
  const Group group = TRY(Resolve(api, call));
  return Json(TRY(
      Describe(api, call, TRY(control::EditGroup(api.control, call.ToRequest(), group, edit)))));
}

Answer Set(Context& api, const Call& call) { return Edit(api, call, control::GroupEdit::kSet); }
Answer Roll(Context& api, const Call& call) { return Edit(api, call, control::GroupEdit::kRoll); }
Answer Undo(Context& api, const Call& call) { return Edit(api, call, control::GroupEdit::kUndo); }

Answer Change(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  return AnswerWithChange(api, call, [&](control::Context& context) {
    return control::ChangeGroup(context, call.ToRequest(), group);
  });
}

Answer Delete(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  json deleted = json::array();
  for (const Instance& member : TRY(control::DeleteGroup(api.control, group)))
    deleted.push_back(member.uuid.value);
  return Json(deleted);
}

Answer Take(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  const Fields fields(call.body);
  const std::string name = TRY(fields.InstanceName("name"));
  if (const auto number = MemberNumber(group, name); number > 0 && number <= group.keep) {
    return Fail(Code::kConflict, "{} is the name of a member; choose another one", name);
  }
  const auto member = TRY(ReadAnswer<MemberCreate>(group.wanted));
  store::GroupStore::Taken as{.name = name, .delete_after_s = member.delete_after_s};
  as.leased = TRY(fields.Flag("lease", false));
  if (const auto key = TRY(fields.NonEmpty("ssh_key"))) {
    as.commands.push_back(ExecuteCommand(TRY(control::CommandToAddKeys(*key))));
    as.ssh_key = member.ssh_key ? *member.ssh_key + "\n" + *key : *key;
  }
  if (as.leased) TRY(api.store.nodes.CheckAllKnow(store::kLeaseSchema));
  auto taken = api.store.groups.Take(group, as);
  if (!taken && taken.error().code == Code::kNotReady) {
    return Because(
        Reason::kNoMemberReady,
        Fail(Code::kUnavailable, "no instance of group {} is ready to be taken{}", group.name,
             as.commands.empty() ? "" : ", with an agent that could add the key"));
  }
  const Instance instance = TRY(api.store.instances.Find(TRY(std::move(taken))));
  api.wake(instance.node);
  api.wake(api.cluster()->role.holder);
  return Json(View(instance));
}

template <bool kIsPublic>
Answer Publish(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  const PublishedPort port = TRY(ports::ReadPort(call, kIsPublic));
  const Network network = TRY(control::PublishGroupPort(api.control, group, port));
  return Json(ports::PortView(api, port, network.floating_gateway));
}

Answer Unpublish(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  const auto port = ToNumber<int>(call.names.at(1));
  if (!port) return Fail(Code::kNotFound, "published port {:.10} not found", call.names.at(1));
  TRY(api.store.groups.Unpublish(group.uuid, *port));
  api.wake(api.cluster()->role.holder);
  return Json(nullptr);
}

Answer Events(Context& api, const Call& call) {
  return EventsOf(api.store.events, call, "group", TRY(Resolve(api, call)).uuid.value);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{found.uuid.value, found.metadata};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/groups", List});
  table.push_back(Delegable({"POST", "/groups", Create}));
  table.push_back({"GET", "/groups/{ref}", Show});
  table.push_back(Delegable({"POST", "/groups/{ref}", Set}));
  table.push_back(Delegable({"PUT", "/groups/{ref}", Change}));
  table.push_back(Delegable({"DELETE", "/groups/{ref}", Delete}));
  table.push_back(Delegable({"POST", "/groups/{ref}/roll", Roll}));
  table.push_back(Delegable({"POST", "/groups/{ref}/undo", Undo}));
  table.push_back(Delegable({"POST", "/groups/{ref}/take", Take}));
  table.push_back(Delegable({"POST", "/groups/{ref}/ports", Publish<false>}));
  table.push_back(Delegable({"POST", "/groups/{ref}/public-ports", Publish<true>}));
  table.push_back(Delegable({"DELETE", "/groups/{ref}/ports/{port}", Unpublish}));
  table.push_back({"GET", "/groups/{ref}/events", Events});
  AddMetadataRoutes(table, "/groups/{ref}", store::kGroupMetadata, FindMetadata);
}

}  // namespace sf::api::groups
