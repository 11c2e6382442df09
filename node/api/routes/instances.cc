// SPDX-License-Identifier: Apache-2.0
// /instances: requests become rows, and the reconciler of the chosen node creates the instances.
#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "node/api/resources.h"
#include "node/base/test_point.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/control/access/cleaning.h"
#include "node/control/instances/instance_change.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/instance_set.h"
#include "node/control/instances/kept_disks.h"
#include "node/control/instances/lifetime.h"
#include "node/control/instances/refused_start.h"
#include "node/control/instances/scheduled_snapshots.h"
#include "node/control/instances/tags.h"
#include "node/control/networks/interfaces.h"
#include "node/store/row_lock.h"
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

InstanceView WithGroupPorts(Context& api, const Instance& instance) {
  InstanceView view = View(instance);
  view.group_ports = ports::OfGroup(api, instance);
  return view;
}

Answer List(Context& api, const Call& call, const InstanceQuery& query) {
  store::InstanceFilter filter;
  filter.with_deleted = query.all;
  const Owners owners = TRY(ListedOwners(call, query));
  const auto of_member = [&api](const Instance& one) {
    return ports::OfGroup(api, one).empty() ? nlohmann::json() : ToApi(WithGroupPorts(api, one));
  };
  if (!query.tag) {
    filter.name = query.name;
    return AnswerWithAll(call, api.store.instances, filter, owners, of_member);
  }
  // With the name in its filter, ListRows() would need the database if no instance has that name.
  auto found = TRY(ListRows(call, api.store.instances, filter, owners));
  std::erase_if(found, [&](const Instance& one) {
    return !HasTag(one.metadata, *query.tag) || (query.name && one.spec.name != *query.name);
  });
  return FromRows(call, LiveViews(found, of_member));
}

Result<InstanceView> Show(Context& api, const Call& call) {
  return WithGroupPorts(api, TRY(Resolve(api, call)));
}

Result<InstanceView> Delete(Context& api, const Call& call, const InstanceDelete& request) {
  Instance instance = TRY(Resolve(api, call));
  TRY(control::DeleteInstance(api.control, instance, PurgeIf(request.purge)));
  const bool was_to_keep = !request.purge && !IsEnding(instance.state);
  // The deletion is stored, even if the database does not answer now.
  instance.state = InstanceState::kDeleteWait;
  instance.undo_until = 0;
  const Instance ending = api.store.instances.Find(instance.uuid).value_or(instance);
  if (was_to_keep && ending.undo_until == 0 && control::IsOverLimit(api.control, instance) == true)
    call.warnings.push_back(control::OverLimitWarning(instance));
  return View(ending);
}

// These requests count from now, or add to a list. So their `expect` has a field of the instance.
struct SeenDeadline {
  json delete_at = {};
};
struct SeenInterfaces {
  json interfaces = {};
};
void ListApiFields(SeenDeadline& seen, auto field) { field("delete_at", seen.delete_at, {}); }
void ListApiFields(SeenInterfaces& seen, auto field) { field("interfaces", seen.interfaces, {}); }

