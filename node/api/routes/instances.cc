// SPDX-License-Identifier: Apache-2.0
// /instances: requests become rows, and the reconciler of the chosen node creates the instances.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "node/api/resources.h"
#include "node/base/test_point.h"
#include "node/base/text.h"
#include "node/control/instances/instance_change.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/instance_request.h"
#include "node/control/networks/networks.h"
#include "node/store/schema.h"
#include "node/types/codec.h"

namespace sf::api::instances {
namespace {

using nlohmann::json;

using control::CheckIsCreated;

Answer CreateNew(Context& api, const Call& call, const control::Repeatable& repeatable) {
  const auto placed =
      TRY(RunOrTry<control::PlacedInstance>(api, call, [&](control::Context& context) {
        return control::CreateInstance(context, call.ToRequest(), repeatable);
      }));
  TestPoint("create", "record");
  if (!TRY(Fields(call.body).Flag("dry_run", false))) {
    json made = View(placed.instance);
    if (!placed.password.empty()) made["password"] = placed.password;
    return Json(made);
  }
  json view = placed.placement.reasons;
  view["node"] = placed.instance.node.value;
  return Json(view);
}

// The key is unique in the database, so a repeated call fails in some way, and finds the first one.
Answer Create(Context& api, const Call& call) {
  constexpr std::size_t kBytes = 16;
  const std::string header(call.request.Header("Idempotency-Key"));
  if (header.empty()) return CreateNew(api, call, {});
  const std::string key = HexDigest(fmt::format("{} {}", call.caller.name_space, header), kBytes);
  const std::string digest = HexDigest(ToText(call.body), kBytes);
  Answer made = CreateNew(api, call, {key, digest});
  if (made) return made;
  const auto first = TRY(api.store.instances.FindRepeated(key, digest));
  return first && call.caller.Manages(first->spec.name_space) ? Json(View(*first)) : made;
}

bool HasTag(const Instance& instance, const json& tag) {
  const auto tags = instance.metadata.find("tags");
  return tags != instance.metadata.end() &&
         std::find(tags->begin(), tags->end(), tag) != tags->end();
}

// An empty name or tag matches nothing, so that an unset variable in a script does not select all.
Answer List(Context& api, const Call& call) {
  const Fields fields(call.body);
  store::InstanceFilter filter;
  filter.with_deleted = TRY(fields.Flag("all", false));
  filter.name_space = TRY(ListedNamespace(call));
  auto name = TRY(fields.Text("name"));
  if (name) name = WithoutBlankEnd(*name);
  const auto tag = TRY(fields.Text("tag"));
  if (!tag) {
    filter.name = name;
    return AnswerWithAll(call, api.store.instances, filter);
  }
  // With the name in its filter, ListRows() would need the database if no instance has that name.
  auto found = TRY(ListRows(call, api.store.instances, filter));
  std::erase_if(found, [&](const Instance& one) {
    return !HasTag(one, *tag) || (name && one.spec.name != *name);
  });
  return FromRows(call, ViewAll(found));
}

Answer Show(Context& api, const Call& call) {
  return FromRows(call, View(TRY(Resolve(api, call))));
}

Answer Delete(Context& api, const Call& call) {
  Instance instance = TRY(Resolve(api, call));
  TRY(control::DeleteInstance(api.control, instance));
  // The deletion is stored, even if the database does not answer now.
  instance.state = InstanceState::kDeleteWait;
  return Json(View(api.store.instances.Find(instance.uuid).value_or(instance)));
}

Answer DeleteAfter(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  if (!call.body.contains("delete_after")) return WrongField("delete_after", "is missing");
  const std::int64_t seconds =
      TRY(Fields(call.body).Integer("delete_after", 0, kLongestLifetimeS)).value_or(0);
  if (seconds > 0) TRY(api.store.nodes.CheckAllKnow(store::kSharingSchema));
  TRY(api.store.instances.DeleteAfter(instance.uuid, seconds));
  return Json(View(TRY(api.store.instances.Find(instance.uuid))));
}

Answer RenewLease(Context& api, const Call& call) {
  TRY(api.store.instances.RenewLease(TRY(Resolve(api, call)).uuid));
  return Json(nullptr);
}

Answer Change(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  return AnswerWithChange(api, call, [&](control::Context& context) {
    return control::ChangeInstance(context, call.ToRequest(), instance);
  });
}

Answer Rebuild(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  const bool dry_run = TRY(Fields(call.body).Flag("dry_run", false));
  // An older node would ignore the field, and rebuild the instance.
  if (dry_run) TRY(api.store.nodes.CheckAllKnow(store::kChangeSchema));
  const auto rebuilt =
      TRY(RunOrTry<control::RebuiltInstance>(api, call, [&](control::Context& context) {
        return control::RebuildInstance(context, call.ToRequest(), instance);
      }));
  return Json(dry_run ? ToApi(rebuilt.change) : View(rebuilt.successor));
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
  if (network == nullptr) return WrongField("network", "is missing");
  InterfaceSpec spec = TRY(
      control::ToInterfaceSpec(TRY(ReadRequest<InterfaceCreate>(*network, "network")), "network"));
  if (instance.spec.windows && Fields(*network).Any("model") == nullptr) spec.model = kWindowsNic;
  spec.network =
      TRY(control::FindNetwork(api.control, instance.spec.name_space, spec.network_name)).uuid;
  const auto add = [&](control::Context& within) -> Result<Interface> {
    const auto added = within.store.interfaces.Add(instance.uuid, spec);
    if (!added && !added.error().field.empty())
      return InField("network", tl::unexpected(added.error()));
    if (!added || !spec.open_ports) return added;
    TRY(within.store.nodes.CheckAllKnow(store::kSharingSchema));
    TRY(within.store.interfaces.Float(added->uuid, spec.open_ports));
    return within.store.interfaces.Find(added->uuid);
  };
  const Interface made =
      TRY(control::Together<Interface>(api.control, store::Finish::kCommit, add));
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

Result<NodeId> Host(Context& api, const Call& call) { return TRY(Resolve(api, call)).node; }

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/instances", List});
  table.push_back(Delegable({"POST", "/instances", Create}));
  table.push_back(Delegable({"DELETE", "/instances", DeleteAll}));
  table.push_back({"GET", "/instances/{ref}", Show});
  table.push_back(Delegable({"PUT", "/instances/{ref}", Change}));
  table.push_back(Delegable({"DELETE", "/instances/{ref}", Delete}));
  table.push_back({"GET", "/instances/{ref}/interfaces", Interfaces});
  table.push_back(Delegable({"POST", "/instances/{ref}/interfaces", AddInterface}));
  table.push_back({"GET", "/instances/{ref}/events", Events});
  table.push_back({"POST", "/instances/{ref}/deleteafter", DeleteAfter});
  table.push_back({"POST", "/instances/{ref}/lease", RenewLease});
  table.push_back(Delegable({"POST", "/instances/{ref}/rebuild", Rebuild}));
  table.push_back({"GET", "/instances/{ref}/consoledata", ReadConsole, Access::kUser, Host});
  table.push_back({"DELETE", "/instances/{ref}/consoledata", ClearConsole, Access::kUser, Host});
  table.push_back({"GET", "/instances/{ref}/vdiconsolehelper", OpenScreen, Access::kControl, Host});
  table.push_back({"GET", "/instances/{ref}/screenshot", Screenshot, Access::kControl, Host});
  for (const PowerCall& power : kPowerCalls) {
    table.push_back({"POST", fmt::format("/instances/{{ref}}/{}", power.name), ChangePower});
  }
  AddMetadataRoutes(table, "/instances/{ref}", store::kInstanceMetadata, FindMetadata,
                    Access::kUser, control::CheckInstanceMetadata);
}

}  // namespace sf::api::instances
