// SPDX-License-Identifier: Apache-2.0
// /instances: requests become rows, and the reconciler of the chosen node creates the instances.
#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "node/api/resources.h"
#include "node/base/test_point.h"
#include "node/base/text.h"
#include "node/control/access/cleaning.h"
#include "node/control/instances/instance_change.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/lifetime.h"
#include "node/control/instances/refused_start.h"
#include "node/control/instances/scheduled_snapshots.h"
#include "node/control/instances/tags.h"
#include "node/control/networks/interfaces.h"
#include "node/store/schema.h"
#include "node/types/codec.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/restore.h"

namespace sf::api::instances {
namespace {

using nlohmann::json;

using control::CheckIsCreated;

Answer CreateNew(Context& api, const Call& call, bool dry_run,
                 const control::Repeatable& repeatable) {
  const auto placed =
      TRY(RunOrTry<control::PlacedInstance>(api, dry_run, [&](control::Context& context) {
        return control::CreateInstance(context, call.ToRequest(), repeatable);
      }));
  TestPoint("create", "record");
  if (dry_run) {
    auto placement = TRY(ReadAnswer<PlacementView>(placed.placement.reasons));
    placement.node = placed.instance.node.value;
    return Respond<PlacementView>(call, placement);
  }
  InstanceView made = View(placed.instance);
  if (!placed.password.empty()) made.password = placed.password;
  return Respond<InstanceView>(call, made);
}

Answer Create(Context& api, const Call& call, const NewInstanceRequest& request) {
  return CreateOnce(api, call, [&](const control::Repeatable& repeatable) {
    return CreateNew(api, call, request.dry_run, repeatable);
  });
}

Answer List(Context& api, const Call& call, const InstanceQuery& query) {
  store::InstanceFilter filter;
  filter.with_deleted = query.all;
  const Owners owners = TRY(ListedOwners(call, query));
  if (!query.tag) {
    filter.name = query.name;
    return AnswerWithAll(call, api.store.instances, filter, owners);
  }
  // With the name in its filter, ListRows() would need the database if no instance has that name.
  auto found = TRY(ListRows(call, api.store.instances, filter, owners));
  std::erase_if(found, [&](const Instance& one) {
    return !HasTag(one.metadata, *query.tag) || (query.name && one.spec.name != *query.name);
  });
  return FromRows(call, ToApi(ViewAll(found)));
}

Result<InstanceView> Show(Context& api, const Call& call) { return View(TRY(Resolve(api, call))); }

Result<InstanceView> Delete(Context& api, const Call& call) {
  Instance instance = TRY(Resolve(api, call));
  TRY(control::DeleteInstance(api.control, instance));
  // The deletion is stored, even if the database does not answer now.
  instance.state = InstanceState::kDeleteWait;
  return View(api.store.instances.Find(instance.uuid).value_or(instance));
}

Edited AsEdited(const Instance& instance) {
  return {"instance " + instance.spec.name,
          [id = instance.uuid](store::Store& store) -> Result<nlohmann::json> {
            TRY(store::LockObject(store, store::kInstanceMetadata, id.value));
            return ToApi(View(TRY(store.instances.Find(id))));
          }};
}

Result<InstanceView> DeleteAfter(Context& api, const Call& call, const DeadlineRequest& request) {
  const Instance instance = TRY(Resolve(api, call));
  return View(TRY(IfExpected(api.control, call, AsEdited(instance), [&](control::Context& context) {
    return control::SetDeadline(context, instance.uuid, request.delete_after.value_or(0));
  })));
}

Result<InstanceView> Schedule(Context& api, const Call& call,
                              const SnapshotScheduleRequest& request) {
  const Instance instance = TRY(Resolve(api, call));
  return View(TRY(IfExpected(api.control, call, AsEdited(instance), [&](control::Context& context) {
    return control::ScheduleSnapshots(context, instance, request);
  })));
}

Result<Tags> ChangeTags(Context& api, const Call& call, const TagChange& request) {
  return control::ChangeTags(api.control, TRY(Resolve(api, call)), request, call.warnings);
}

Result<void> RenewLease(Context& api, const Call& call) {
  return control::RenewLease(api.control, TRY(Resolve(api, call)).uuid);
}

Result<ChangeView> Change(Context& api, const Call& call, const InstanceUpdate& request) {
  const Instance instance = TRY(Resolve(api, call));
  return RunOrTry<ChangeView>(api, request.dry_run, [&](control::Context& context) {
    return control::ChangeInstance(context, call.ToRequest(), instance);
  });
}

Answer Rebuild(Context& api, const Call& call, const InstanceRebuild& request) {
  const Instance instance = TRY(Resolve(api, call));
  return AnswerWithSuccessor(api, call, request.dry_run, [&](control::Context& context) {
    return control::RebuildInstance(context, call.ToRequest(), instance);
  });
}

Result<std::vector<std::string>> DeleteAll(Context& api, const Call& call,
                                           const DeleteAllRequest& request) {
  return control::DeleteAllInstances(
      api.control, TRY(control::ConfirmedNamespace(call.caller, request, "groups and instances")));
}

Result<std::vector<InterfaceView>> Interfaces(Context& api, const Call& call) {
  return ViewAll(TRY(Resolve(api, call)).interfaces);
}

Result<InterfaceView> AddInterface(Context& api, const Call& call, const InterfaceAdd& request) {
  const Instance instance = TRY(Resolve(api, call));
  const bool names_model = IsGiven(call.body.at("network"), "model");
  const Interface added =
      TRY(IfExpected(api.control, call, AsEdited(instance), [&](control::Context& context) {
        return control::AddInterface(context, call.caller, instance, request.network, names_model);
      }));
  control::WarnOfNewInterface(api.control, instance, added, call.warnings);
  return View(added);
}

Result<std::vector<EventView>> Events(Context& api, const Call& call, const EventQuery& query) {
  return EventsOf(api.store.events, call, query, "instance", TRY(Resolve(api, call)).uuid.value);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{store::kInstanceMetadata, found.uuid.value, found.metadata,
                   /*is_instance=*/true};
}

Answer ChangePower(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  const std::string name = TRY(SplitPath(call.request.path)).back();
  const auto request = FromName<PowerRequest>(name);
  if (!request) return Fail(Code::kInternal, "no such power request: {}", name);
  if (instance.node != api.self) return api.forward.To(instance.node, call);
  const bool starts = request == PowerRequest::kPowerOn;
  if (!starts || !CanBeRevived(instance)) TRY(CheckIsCreated(instance));
  if (AsksGuest(*request) && instance.login.boot == BootState::kPanicked) {
    call.warnings.push_back(fmt::format(
        "instance {} has had a kernel panic, so it will not obey; reset it or power it off",
        instance.spec.name));
  }
  auto warnings = api.local.ChangePower(instance, *request);
  // The node then saves its cached rows.
  if (request == PowerRequest::kPowerOff) api.control.wake(instance.node);
  if (!warnings && starts)
    warnings.error() = control::AdviseOnRefusedStart(api.control, instance, warnings.error());
  if (!warnings) return std::unexpected(warnings.error());
  call.warnings.insert(call.warnings.end(), warnings->begin(), warnings->end());
  return Respond(call, Result<void>());
}

Answer ReadConsole(Context& api, const Call& call, const ConsoleQuery& query) {
  const Instance instance = TRY(Resolve(api, call));

  http::Response response;
  response.body = TRY(api.local.ReadConsole(instance, query));
  response.content_type = "text/plain; charset=utf-8";
  return response;
}

Result<void> ClearConsole(Context& api, const Call& call) {
  return api.local.ClearConsole(TRY(Resolve(api, call)));
}

Answer OpenScreen(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  TRY(CheckIsCreated(instance));
  http::Response response;
  response.body = TRY(api.local.OpenScreen(instance, call.request.remote_address));
  response.content_type = "application/x-virt-viewer";
  return response;
}

Result<std::string> Screenshot(Context& api, const Call& call) {
  const Instance instance = TRY(Resolve(api, call));
  TRY(CheckIsCreated(instance));
  return TRY(api.local.Screenshot(instance)).value;
}

}  // namespace

Result<Instance> Resolve(Context& api, const Call& call) {
  auto found = TRY(FindAllOwn<store::InstanceFilter>(call, api.store.instances, "instance"));
  // A new instance may take the name of one that is being deleted.
  Prefer(found, [](const Instance& one) { return !IsEnding(one.state); });
  return OnlyOne(std::move(found), "instance", call.names.at(0));
}

Result<NodeId> Host(Context& api, const Call& call) { return TRY(Resolve(api, call)).node; }

Answer AnswerWithSuccessor(
    Context& api, const Call& call, bool dry_run,
    const std::function<Result<control::RebuiltInstance>(control::Context&)>& replace) {
  const auto rebuilt = TRY(RunOrTry(api, dry_run, replace));
  return FromRows(call, dry_run ? ToApi(rebuilt.change) : ToApi(View(rebuilt.successor)));
}

// The key is unique in the database, so a repeated call fails in some way, and finds the first one.
Answer CreateOnce(Context& api, const Call& call,
                  const std::function<Answer(const control::Repeatable&)>& create) {
  constexpr std::size_t kBytes = 16;
  const std::string header(call.request.Header("Idempotency-Key"));
  if (header.empty()) return create({});
  const std::string key = HexDigest(fmt::format("{} {}", call.caller.name_space, header), kBytes);
  // A clone names its snapshot in the path.
  const std::string digest =
      HexDigest(JsonText(call.body) + (call.names.empty() ? "" : call.names.front()), kBytes);
  Answer made = create({key, digest});
  if (made) return made;
  const auto first = TRY(api.store.instances.FindRepeated(key, digest));
  return first && call.caller.Manages(first->spec.name_space)
             ? Respond<InstanceView>(call, View(*first))
             : made;
}

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListInstances, List);
  table.AddDelegable(endpoints::kCreateInstance, Create);
  table.AddDelegable(endpoints::kDeleteAllInstances, DeleteAll);
  table.Add(endpoints::kGetInstance, Show);
  table.AddDelegable(endpoints::kUpdateInstance, Change);
  table.AddDelegable(endpoints::kDeleteInstance, Delete);
  table.Add(endpoints::kListInstanceInterfaces, Interfaces);
  table.AddDelegable(endpoints::kAddInterface, AddInterface);
  table.Add(endpoints::kListInstanceEvents, Events);
  table.Add(endpoints::kSetDeleteAfter, DeleteAfter);
  table.Add(endpoints::kScheduleSnapshots, Schedule);
  AllowExpect(table, endpoints::kScheduleSnapshots);
  AllowExpect(table, endpoints::kAddInterface);
  AllowExpect(table, endpoints::kSetDeleteAfter);
  table.Add(endpoints::kChangeTags, ChangeTags);
  table.Add(endpoints::kRenewLease, RenewLease);
  table.AddDelegable(endpoints::kRebuildInstance, Rebuild);
  table.Add(endpoints::kGetConsoleLog, ReadConsole, Host);
  table.Add(endpoints::kClearConsoleLog, ClearConsole, Host);
  table.Add(endpoints::kGetViewerFile, OpenScreen, Host);
  table.Add(endpoints::kTakeScreenshot, Screenshot, Host);
  table.Add(endpoints::kPowerOffInstance, ChangePower);
  for (const auto& endpoint :
       {endpoints::kRebootInstance, endpoints::kResetInstance, endpoints::kShutDownInstance,
        endpoints::kPowerOnInstance, endpoints::kPauseInstance, endpoints::kUnpauseInstance})
    table.Add(endpoint, ChangePower);
  AddMetadataRoutes<FindMetadata>(table, endpoints::kInstanceMetadata);
}

}  // namespace sf::api::instances
