// SPDX-License-Identifier: Apache-2.0
#include "node/control/dry_run.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include "node/control/groups/group_members.h"
#include "node/control/groups/groups.h"
#include "node/control/images/disk_bases.h"
#include "node/control/instances/instance_change.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/new_instance.h"
#include "node/control/instances/restart.h"
#include "node/control/instances/successor.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/control/networks/ways_in.h"
#include "node/types/codec.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

using nlohmann::json;

constexpr std::chrono::seconds kLongestDryRun{4};

/// Returns kNotFound also for an object of others, to hide that it exists.
template <class Record>
Result<Record> Owned(const Caller& caller, const DryRunStep& step, Result<Record> found) {
  if (!found && found.error().code != Code::kNotFound) return found;
  if constexpr (std::is_same_v<Record, Instance>) {
    if (found && caller.Owns(found->spec.name_space)) return found;
  } else {
    if (found && caller.Owns(found->name_space)) return found;
  }
  return Fail(Code::kNotFound, "{} {:.36} not found", ToString(step.kind), step.uuid.value_or(""));
}

Result<ChangeView> TryNetworkStep(Context& context, const Request& request,
                                  const DryRunStep& step) {
  if (!step.uuid) {
    TRY(CreateNetwork(context, request));
    return ChangeView{.verdict = ChangeVerdict::kCreate};
  }
  const Network network =
      TRY(Owned(request.caller, step, context.store.networks.Find(NetworkId(*step.uuid))));
  if (!step.request.is_null()) return ChangeNetwork(context, request, network);
  TRY(CheckMayChange(request.caller, network));
  TRY(context.store.networks.Delete(network.uuid, /*wait=*/true));
  return ChangeView{.verdict = ChangeVerdict::kDelete, .uuid = *step.uuid};
}

Result<Successor> CheckImagesOf(Context& context, const Request& request) {
  WantedInstance wanted = TRY(ParseInstanceRequest(request.body, request.caller));
  TRY(ResolveBases(context, request.caller, wanted));
  return Successor::Admit(context, Instance{std::move(wanted)});
}

/// A real create learns of a bad image only on its node, when other steps may have deleted disks.
Result<void> TryNewInstance(Context& context, const Request& request) {
  // Lab files rely on this check, because the real create accepts a long request without ports.
  if (const auto wanted = ParseInstanceRequest(request.body, request.caller))
    TRY(CheckNamesPorts(wanted->spec.interfaces));
  // This comes early, because a create forgets why the last fetch of its image has failed.
  const auto usable = CheckImagesOf(context, request);
  TRY(CreateInstance(context, request));
  if (usable) return {};
  return std::unexpected(InTermsOf(request.body, usable.error()));
}

/// A restart counts as finished at once, so that later steps get what it frees.
Result<ChangeView> TryInstanceChange(Context& context, const Request& request,
                                     const Instance& instance) {
  ChangeView change = TRY(ChangeInstance(context, request, instance));
  if (change.verdict == ChangeVerdict::kRestart)
    TRY(CompleteRestart(context, TRY(context.store.instances.Find(instance.uuid)),
                        store::Finish::kCommit));
  return change;
}

Result<ChangeView> TryInstanceStep(Context& context, const Request& request,
                                   const DryRunStep& step) {
  if (!step.uuid) {
    TRY(TryNewInstance(context, request));
    return ChangeView{.verdict = ChangeVerdict::kCreate};
  }
  const Instance instance =
      TRY(Owned(request.caller, step, context.store.instances.Find(InstanceId(*step.uuid))));
  if (!step.request.is_null()) return TryInstanceChange(context, request, instance);
  TRY(PretendDeleted(context, instance));
  ChangeView change{.verdict = ChangeVerdict::kDelete, .uuid = *step.uuid, .loses_disks = true};
  for (const KeptDisks& kept : TRY(context.store.kept_disks.List({.uuid = instance.uuid})))
    change.undo_s = std::llround(kept.kept_until - kept.kept_at);
  if (instance.was_built()) change.keeps_old_disks = change.undo_s > 0;
  return change;
}

