// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_change.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/chrono.h>

#include "node/base/json_text.h"
#include "node/base/test_point.h"
#include "node/base/uuid.h"
#include "node/control/differences.h"
#include "node/control/images/disk_bases.h"
#include "node/control/instances/architecture_fit.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/ranking.h"
#include "node/control/instances/successor.h"
#include "node/control/instances/upgrade_check.h"
#include "node/control/metadata.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/store/access/leftovers.h"
#include "node/store/schema.h"
#include "node/store/tombstones.h"
#include "node/types/codec.h"

namespace sf::control {
namespace {

using nlohmann::json;

Result<void> CheckIsInNoGroup(const Instance& instance) {
  if (instance.member.group.empty()) return {};
  return Fail(Code::kConflict,
              "instance {} is a member of a group: delete it, and the group replaces it",
              instance.spec.name);
}

/// An answer names these fields differently. Sent back as it is, it would ask for no interfaces.
Result<void> CheckIsNoAnswer(const json& body) {
  for (const auto& [shown, asked] : {std::pair("disk_spec", "disk"), {"interfaces", "network"}}) {
    if (IsGiven(body, shown) && !IsGiven(body, asked))
      return WrongField(shown, "is a field of answers; in a request, its name is {}", asked);
  }
  return {};
}

bool HasNewLifetime(const std::vector<Difference>& differences) {
  return std::ranges::count(differences, "delete_after", &Difference::field) > 0;
}

/// Returns the seconds from the creation of the first instance that had this deadline until then,
/// because a successor inherits it. Returns nothing if the row of that instance is gone.
std::optional<double> GrantedLifetime(Context& context, Instance instance) {
  while (!instance.spec.replaces.empty()) {
    auto predecessor = context.store.instances.Find(instance.spec.replaces);
    if (!predecessor) return std::nullopt;
    if (std::abs(predecessor->delete_at - instance.delete_at) >= 1) break;
    instance = *std::move(predecessor);
  }
  return instance.delete_at - instance.created_at;
}

/// A deadline that was set by a call of its own outlives a request that does not mention it, but
/// not one that says "never".
void CompareDeadline(Context& context, const Request& request, const Instance& is,
                     std::vector<Difference>& differences) {
  if (is.delete_at == 0 || HasNewLifetime(differences)) return;
  const auto end = static_cast<std::time_t>(is.delete_at);
  const std::int64_t lifetime = LifetimeOf(is);
  const auto granted = GrantedLifetime(context, is);
  const bool is_shortened = granted && *granted < static_cast<double>(lifetime - kShortestNoticeS);
  if (lifetime == 0 && IsGiven(request.body, "delete_after")) {
    differences.push_back({"delete_after",
                           std::max<std::int64_t>(1, std::llround(is.delete_at - is.created_at)), 0,
                           true});
  } else if (lifetime == 0 || is_shortened) {
    request.warnings.push_back(
        fmt::format("{} will be deleted at {:%Y-%m-%d %H:%M:%S} UTC, because of delete-after",
                    is.spec.name, fmt::gmtime(end)));
  }
}

/// Another name of the same file is no difference, but the two names may part later.
void WarnOfKeptNames(const Request& request, const InstanceSpec& is, const InstanceSpec& wanted) {
  for (std::size_t i = 0; i < wanted.disks.size(); ++i) {
    const std::string kept = is.ImageNameOf(i);
    const std::string named = wanted.ImageNameOf(i);
    if (kept.empty() || named.empty() || kept == named) continue;
    request.warnings.push_back(fmt::format(
        "{} has the file of {} already; a rebuild still uses {}, unless it names an image", is.name,
        named, kept));
  }
}

/// Names the ports that are open now wherever `wanted` names none, so that a restriction also
/// survives a move to another network. An interface that did not float before gets the restriction
/// of the one whose position it takes.
void KeepOpenPorts(const Instance& old, Instance& wanted) {
  const auto matches = MatchInterfaces(old.interfaces, wanted.spec.interfaces);
  for (std::size_t i = 0; i < matches.size(); ++i) {
    InterfaceSpec& nic = wanted.spec.interfaces[i];
    const bool has_floated = matches[i] != nullptr && !matches[i]->floating.empty();
    const Interface* const before =
        !has_floated && i < old.interfaces.size() ? &old.interfaces[i] : matches[i];
    if (nic.floating && !nic.open_ports && before != nullptr && !before->open_ports.empty())
      nic.open_ports = before->open_ports;
  }
}

/// A restore and an undo go on with a guest that exists already.
bool ContinuesGuest(const Instance& wanted) { return !wanted.spec.guest_id.empty(); }

/// These two are the ways to get the data of a lost node running again, so they do not wait for it.
bool LeavesGuestBehind(const Context& context, const Instance& old, const Instance& wanted) {
  return ContinuesGuest(wanted) && old.lost_from && MayRun(old) &&
         !Answers(*context.cluster(), old.node);
}

/// The successor stays on its node if there is room, unless the old instance has failed there. That
/// of a running guest may leave only if the node can report when the guest has stopped.
Result<Placement> PlaceSuccessor(Context& context, const Instance& old, Instance wanted,
                                 bool all_nodes_know) {
  if (!wanted.disks_from.empty()) wanted.spec.placed_on = old.undo.node;
  const bool may_leave =
      !MayRun(old) || LeavesGuestBehind(context, old, wanted) ||
      (all_nodes_know && !old.lost_from && Answers(*context.cluster(), old.node));
  const std::string remedy =
      old.lost_from ? "" : "; switch the instance off to rebuild it on another node";
  const bool is_bound = wanted.spec.placed_on.has_value();
  if (!may_leave && wanted.spec.placed_on.value_or(old.node) != old.node) {
    return InField("placed_on",
                   Fail(Code::kConflict, "node {} cannot tell when the old guest has stopped{}",
                        old.node, remedy));
  }
  if (!may_leave) wanted.spec.placed_on = old.node;

  auto placement = Rank(context, wanted, &old);
  if (!placement) {
    Error& error = placement.error();
    if (error.code == Code::kNotFound) error.code = Code::kConflict;
    if (!may_leave && !is_bound) error.message += remedy;
    return placement;
  }
  auto& ranked = placement->ranked;
  const auto is_elsewhere = [&old](const Placement::Choice& choice) {
    return choice.node != old.node;
  };
  // On another node, it would get another device.
  const bool keeps_devices = !old.devices.list.empty() && !wanted.spec.devices.empty();
  if (keeps_devices && !std::ranges::all_of(ranked, is_elsewhere))
    std::erase_if(ranked, is_elsewhere);
  if (MayRun(old) || old.state != InstanceState::kError) {
    std::stable_partition(ranked.begin(), ranked.end(), std::not_fn(is_elsewhere));
  }
  return placement;
}

/// Whether the disks of `old` become the undo of `wanted`. Otherwise, `old` passes its own undo on:
/// an unused copy of a snapshot must not displace the last disks that a guest has written to.
Result<bool> BecomesUndo(Context& context, const Instance& old, const Instance& wanted) {
  if (!old.was_built()) return false;
  if (!old.has_never_run() || old.undo.instance.empty() || !wanted.disks_from.empty()) return true;
  // A row from a backup does not know of a later start.
  return store::MayLackChanges(context.store.database, old.uuid.value);
}

/// Adds to `wanted` what each successor gets from `old`.
Result<void> Inherit(Context& context, const Instance& old, bool becomes_undo, Instance& wanted) {
  if (!ContinuesGuest(wanted) && wanted.spec.has_config_drive())
    wanted.spec.password_hash = old.spec.password_hash;
  TRY(CheckNodesUnderstand(context.store.nodes, wanted));
  if (!ContinuesGuest(wanted)) TRY(ChooseDefaults(context, wanted));
  wanted.uuid = InstanceId(MakeUuid());
  wanted.spec.replaces = old.uuid;
  wanted.spec.lineage = LineageOf(old);
  if (wanted.disks_from.empty()) {
    wanted.devices = old.devices;
    if (!becomes_undo) wanted.undo = old.undo;
  } else if (old.is_unfinished_undo()) {
    wanted.undo = {.instance = old.disks_from, .node = old.node, .until = old.undo.until};
  }
  KeepOpenPorts(old, wanted);
  return {};
}

/// Returns the successor as it was recorded.
Result<Instance> Replace(Context& context, const Request& request, const Instance& old,
                         const Successor& successor, ChangeView& change) {
  Instance wanted = successor.instance();
  if (!old.waits_for_node.empty()) {
    return Fail(Code::kNotReady, "instance {} still waits for node {} to stop its predecessor",
                old.spec.name, old.waits_for_node);
  }
  TRY(context.store.nodes.CheckAllKnow(store::kLeaseSchema));
  const bool becomes_undo = TRY(BecomesUndo(context, old, wanted));
  TRY(Inherit(context, old, becomes_undo, wanted));
  const bool all_know_undo = TRY(context.store.nodes.OlderThan(store::kRestoreSchema)).empty();
  const bool all_nodes_know =
      all_know_undo || TRY(context.store.nodes.OlderThan(store::kChangeSchema)).empty();
  wanted.spec.keeps_old_disks = all_nodes_know && becomes_undo;
  const bool waits = all_nodes_know && MayRun(old) && !LeavesGuestBehind(context, old, wanted);
  const Placement placement = TRY(PlaceSuccessor(context, old, wanted, all_nodes_know));
  const store::Handover handover{waits, !HasNewLifetime(change.differences)};
  bool lacks_snapshot = false;
  const auto record = [&](Context& within) -> Result<Instance> {
    TRY(within.store.instances.Lock(old));
    // It may have failed so quickly that its owner still relies on it.
    const auto snapshots = TRY(within.store.snapshots.List(old, /*with_named=*/true));
    if (!snapshots.empty())
      lacks_snapshot = TRY(store::KeepDisksFor(within.store.database, snapshots.back().blob));
    TRY(within.store.instances.Replace(old, wanted, placement, handover));
    const bool offers_undo = all_know_undo && wanted.spec.keeps_old_disks;
    change.undo_s = offers_undo ? TRY(within.store.undos.Offer(old, wanted.uuid)) : 0;
    TRY(Expose(within, wanted.uuid, wanted.spec.interfaces));
    return within.store.instances.Find(wanted.uuid);
  };
  auto made = Together<Instance>(context, store::Finish::kCommit, record);
  if (!made && wanted.spec.keeps_old_disks && made.error().code == Code::kNoCapacity &&
      made.error().reason != Reason::kQuotaExceeded) {
    wanted.spec.keeps_old_disks = false;
    made = Together<Instance>(context, store::Finish::kCommit, record);
  }
  if (!made) return made;
  TestPoint("replace", "record");
  WarnOfFewCpus(context, request, *made);
  if (becomes_undo) change.keeps_old_disks = wanted.spec.keeps_old_disks;
  if (lacks_snapshot) {
    request.warnings.push_back(fmt::format("the last snapshot of {} has failed; the old disks {}",
                                           old.spec.name, store::kGoToLostFound));
  } else if (change.keeps_old_disks == false) {
    request.warnings.push_back(fmt::format(
        "the old disks of {} are deleted before the new instance starts, because {}", old.spec.name,
        all_nodes_know ? "there is no room for both" : "some nodes have an older release"));
  }
  if (old.is_unfinished_undo()) {
    request.warnings.push_back(
        fmt::format("the last undo of {} has not finished; the disks that it was to bring back {}",
                    old.spec.name,
                    wanted.disks_from.empty() ? store::kGoToLostFound : "stay for another undo"));
  }
  if (!context.store.database.rehearses()) change.uuid = made->uuid.value;
  WakeFor(context, old);
  context.wake(made->node);
  WakeHolder(context);
  return made;
}

Result<void> ChangeInPlace(Context& context, const Instance& is, const Instance& wanted,
                           const std::vector<Difference>& differences) {
  store::Store& store = context.store;
  TRY(store.instances.Lock(is));
  TRY(CheckNodesUnderstand(context.store.nodes, wanted));
  for (std::size_t i = is.interfaces.size(); i < wanted.spec.interfaces.size(); ++i) {
    const auto added = store.interfaces.Add(is.uuid, wanted.spec.interfaces[i]);
    if (!added) return InField(fmt::format("network[{}]", i), tl::unexpected(added.error()));
  }
  TRY(Expose(context, is.uuid, wanted.spec.interfaces));
  TRY(ChangeMetadata(store, store::kInstanceMetadata, is.uuid.value, is.metadata, wanted.metadata));
  if (HasNewLifetime(differences)) TRY(store.instances.DeleteAfter(is.uuid, LifetimeOf(wanted)));
  TRY(store.instances.RecordRequest(is.uuid, wanted));
  context.wake(is.node);
  WakeHolder(context);
  return {};
}

Result<ChangeView> ChangeTo(Context& context, const Request& request, const Instance& instance,
                            Instance wanted) {
  TRY(FitToArchitecture(context.architecture, wanted));
  TRY(FindNetworks(context, wanted.spec));
  TRY(CheckNetworksStay(context, wanted.spec));
  TRY(CheckMayChooseMacs(context, request.caller, wanted.spec, instance.interfaces));
  // The images are not looked up if the request names them as before, because a name may be gone by
  // now.
  const Instance is = AsRequested(instance);
  auto differences = Compare(is, wanted, ImageNames::kSameWordsSameImage);
  const bool has_other_disks = std::ranges::count(differences, "disk", &Difference::field) > 0;
  if (has_other_disks) {
    TRY(ResolveBases(context, request, wanted, {instance}));
    differences = Compare(is, wanted, ImageNames::kSameWordsSameImage);
  }
  if (is.state == InstanceState::kError)
    differences.push_back({"state", ToString(is.state), ToString(InstanceState::kCreated), false});

  CompareDeadline(context, request, is, differences);
  const bool gets_lease = wanted.leased && !instance.leased;
  if (gets_lease) {
    request.warnings.push_back(
        fmt::format("{} will be deleted unless a client keeps renewing its lease", is.spec.name));
  }
  ChangeView change = VerdictOn(instance.uuid.value, std::move(differences));
  if (change.verdict != ChangeVerdict::kReplace)
    WarnOfKeptNames(request, instance.spec, wanted.spec);
  if (change.verdict == ChangeVerdict::kInPlace) {
    const std::int64_t lifetime = LifetimeOf(wanted);
    change.loses_disks =
        HasNewLifetime(change.differences) && lifetime > 0 && lifetime < kShortestNoticeS;
    if (change.loses_disks && !TRY(ReadField<bool>(request.body, "replace"))) {
      return Because(
          Reason::kMustReplace,
          InField(
              "delete_after",
              Fail(Code::kConflict,
                   "delete_after is less than a minute; send replace to allow the loss of disks")));
    }
    if (gets_lease) change.loses_disks = true;
    TRY(Together(context, store::Finish::kCommit, [&](Context& within) {
      return ChangeInPlace(within, instance, wanted, change.differences);
    }));
  } else if (change.verdict == ChangeVerdict::kReplace) {
    change.loses_disks = true;
    TRY(CheckMayReplace(change, request.body));
    WarnOfIgnored(context.architecture, wanted.spec, request.warnings);
    if (!has_other_disks) TRY(ResolveBases(context, request, wanted, {instance}));
    const Successor successor = TRY(Successor::Admit(context, std::move(wanted)));
    TRY(Replace(context, request, instance, successor, change));
  }
  return change;
}

/// Returns the request of `old` with the changes that a rebuild asks for, but without its
/// interfaces.
Result<json> RebuildRequest(const json& body, const Succession& succession) {
  const Instance& old = succession.predecessor;
  InstanceCreate whole;
  static_cast<InstanceSettings&>(whole) = static_cast<const InstanceSettings&>(old.spec);
  whole.name = old.spec.name;
  whole.name_space = old.spec.name_space.value;
  whole.disks = old.spec.disks;
  whole.metadata = old.metadata;
  whole.lease = old.leased;
  if (old.spec.placed_on) whole.placed_on = old.spec.placed_on->value;

  whole.force = !IsGiven(body, "memory");
  if (succession.named_anew)
    whole.disks.at(*succession.named_anew).base =
        TRY(ReadField<std::optional<std::string>>(body, "image"));
  json request = ToApi(whole);
  for (const char* const field : {"cpus", "memory"}) {
    if (IsGiven(body, field)) request[field] = body[field];
  }
  return request;
}

}  // namespace

Result<ChangeView> ChangeInstance(Context& context, const Request& request,
                                  const Instance& instance) {
  TRY(CheckIsInNoGroup(instance));
  if (IsEnding(instance.state))
    return Fail(Code::kConflict, "instance {} is {}", instance.uuid, ToString(instance.state));
  TRY(CheckIsNoAnswer(request.body));
  ChangeView change;
  const auto done = [&]() -> Result<void> {
    const Instance wanted = TRY(ParseInstanceRequest(
        TRY(InNamespace(request.body, instance.spec.name_space)), request.caller));
    if (wanted.spec.name != instance.spec.name) return WrongField("name", "cannot be changed");
    return WithDefaultNetwork(context, request.caller, wanted.spec,
                              [&](Context& within) -> Result<void> {
                                change = TRY(ChangeTo(within, request, instance, wanted));
                                return {};
                              });
  }();
  if (!done) return tl::unexpected(InTermsOf(request.body, done.error()));
  return change;
}

Result<RebuiltInstance> RebuildInstance(Context& context, const Request& request,
                                        const Instance& instance) {
  TRY(CheckIsInNoGroup(instance));
  // A caller who sends one of these wants to keep data.
  for (const auto& [field, route] : {std::pair("snapshot", "restore"), {"undo", "undo"}}) {
    if (IsGiven(request.body, field))
      return WrongField(field, "is no field of a rebuild, which makes fresh disks; call /{}",
                        route);
  }
  const Instance is = AsRequested(instance);
  Succession succession{.predecessor = instance, .is_rebuild = true};
  if (const auto image = TRY(ReadField<std::optional<std::string>>(request.body, "image"))) {
    succession.named_anew = DiskForImage(context, request, instance, *image);
    TRY(WarnIfNamedSnapshot(context, request, instance, *image));
  }
  Instance wanted =
      TRY(ParseInstanceRequest(TRY(RebuildRequest(request.body, succession)), request.caller));
  wanted.spec.interfaces = is.spec.interfaces;
  wanted.spec.lifetime_s = LifetimeOf(instance);
  TRY(CheckMayBeRebuilt(instance));
  if (auto found = ResolveBases(context, request, wanted, succession); !found) {
    const auto snapshot = FindNamedSnapshot(context, instance, TextAt(request.body, "image"));
    if (snapshot) {
      found.error().message +=
          fmt::format("; for the snapshot of that name: sf instance restore {} {}",
                      instance.spec.name, snapshot->name);
    }
    return tl::unexpected(found.error());
  }
  return RebuildAs(context, request, instance, TRY(Successor::Admit(context, std::move(wanted))));
}

Result<void> CheckMayBeRebuilt(const Instance& instance) {
  TRY(CheckIsInNoGroup(instance));
  return instance.state == InstanceState::kError ? Result<void>() : CheckIsCreated(instance);
}

Result<RebuiltInstance> RebuildAs(Context& context, const Request& request,
                                  const Instance& instance, const Successor& successor) {
  const Instance& wanted = successor.instance();
  RebuiltInstance rebuilt;
  rebuilt.change = {.verdict = ChangeVerdict::kReplace,
                    .uuid = instance.uuid.value,
                    .differences = Compare(AsRequested(instance), wanted, ImageNames::kFollowed),
                    .loses_disks = true};
  rebuilt.successor = TRY(Replace(context, request, instance, successor, rebuilt.change));
  if (LeavesGuestBehind(context, instance, wanted)) {
    request.warnings.push_back(
        fmt::format("node {} is lost, and stops the old guest only when it is back; if that guest "
                    "still runs, both have the same addresses",
                    instance.node));
  }
  return rebuilt;
}

}  // namespace sf::control
