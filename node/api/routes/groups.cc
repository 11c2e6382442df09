// SPDX-License-Identifier: Apache-2.0
// /groups: instances that are kept at a number. Calls only write what should be; the node that
// serves the networks makes and replaces the members (reconcile/group_keeper.h).
#include <algorithm>
#include <set>
#include <utility>

#include "node/api/group_members.h"
#include "node/api/instance_request.h"
#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/base/uuid.h"
#include "node/control/upgrade_check.h"
#include "node/types/side_channels.h"

namespace sf::api::groups {
namespace {

using nlohmann::json;

/// The fields of POST /instances that a group accepts for its members.
constexpr const char* kMemberFields[] = {
    "cpus",           "memory",        "force",        "disk",      "network", "ssh_key",
    "user_data",      "video",         "configdrive",  "metadata",  "uefi",    "secure_boot",
    "nvram_template", "side_channels", "delete_after", "spare_disk"};

Result<std::string> ParseReady(const std::string& text) {
  if (text == "created" || text == "agent" || ReadyPort(text)) return text;
  return Fail(Code::kInvalid, "ready is neither created, agent nor tcp/PORT");
}

/// Changes `group` as the body asks.
Result<void> ReadFields(const json& body, Group& group) {
  const Fields fields(body);
  group.keep = TRY(fields.Integer("keep", 0, kMaxMembers)).value_or(group.keep);
  if (const auto ready = TRY(fields.NonEmpty("ready"))) {
    group.ready = TRY(ParseReady(*ready));
    group.ready_by = "owner";
  }
  group.surge = TRY(fields.Flag("surge", group.surge));
  const json* const member = fields.Any("instance");
  if (member == nullptr) return {};
  if (!member->is_object()) return Fail(Code::kInvalid, "instance is not an object");
  if (Fields(*member).Any("placed_on") != nullptr) {
    return Fail(Code::kInvalid, "placed_on is not for groups: their members are spread over nodes");
  }
  json& wanted = group.wanted;
  for (const char* const field : kMemberFields) {
    if (!member->contains(field)) continue;
    wanted.erase(field);
    if (!member->at(field).is_null()) wanted[field] = member->at(field);
  }
  return {};
}

/// kInvalid if the request does not fit the group. Looks nothing up, so a group can always shrink.
Result<void> Check(const Group& group, const json& body) {
  const Instance member = TRY(ParseMember(group, group.wanted));
  const bool chosen =
      Fields(body).Any("ready") != nullptr || Fields(body).Any("instance") != nullptr;
  if (chosen && group.ready == "agent" && !HasAgentChannel(member.spec.side_channels)) {
    return Fail(Code::kInvalid, "ready is agent, but side_channels lacks sf-agent");
  }
  if (chosen && ReadyPort(group.ready) &&
      std::ranges::none_of(member.spec.interfaces, &InterfaceSpec::with_address)) {
    return Fail(Code::kInvalid, "ready is {}, but the instances have no network with an address",
                group.ready);
  }
  if (group.keep + (group.surge ? 1 : 0) <= 1) return {};
  for (const InterfaceSpec& spec : member.spec.interfaces) {
    if (spec.address.empty() && spec.mac.empty()) continue;
    return Fail(Code::kInvalid,
                "only a group of one instance can name its address; others get one each, and keep "
                "it");
  }
  return {};
}

/// The state that users see. The cluster has yet to replace a member that is lost or outdated.
std::string_view StateOf(const Instance& member, const std::string& mark) {
  if (member.lost_from) return "lost";
  if (!IsThere(member)) return ToString(member.state);
  if (member.member.made_from != mark) return "outdated";
  if (member.was_built() && member.power_state != "on")
    return member.power_state == "paused" ? "paused" : "off";
  return Serves(member) ? "ready" : "starting";
}

Result<Group> Resolve(Context& api, const Call& call) {
  return FindOwn<store::GroupFilter>(call, api.store.groups, "group");
}

Result<json> Describe(Context& api, const Call& call, const Group& group) {
  const store::InstanceFilter of{.group = group.uuid};
  const std::string mark = MarkOf(group.wanted);
  json members = json::array();
  std::int64_t ready = 0;
  const auto all = TRY(ListRows(call, api.store.instances, of));
  const auto rows = api.rows.Last();
  std::string gateway = api.publish_address ? ToString(*api.publish_address) : "";
  for (const Instance& member : all) {
    const std::string_view state = StateOf(member, mark);
    if (state == "ready") ++ready;
    json addresses = json::array();
    for (const Interface& nic : member.interfaces) {
      for (const std::string& address : {nic.ipv4, nic.floating}) {
        if (!address.empty()) addresses.push_back(address);
      }
      const auto network = rows->networks.find(nic.network);
      if (gateway.empty() && !nic.ipv4.empty() && network != rows->networks.end())
        gateway = network->second->floating_gateway;
    }
    members.push_back({{"uuid", member.uuid.value},
                       {"addresses", addresses},
                       {"name", member.spec.name},
                       {"node", member.node.value},
                       {"state", state},
                       {"reason", Serves(member) ? json() : json(WhyNotServing(group, member))}});
  }
  json view = View(group);
  view["address"] = gateway.empty() ? json() : json(gateway);
  view["complete"] = IsComplete(group, all);
  view["members_serving"] = std::ranges::count_if(all, Serves);
  view["members"] = std::move(members);
  view["members_ready"] = ready;
  return view;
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

Answer AnswerChanged(Context& api, const Call& call, const Group& group) {
  api.wake(api.cluster()->role.holder);
  return Json(TRY(Describe(api, call, group)));
}

/// Checks the member of a new request. An older node may keep the group, and knows no short names.
Result<void> Admit(Context& api, const Call& call, const Result<Instance>& described) {
  if (!described) return tl::unexpected(described.error());
  WarnOfIgnored(described->spec, call.warnings);
  TRY(CheckNodesUnderstand(api.store.nodes, *described));
  if (described->spec.spare_disk_gb > 0) return api.store.nodes.CheckAllKnow(store::kLeaseSchema);
  for (std::size_t i = 0; i < described->disks.size(); ++i) {
    if (described->disks[i].url.starts_with("http") &&
        described->spec.disks[i].base->find('/') == std::string::npos) {
      return api.store.nodes.CheckAllKnow(store::kShortNameSchema);
    }
  }
  return {};
}

Answer Create(Context& api, const Call& call) {
  const Fields fields(call.body);
  Group group;
  group.uuid = GroupId(MakeUuid());
  group.name = TRY(fields.InstanceName("name"));  // Its members are called after it.
  group.name_space =
      NamespaceId(TRY(fields.ObjectName("namespace")).value_or(call.caller.name_space.value));
  if (!call.caller.Owns(group.name_space)) {
    return Fail(Code::kNotFound, "namespace {:.63} not found", group.name_space);
  }
  group.keep = 1;
  group.metadata = TRY(ParseMetadata(call.body));
  TRY(ReadFields(call.body, group));
  TRY(Check(group, call.body));
  TRY(Admit(api, call, DescribeMember(api, group)));
  TRY(api.store.nodes.CheckAllKnow(store::kGroupSchema));
  return AnswerChanged(api, call, TRY(api.store.groups.Create(group)));
}

enum class Edit { kSettings, kRequest, kRoll, kUndo };

Result<void> Apply(Edit edit, const json& body, Group& group) {
  if (edit == Edit::kRoll) {
    group.wanted[kRevision] = group.version;
  } else if (edit != Edit::kUndo) {
    TRY(ReadFields(body, group));
  } else if (group.previous.is_null()) {
    return Fail(Code::kConflict, "group {} has no earlier request that was complete", group.name);
  } else {
    group.wanted = std::exchange(group.previous, json());
    group.completed = MarkOf(group.wanted);
  }
  return Check(group, body);
}

// Images and networks are looked up first, because that needs another connection.
Answer Store(Context& api, const Call& call, Edit edit) {
  Group preview = TRY(Resolve(api, call));
  TRY(Apply(edit, call.body, preview));
  const auto described = DescribeMember(api, preview);
  if (edit == Edit::kRequest || edit == Edit::kRoll) TRY(Admit(api, call, described));
  const auto change = [&](Group& group,
                          const std::vector<Instance>& members) -> Result<store::RequestEffects> {
    if (IsComplete(group, members)) group.completed = MarkOf(group.wanted);
    const Group before = group;
    TRY(Apply(edit, call.body, group));
    if (edit == Edit::kSettings) return {};
    if (edit != Edit::kRoll && group.wanted != preview.wanted) {
      return Fail(Code::kNotReady, "group {} was changed at the same time; try again", group.name);
    }
    auto effects = CompareRequests(before, group, described, members);
    // The same words can mean a newer image now.
    const auto looks_current = [&, mark = MarkOf(group.wanted)](const Instance& member) {
      return IsThere(member) && member.member.made_from == mark &&
             std::ranges::count(effects.unchanged, member.uuid) == 0;
    };
    if (edit == Edit::kRequest && std::ranges::any_of(members, looks_current))
      group.wanted[kRevision] = group.version;
    if (group.wanted != before.wanted && before.completed == MarkOf(before.wanted))
      group.previous = before.wanted;
    return effects;
  };
  return AnswerChanged(api, call, TRY(api.store.groups.Change(preview.uuid, change)));
}

Answer Change(Context& api, const Call& call) {
  return Store(api, call,
               Fields(call.body).Any("instance") == nullptr ? Edit::kSettings : Edit::kRequest);
}
Answer Roll(Context& api, const Call& call) { return Store(api, call, Edit::kRoll); }
Answer Undo(Context& api, const Call& call) { return Store(api, call, Edit::kUndo); }

Answer Delete(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  json deleted = json::array();
  std::set<NodeId> concerned = {api.cluster()->role.holder};
  for (const Instance& member : TRY(api.store.groups.Delete(group.uuid))) {
    deleted.push_back(member.uuid.value);
    concerned.insert(member.node);
  }
  for (const NodeId& node : concerned) api.wake(node);
  return Json(deleted);
}

Answer Take(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  const Fields fields(call.body);
  const std::string name = TRY(fields.InstanceName("name"));
  if (const auto number = MemberNumber(group, name); number > 0 && number <= group.keep) {
    return Fail(Code::kConflict, "{} is the name of a member; choose another one", name);
  }
  json commands = json::array();
  if (const auto key = TRY(fields.NonEmpty("ssh_key"))) {
    commands.push_back(ExecuteCommand(TRY(CommandToAddKeys(*key))));
  }
  const bool leased = TRY(fields.Flag("lease", false));
  if (leased) TRY(api.store.nodes.CheckAllKnow(store::kLeaseSchema));
  auto taken =
      api.store.groups.Take(group, name, commands, TRY(ReadDeleteAfter(group.wanted)), leased);
  if (!taken && taken.error().code == Code::kNotReady) {
    return Fail(Code::kUnavailable, "no instance of group {} is ready to be taken{}", group.name,
                commands.empty() ? "" : ", with an agent that could add the key");
  }
  const Instance instance = TRY(api.store.instances.Find(TRY(std::move(taken))));
  api.wake(instance.node);
  api.wake(api.cluster()->role.holder);
  return Json(View(instance));
}

/// The network in which the published ports of its members are. kInvalid if there is none.
Result<Network> FindNetworkWithNat(Context& api, const Group& group, const InstanceSpec& member) {
  for (const InterfaceSpec& spec : member.interfaces) {
    Network network = TRY(api.store.networks.Find(spec.network));
    if (network.provide_nat && spec.with_address) return network;
  }
  return Fail(Code::kInvalid,
              "the instances of group {} have no address in a network with NAT (provide_nat)",
              group.name);
}

Answer Publish(Context& api, const Call& call) {
  const Group group = TRY(Resolve(api, call));
  const PublishedPort port = TRY(ports::ReadPublishedPort(call.body));
  InstanceSpec member = TRY(ParseMember(group, group.wanted)).spec;
  TRY(instances::FindNetworks(api, member));
  const Network network = TRY(FindNetworkWithNat(api, group, member));
  TRY(api.store.groups.Publish(group.uuid, member.interfaces, port,
                               api.publish_address.has_value()));
  api.wake(api.cluster()->role.holder);
  return Json(
      {{"address", api.publish_address ? ToString(*api.publish_address) : network.floating_gateway},
       {"port", port.port},
       {"to", port.to}});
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
  table.push_back({"POST", "/groups", Create});
  table.push_back({"GET", "/groups/{ref}", Show});
  table.push_back({"POST", "/groups/{ref}", Change});
  table.push_back({"DELETE", "/groups/{ref}", Delete});
  table.push_back({"POST", "/groups/{ref}/roll", Roll});
  table.push_back({"POST", "/groups/{ref}/undo", Undo});
  table.push_back({"POST", "/groups/{ref}/take", Take});
  table.push_back({"POST", "/groups/{ref}/ports", Publish});
  table.push_back({"DELETE", "/groups/{ref}/ports/{port}", Unpublish});
  table.push_back({"GET", "/groups/{ref}/events", Events});
  AddMetadataRoutes(table, "/groups/{ref}", store::kGroupMetadata, FindMetadata);
}

}  // namespace sf::api::groups