/// A group makes its members later. Plain instances stand in for numbers `first` to `last`, so that
/// images, room, limits and addresses are checked now.
Result<void> TryNewMembers(Context& context, const Request& request, const Group& group,
                           std::int64_t first, std::int64_t last) {
  for (std::int64_t number = first; number <= last; ++number) {
    WantedInstance member = TRY(DescribeMember(context, group, number));
    member.member = {};
    if (number == first) {
      const auto usable = Successor::Admit(context, Instance{member});
      if (!usable) return InMember(request.body, usable.error());
    }
    NewInstance placeholder{member, FromImages(), NewGuest()};
    placeholder.group = ForGroup();
    std::vector<std::string> warnings;  // The request for the group has them already.
    const auto made = MakeInstance(context, placeholder, warnings);
    if (!made) return InField("keep", std::unexpected(made.error()));
  }
  return {};
}

/// Also takes the steps that the group would take afterwards, in its order: it makes the members
/// that it gains while the old ones still have their room.
Result<ChangeView> TryGroupChange(Context& context, const Request& request, const Group& before) {
  ChangeView change = TRY(ChangeGroup(context, request, before));
  if (change.verdict == ChangeVerdict::kUnchanged) return change;
  const Group group = TRY(context.store.groups.Find(before.uuid));
  TRY(TryNewMembers(context, request, group, before.keep + 1, group.keep));
  const std::int64_t kept = std::min(before.keep, group.keep);
  const std::int64_t staying = ReplacesMembers(change) ? 0 : kept;
  for (const Instance& member :
       TRY(context.store.instances.List({.group = group.uuid, .with_deleted = true}))) {
    if (MemberNumber(group, member.spec.name) <= staying) continue;
    if (member.state != InstanceState::kDeleted) TRY(PretendDeleted(context, member));
    TRY(context.store.groups.Vacate(member.uuid));
  }
  TRY(TryNewMembers(context, request, group, staying + 1, kept));
  return change;
}

Result<ChangeView> TryGroupStep(Context& context, const Request& request, const DryRunStep& step) {
  if (!step.uuid) {
    const Group group = TRY(CreateGroup(context, request));
    TRY(TryNewMembers(context, request, group, 1, group.keep));
    return ChangeView{.verdict = ChangeVerdict::kCreate};
  }
  const Group group =
      TRY(Owned(request.caller, step, context.store.groups.Find(GroupId(*step.uuid))));
  if (!step.request.is_null()) return TryGroupChange(context, request, group);
  for (const Instance& member : TRY(DeleteGroup(context, group)))
    TRY(PretendDeleted(context, member));
  return ChangeView{.verdict = ChangeVerdict::kDelete, .uuid = *step.uuid, .loses_disks = true};
}

/// A step that may be postponed changes all or nothing.
Result<ChangeView> TryStep(Context& context, const Caller& caller, const DryRunStep& step,
                           std::vector<std::string>& warnings) {
  if (!step.request.is_object() && !(step.request.is_null() && step.uuid))
    return Fail(Code::kInvalid, "request is not an object");
  json body = step.request;
  body["replace"] = true;
  const Request request{caller, body, warnings};
  if (step.kind == ObjectKind::kNetwork) return TryNetworkStep(context, request, step);
  if (step.kind == ObjectKind::kInstance) return TryInstanceStep(context, request, step);
  return Together<ChangeView>(context, store::Finish::kCommit,
                              [&](Context& within) { return TryGroupStep(within, request, step); });
}

bool DeletesMachine(const DryRunStep& step) {
  return step.kind != ObjectKind::kNetwork && step.request.is_null();
}

bool MayWorkLater(const DryRunStep& step, const Error& error) {
  if (error.reason == Reason::kNameInUse) return step.kind == ObjectKind::kInstance;
  return step.kind != ObjectKind::kNetwork &&
         (error.code == Code::kNoCapacity || error.reason == Reason::kAddressInUse ||
          error.reason == Reason::kMustPurge);
}

/// Unpublishes the ports that the step takes from its object, and returns them. The step has been
/// tried before, so the object is the caller's.
Result<std::vector<json>> GiveUpPorts(Context& context, const DryRunStep& step) {
  std::vector<json> given_up;
  if (!step.uuid) return given_up;
  const auto wanted = TRY(ReadAnswer<std::vector<PortCreate>>(
      IsGiven(step.request, "ports") ? step.request["ports"] : json::array()));
  // A range of which a part stays must pass its sources on.
  const auto stays = [&wanted](const PublishedPort& port) {
    return FindOverlap(wanted, port.range()) != wanted.end();
  };
  if (step.kind == ObjectKind::kGroup) {
    const Group group = TRY(context.store.groups.Find(GroupId(*step.uuid)));
    for (const PublishedPort& port : group.published) {
      if (stays(port)) continue;
      TRY(context.store.groups.Unpublish(group.uuid, port.range()));
      given_up.push_back(Encoded(port.range()));
    }
    return given_up;
  }
  for (const Interface& nic :
       TRY(context.store.interfaces.List({.instance = InstanceId(*step.uuid)}))) {
    for (const PublishedPort& port : nic.published) {
      if (stays(port)) continue;
      TRY(context.store.interfaces.Unpublish(nic.uuid, port.range()));
      // One request closes a port on all networks.
      const json range = Encoded(port.range());
      if (!std::ranges::contains(given_up, range)) given_up.push_back(range);
    }
  }
  return given_up;
}