Edited AsEdited(const Instance& instance) {
  return {"instance " + instance.spec.name,
          [id = instance.uuid](store::Store& store) -> Result<nlohmann::json> {
            TRY(store::LockRow(store.database, store::kInstanceRows, id));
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
  const auto read = [&](store::Store& store) -> Result<json> {
    return TRY(AsEdited(instance).lock_and_read(store)).value("snapshots", json());
  };
  const Edited schedule{"the schedule of " + instance.spec.name, read};
  return View(TRY(IfExpected(api.control, call, schedule, [&](control::Context& context) {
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

Result<ChangeView> Set(Context& api, const Call& call, const InstanceSet& request) {
  const Instance instance = TRY(Resolve(api, call));
  return RunOrTry<ChangeView>(api, request.dry_run, [&](control::Context& context) {
    return control::SetInstance(context, call.ToRequest(), instance, request);
  });
}

Answer Rebuild(Context& api, const Call& call, const InstanceRebuild& request) {
  const Instance instance = TRY(Resolve(api, call));
  return AnswerWithSuccessor(api, call, request.dry_run, [&](control::Context& context) {
    return control::RebuildInstance(context, call.ToRequest(), instance);
  });
}

Result<std::vector<std::string>> DeleteAll(Context& api, const Call& call,
                                           const DeleteAllInstancesRequest& request) {
  return control::DeleteAllInstances(
      api.control, TRY(control::ConfirmedNamespace(call.caller, request, "groups and instances")),
      PurgeIf(request.purge));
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

/// After a resize or a move, it is still the same guest, so it keeps its history.
Result<std::vector<EventView>> Events(Context& api, const Call& call, const EventQuery& query) {
  const Instance instance = TRY(Resolve(api, call));
  auto events = TRY(EventsOf(api.store.events, call, query, "instance", instance.uuid.value));
  for (const InstanceId& former : instance.spec.former_uuids) {
    events.append_range(TRY(EventsOf(api.store.events, call, query, "instance", former.value)));
    std::ranges::sort(events, std::greater(), &EventView::id);
    if (std::ssize(events) > query.limit) events.resize(static_cast<std::size_t>(query.limit));
  }
  return events;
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

constexpr std::string_view kCurrentPrefix = "current:";

/// Returns the instance that had the UUID `first` at its creation, after any replacements.
Result<Instance> ResolveCurrent(Context& api, const Call& call, const InstanceId& first) {
  const auto only = TRY(ReadRequest<Scope>(call.body)).name_space;
  store::InstanceFilter filter{.lineage = first};
  if (call.caller.children.empty()) filter.name_space = call.caller.DefaultScope();
  auto found = TRY(ListRows(call, api.store.instances, filter));
  std::erase_if(found, [&](const Instance& one) {
    const NamespaceId& owner = one.spec.name_space;
    return !call.caller.Owns(owner) || (only && *only != owner.value);
  });
  Prefer(found, [](const Instance& one) { return !IsEnding(one.state); });
  // Several of them may be waiting for their deletion.
  if (found.size() > 1) found.resize(1);
  return OnlyOne(std::move(found), "instance", call.names.at(0));
}

/// Returns the instance that has got the disks of `former` by restarts, if the caller may see it.
/// `is_recent`: the row of `former` still exists, so the cache may not have its successor yet.
Result<std::optional<Instance>> FindByFormerUuid(Context& api, const Call& call,
                                                 const InstanceId& former, bool is_recent) {
  if (is_recent) TRY(api.rows.Fresh());
  const auto rows = api.rows.Last();
  const auto only = TRY(ReadRequest<Scope>(call.body)).name_space;
  for (const auto& [id, instance] : rows->instances) {
    const InstanceSpec& spec = instance->spec;
    if (!std::ranges::contains(spec.former_uuids, former) || !call.caller.Owns(spec.name_space) ||
        only.value_or(spec.name_space.value) != spec.name_space.value)
      continue;
    if (call.rows.picture != nullptr) return Instance(*instance);
    return TRY(api.store.instances.Find(id));
  }
  return std::nullopt;
}

}  // namespace

Result<Instance> Resolve(Context& api, const Call& call) {
  if (const std::string& ref = call.names.at(0); ref.starts_with(kCurrentPrefix))
    return ResolveCurrent(api, call, InstanceId(ref.substr(kCurrentPrefix.size())));
  auto own = FindAllOwn<store::InstanceFilter>(call, api.store.instances, "instance");
  const bool may_be_former = own ? IsEnding(own->front().state) && own->front().restart.has_value()
                                 : own.error().code != Code::kInvalid;
  if (may_be_former && IsUuid(call.names.at(0))) {
    if (auto later =
            TRY(FindByFormerUuid(api, call, InstanceId(call.names.at(0)), own.has_value())))
      return *std::move(later);
  }
  if (!own) return std::unexpected(own.error());
  // A new instance may take the name of one that is being deleted.
  Prefer(*own, [](const Instance& one) { return !IsEnding(one.state); });
  return OnlyOne(*std::move(own), "instance", call.names.at(0));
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
  AllowExpect(table, endpoints::kAddInterface, DescribedAs<SeenInterfaces>());
  AllowExpect(table, endpoints::kSetDeleteAfter, DescribedAs<SeenDeadline>());
  table.Add(endpoints::kChangeTags, ChangeTags);
  table.Add(endpoints::kRenewLease, RenewLease);
  table.AddDelegable(endpoints::kRebuildInstance, Rebuild);
  table.AddDelegable(endpoints::kSetInstance, Set);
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
