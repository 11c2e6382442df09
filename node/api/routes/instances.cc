// SPDX-License-Identifier: Apache-2.0
// /instances: requests become rows, and the reconciler of the chosen node creates the instances.
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "node/api/disk_bases.h"
#include "node/api/instance_request.h"
#include "node/api/network_request.h"
#include "node/api/resources.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/control/scheduler.h"
#include "node/control/upgrade_check.h"

namespace sf::api::instances {
namespace {

using nlohmann::json;

// Stores the instance and its place, and returns. The reconciler of the chosen node creates it, so
// this thread never waits for an image to download or a domain to boot.
Answer CreateNew(Context& api, const Call& call, const std::string& key,
                 const std::string& digest) {
  const bool dry_run = TRY(Fields(call.body).Flag("dry_run", false));
  Instance wanted = TRY(Describe(api, call.body, call.caller));
  WarnOfIgnored(wanted.spec, call.warnings);
  wanted.idempotency_key = key;
  wanted.body_digest = digest;
  const Placement placement = TRY(Rank(api, wanted));
  if (dry_run) return Json(View(placement));
  if (wanted.spec.delete_after_s > 0) TRY(api.store.nodes.CheckAllKnow(store::kSharingSchema));
  if (wanted.leased || wanted.spec.spare_disk_gb > 0)
    TRY(api.store.nodes.CheckAllKnow(store::kLeaseSchema));
  TRY(CheckNodesUnderstand(api.store.nodes, wanted));
  const Instance instance = TRY(api.store.instances.Create(wanted, placement));
  WakeFor(api, instance);
  return Json(View(instance));
}

// The key is unique in the database, so a repeated call fails in some way, and finds the first one.
Answer Create(Context& api, const Call& call) {
  constexpr std::size_t kBytes = 16;
  const std::string header(call.request.Header("Idempotency-Key"));
  if (header.empty()) return CreateNew(api, call, "", "");
  const std::string key = HexDigest(fmt::format("{} {}", call.caller.name_space, header), kBytes);
  const std::string digest = HexDigest(ToText(call.body), kBytes);
  Answer made = CreateNew(api, call, key, digest);
  if (made) return made;
  const auto first = TRY(api.store.instances.FindRepeated(key, digest));
  return first && call.caller.Manages(first->spec.name_space) ? Json(View(*first)) : made;
}

Answer List(Context& api, const Call& call) {
  store::InstanceFilter filter;
  filter.with_deleted = TRY(Fields(call.body).Flag("all", false));
  filter.name_space = TRY(ListedNamespace(call));
  return AnswerWithAll(call, api.store.instances, filter);
}

Answer Show(Context& api, const Call& call) {
  return FromRows(call, View(TRY(Resolve(api, call))));
}

Answer Delete(Context& api, const Call& call) {
  Instance instance = TRY(Resolve(api, call));
  TRY(api.store.instances.RequestDelete(instance.uuid));
  WakeFor(api, instance);
  // The deletion is stored, even if the database does not answer now.
  instance.state = InstanceState::kDeleteWait;
  return Json(View(api.store.instances.Find(instance.uuid).value_or(instance)));
}

Answer DeleteAfter(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  if (!call.body.contains("delete_after")) return Fail(Code::kInvalid, "delete_after is missing");
  const std::int64_t seconds = TRY(ReadDeleteAfter(call.body));
  if (seconds > 0) TRY(api.store.nodes.CheckAllKnow(store::kSharingSchema));
  TRY(api.store.instances.DeleteAfter(instance.uuid, seconds));
  return Json(View(TRY(api.store.instances.Find(instance.uuid))));
}

Answer RenewLease(Context& api, const Call& call) {
  TRY(api.store.instances.RenewLease(TRY(Resolve(api, call)).uuid));
  return Json(nullptr);
}

/// `old` with the changes that the call asks for, and without interfaces.
Result<Instance> DescribeSuccessor(Context& api, const Call& call, const Instance& old) {
  const Fields fields(call.body);
  json body = View(old);
  body["disk"] = body["disk_spec"];
  body["force"] = fields.Any("memory") == nullptr;
  if (const auto image = TRY(fields.NonEmpty("image"))) body["disk"][0]["base"] = *image;
  for (const char* const field : {"cpus", "memory"}) {
    if (fields.Any(field) != nullptr) body[field] = call.body[field];
  }
  // A label without a namespace is the owner's, unless only the caller has one of that name.
  auto wanted = Describe(api, body, {old.spec.name_space});
  if (!wanted && wanted.error().code == Code::kNotFound) wanted = Describe(api, body, call.caller);
  if (!wanted) return wanted;
  wanted->spec.placed_on = old.spec.placed_on;
  wanted->spec.replaces = old.uuid;
  wanted->delete_at = old.delete_at;
  return wanted;
}

Answer Rebuild(Context& api, const Call& call) {
  const Instance old = TRY(Resolve(api, call));
  if (!old.member.group.empty()) {
    return Fail(Code::kConflict,
                "instance {} is a member of a group: delete it, and the group replaces it",
                old.spec.name);
  }
  const Instance first_look = TRY(DescribeSuccessor(api, call, old));
  if (old.state != InstanceState::kError) TRY(CheckIsCreated(old));
  TRY(api.store.nodes.CheckAllKnow(store::kLeaseSchema));
  TRY(CheckNodesUnderstand(api.store.nodes, first_look));
  TRY(CheckImages(api, first_look));
  const Instance wanted = TRY(DescribeSuccessor(api, call, old));  // with the sizes of all images
  // Only its own node can make sure that a guest has stopped before its successor starts.
  const bool may_run = old.lost_from
                           ? old.power_wanted
                           : old.was_built() && (old.power_wanted || old.power_state != "off");
  Instance placed = wanted;
  if (may_run) placed.spec.placed_on = old.node;
  auto placement = Rank(api, placed, &old);
  if (!placement && placement.error().code == Code::kNotFound)
    placement.error().code = Code::kConflict;
  if (!placement && may_run && !old.spec.placed_on && !old.lost_from)
    placement.error().message += "; switch the instance off to rebuild it on another node";
  const Instance made = TRY(api.store.instances.Rebuild(old, wanted, TRY(std::move(placement))));
  api.wake(old.node);
  WakeFor(api, made);
  return Json(View(made));
}

Answer DeleteAll(Context& api, const Call& call) {
  const NamespaceId name_space = TRY(ConfirmedNamespace(call));
  json deleted = json::array();
  std::set<NodeId> concerned;
  // First, because groups would replace their members.
  for (const Group& group : TRY(api.store.groups.List({.name_space = name_space}))) {
    const auto members = api.store.groups.Delete(group.uuid);
    if (!members && members.error().code != Code::kNotFound) return tl::unexpected(members.error());
  }
  for (const Instance& instance : TRY(api.store.instances.List({.name_space = name_space}))) {
    const auto done = api.store.instances.RequestDelete(instance.uuid);
    if (!done && done.error().code != Code::kNotFound) return tl::unexpected(done.error());
    deleted.push_back(instance.uuid.value);
    concerned.insert(instance.node);
  }
  for (const NodeId& node : concerned) api.wake(node);
  return Json(deleted);
}

Answer Interfaces(Context& api, const Call& call) {
  return FromRows(call, ViewAll(TRY(Resolve(api, call)).interfaces));
}

/// Adds a NIC to an existing instance, whose node plugs it in.
Answer AddInterface(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  const json* const network = Fields(call.body).Any("network");
  if (network == nullptr) return Fail(Code::kInvalid, "network is missing");
  InterfaceSpec spec = TRY(ParseInterfaceSpec(*network, "network"));
  spec.network = TRY(networks::FindNetwork(api.store.networks, *api.rows.Last(),
                                           instance.spec.name_space, spec.network_name))
                     .uuid;
  const Interface made = TRY(api.store.interfaces.Add(instance.uuid, spec));
  api.wake(instance.node);
  api.wake(api.cluster()->role.holder);
  return Json(View(made));
}

Answer Events(Context& api, const Call& call) {
  return EventsOf(api.store.events, call, "instance", TRY(Resolve(api, call)).uuid.value);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{found.uuid.value, found.metadata};
}

// A poweroff with "soft" is forwarded as poweroffsoft, because a node with an older release would
// ignore the field and switch the instance off at once.
Answer ChangePower(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  std::string name = TRY(SplitPath(call.request.path)).back();
  if (TRY(Fields(call.body).Flag("soft", false)) && name == "poweroff") name = "poweroffsoft";
  if (instance.node != api.self) {
    http::Request request = call.request;
    request.path = request.path.substr(0, request.path.rfind('/') + 1) + name;
    request.target = request.path;
    return api.forward.To(instance.node, {request, call.caller, call.names, call.body, call.rows});
  }
  const PowerCall& power =
      *std::ranges::find(kPowerCalls, std::string_view(name), &PowerCall::name);
  const bool revives = power.wanted == 1 && instance.state == InstanceState::kError &&
                       instance.was_built() && !instance.lost_from;
  TRY(revives ? api.store.instances.Revive(instance) : CheckIsCreated(instance));
  TRY(api.local.ChangePower(instance, power));
  return Json(nullptr);
}

Answer ReadConsole(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  constexpr std::int64_t kDefaultLength = 10240;
  const auto length = TRY(Fields(call.body).Integer("length", -1, INT64_MAX));
  http::Response response;
  response.body = TRY(api.local.ReadConsole(instance, length.value_or(kDefaultLength)));
  response.content_type = "text/plain; charset=utf-8";
  return response;
}

Answer ClearConsole(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  TRY(api.local.ClearConsole(instance));
  return Json(nullptr);
}

Answer OpenScreen(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  TRY(CheckIsCreated(instance));
  http::Response response;
  response.body = TRY(api.local.OpenScreen(instance, call.request.remote_address));
  response.content_type = "application/x-virt-viewer";
  return response;
}

Answer Screenshot(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  TRY(CheckIsCreated(instance));
  return Json(TRY(api.local.Screenshot(instance)).value);
}

}  // namespace

Result<Instance> Resolve(Context& api, const Call& call) {
  return FindOwn<store::InstanceFilter>(call, api.store.instances, "instance");
}

Result<Instance> Describe(Context& api, const json& body, const Caller& caller) {
  Instance wanted = TRY(ParseInstanceRequest(body, caller));
  TRY(ResolveBases(api.store, api.short_names, caller, wanted));
  wanted.uuid = InstanceId(MakeUuid());
  TRY(FindNetworks(api, wanted.spec));
  return wanted;
}

Result<void> FindNetworks(Context& api, InstanceSpec& spec) {
  const auto rows = api.rows.Last();
  for (InterfaceSpec& nic : spec.interfaces) {
    nic.network =
        TRY(networks::FindNetwork(api.store.networks, *rows, spec.name_space, nic.network_name))
            .uuid;
  }
  return {};
}

Result<Placement> Rank(Context& api, const Instance& wanted, const Instance* leaving) {
  const auto cluster = api.cluster();
  const auto recently = std::chrono::steady_clock::now() - store::CurrentPicture::kMaxAge;
  const auto rows = TRY(api.rows.Since(recently, recently));
  auto nodes = rows->nodes;
  for (NodeRecord& node : nodes) {
    CorrectState(node, *cluster);
    if (leaving != nullptr && leaving->node == node.name)
      node.limit += RoomOf(*leaving, node.overhead_mb);
  }
  std::vector<Neighbour> neighbours;
  if (wanted.metadata.contains("affinity")) {
    neighbours = TRY(api.store.instances.Tagged(wanted.spec.name_space));
    if (leaving != nullptr)
      std::erase_if(neighbours,
                    [leaving](const Neighbour& one) { return one.uuid == leaving->uuid; });
  }
  std::map<NodeId, std::int64_t> members;
  if (!wanted.member.group.empty()) {
    for (const auto* member : rows->List(store::InstanceFilter{.group = wanted.member.group})) {
      if (IsThere(*member)) ++members[member->node];
    }
  }
  return Place(wanted, {nodes, *cluster, neighbours, members});
}

// The node that serves the networks must know the addresses before the guest asks for them. It also
// keeps the groups.
void WakeFor(Context& api, const Instance& instance) {
  api.wake(instance.node);
  if (!instance.interfaces.empty() || !instance.member.group.empty()) {
    api.wake(api.cluster()->role.holder);
  }
}

Result<NodeId> Host(Context& api, const Call& call) { return TRY(Resolve(api, call)).node; }

Result<void> CheckIsCreated(const Instance& instance) {
  if (instance.state == InstanceState::kCreated) return {};
  return Fail(Code::kNotReady, "instance {} is {}{}{}", instance.uuid, ToString(instance.state),
              instance.error_message.empty() ? "" : ": ", instance.error_message);
}

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/instances", List});
  table.push_back({"POST", "/instances", Create});
  table.push_back({"DELETE", "/instances", DeleteAll});
  table.push_back({"GET", "/instances/{ref}", Show});
  table.push_back({"DELETE", "/instances/{ref}", Delete});
  table.push_back({"GET", "/instances/{ref}/interfaces", Interfaces});
  table.push_back({"POST", "/instances/{ref}/interfaces", AddInterface});
  table.push_back({"GET", "/instances/{ref}/events", Events});
  table.push_back({"POST", "/instances/{ref}/deleteafter", DeleteAfter});
  table.push_back({"POST", "/instances/{ref}/lease", RenewLease});
  table.push_back({"POST", "/instances/{ref}/rebuild", Rebuild});
  table.push_back({"GET", "/instances/{ref}/consoledata", ReadConsole, Access::kUser, Host});
  table.push_back({"DELETE", "/instances/{ref}/consoledata", ClearConsole, Access::kUser, Host});
  table.push_back({"GET", "/instances/{ref}/vdiconsolehelper", OpenScreen, Access::kControl, Host});
  table.push_back({"GET", "/instances/{ref}/screenshot", Screenshot, Access::kControl, Host});
  for (const PowerCall& power : kPowerCalls) {
    table.push_back({"POST", fmt::format("/instances/{{ref}}/{}", power.name), ChangePower});
  }
  AddMetadataRoutes(table, "/instances/{ref}", store::kInstanceMetadata, FindMetadata,
                    Access::kUser, CheckInstanceMetadata);
}

}  // namespace sf::api::instances