std::unexpected<Error> InStep(std::size_t number, Error error) {
  error.field =
      fmt::format("steps[{}]{}{}", number, error.field.empty() ? "" : ".request.", error.field);
  return std::unexpected(std::move(error));
}

/// The next of the `due` steps deletes a machine. Returns the deletion to take instead, because a
/// step that was `put_off` needs it: the first one after which, with those before it, such a step
/// works. If those before it are needed as well, the next calls find them in the same way.
Result<std::size_t> FindNeededDeletion(Context& context, const Caller& caller,
                                       const std::vector<DryRunStep>& steps,
                                       const std::set<std::size_t>& due,
                                       const std::map<std::size_t, Error>& put_off,
                                       std::chrono::steady_clock::time_point deadline) {
  return Together<std::size_t>(
      context, store::Finish::kRollBack, [&](Context& within) -> Result<std::size_t> {
        std::vector<std::string> ignored;
        const auto works = [&](std::size_t number) {
          return std::chrono::steady_clock::now() < deadline &&
                 TryStep(within, caller, steps[number], ignored).has_value();
        };
        for (const std::size_t deletion : due) {
          if (!DeletesMachine(steps[deletion]) || !works(deletion)) break;
          for (const auto& waiting : put_off) {
            if (works(waiting.first)) return deletion;
          }
        }
        return *due.begin();
      });
}

Result<std::vector<StepOutcome>> TakeSteps(Context& context, const Caller& caller,
                                           const std::vector<DryRunStep>& steps) {
  const auto deadline = std::chrono::steady_clock::now() + kLongestDryRun;
  std::vector<StepOutcome> outcomes;
  std::map<std::size_t, Error> put_off;
  std::set<std::size_t> due;
  std::map<std::size_t, std::vector<json>> given_up;
  for (std::size_t i = 0; i < steps.size(); ++i) due.insert(i);
  while (!due.empty() || (put_off.size() > 1 && given_up.empty())) {
    if (due.empty()) {
      // These steps may wait for each other, because their objects exchange ports.
      for (const auto& waiting : std::exchange(put_off, {})) {
        given_up[waiting.first] = TRY(GiveUpPorts(context, steps[waiting.first]));
        due.insert(waiting.first);
      }
    }
    if (std::chrono::steady_clock::now() > deadline) {
      return InField(
          "steps",
          Fail(Code::kTooLarge, "the dry run took longer than {} s; send fewer steps per request",
               kLongestDryRun.count()));
    }
    std::size_t number = *due.begin();
    if (!put_off.empty() && due.size() > 1 && DeletesMachine(steps[number]))
      number = TRY(FindNeededDeletion(context, caller, steps, due, put_off, deadline));
    due.erase(number);
    std::vector<std::string> warnings;
    auto change = TryStep(context, caller, steps[number], warnings);
    if (!change && !MayWorkLater(steps[number], change.error()))
      return InStep(number, change.error());
    if (!change) {
      put_off[number] = change.error();
      continue;
    }
    if (change->verdict != ChangeVerdict::kUnchanged && change->verdict != ChangeVerdict::kCreate) {
      for (const auto& waiting : std::exchange(put_off, {})) due.insert(waiting.first);
    }
    outcomes.push_back({*std::move(change), static_cast<std::int64_t>(number),
                        given_up.contains(number) ? given_up[number] : std::vector<json>(),
                        std::move(warnings)});
  }
  if (!put_off.empty()) return InStep(put_off.begin()->first, put_off.begin()->second);
  return outcomes;
}

}  // namespace

Result<std::vector<StepOutcome>> TrySteps(Context& context, const Caller& caller,
                                          const std::vector<DryRunStep>& steps) {
  return Together<std::vector<StepOutcome>>(
      context, store::Finish::kRollBack,
      [&](Context& within) { return TakeSteps(within, caller, steps); });
}

}  // namespace sf::control
