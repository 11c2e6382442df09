// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_change.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include <fmt/chrono.h>

#include "node/base/json_text.h"
#include "node/base/reference.h"
#include "node/control/differences.h"
#include "node/control/images/disk_bases.h"
#include "node/control/instances/architecture_fit.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/new_instance.h"
#include "node/control/instances/restart.h"
#include "node/control/instances/restart_wish.h"
#include "node/control/instances/scheduled_snapshots.h"
#include "node/control/metadata.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/control/networks/ways_in.h"
#include "node/model/lineage.h"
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

/// Another name of the same file needs no new disk, but a later rebuild must follow that name.
void CompareImageNames(const InstanceSpec& is, const InstanceSpec& wanted,
                       std::vector<Difference>& differences) {
  if (std::ranges::contains(differences, "disk", &Difference::field)) return;
  for (std::size_t i = 0; i < wanted.disks.size(); ++i) {
    const std::string kept = is.ImageNameOf(i);
    const std::string named = wanted.ImageNameOf(i);
    if (kept.empty() || named.empty() || kept == named) continue;
    differences.push_back({"disk", ToApi(is.disks), ToApi(wanted.disks), /*in_place=*/true});
    return;
  }
}

Result<void> CheckMayLoseDisks(const Request& request, const char* field, std::string_view why) {
  if (TRY(ReadField<bool>(request.body, "replace"))) return {};
  return Because(Reason::kMustReplace,
                 InField(field, Fail(Code::kConflict,
                                     "{} {}; set replace to allow the loss of disks", field, why)));
}

Result<Instance> ReplaceWithFreshDisks(Context& context, const Request& request,
                                       Predecessor predecessor, WantedInstance wanted) {
  predecessor.disks = PurgeIf(TRY(ReadField<bool>(request.body, "purge")));
  if (wanted.spec.has_config_drive())
    wanted.spec.password_hash = predecessor.instance.spec.password_hash;
  TRY(ChooseDefaults(context, wanted));
  const NewInstance rebuild{wanted, FromImages(), NewGuest(), predecessor};
  return TRY(MakeInstance(context, rebuild, request.warnings)).instance;
}

Result<void> ChangeInPlace(Context& context, const Instance& is, const WantedInstance& wanted,
                           const std::vector<Difference>& differences) {
  store::Store& store = context.store;
  TRY(store.instances.Lock(is));
  for (std::size_t i = is.interfaces.size(); i < wanted.spec.interfaces.size(); ++i) {
    const auto added = store.interfaces.Add(is.uuid, wanted.spec.interfaces[i]);
    if (!added) return InField(fmt::format("network[{}]", i), std::unexpected(added.error()));
  }
  TRY(Expose(context, is.uuid, wanted.spec.interfaces));
  TRY(ChangeMetadata(store, store::kInstanceMetadata, is.uuid.value, is.metadata, wanted.metadata));
  if (HasNewLifetime(differences)) TRY(store.instances.DeleteAfter(is.uuid, LifetimeOf(wanted)));
  TRY(store.instances.RecordRequest(is, wanted));
  if (std::ranges::contains(differences, "snapshots", &Difference::field))
    TRY(store.snapshot_schedules.Set(is.uuid, wanted.snapshots));
  context.wake(is.node);
  WakeHolder(context);
  return {};
}

bool CanRestart(const Instance& is, const WantedInstance& wanted,
                const std::vector<Difference>& differences) {
  const auto is_possible = [](const Difference& one) { return one.in_place || IsForRestart(one); };
  return !is.leased && !wanted.leased && std::ranges::all_of(differences, is_possible) &&
         CanKeepDisks(is, wanted);
}

/// The same sizes in other words need no restart. kInvalid if a disk would shrink.
Result<void> CompareDiskSizes(Context& context, const Instance& is, const InstanceSpec& wanted,
                              std::vector<Difference>& differences) {
  const auto is_of_disks = [](const Difference& one) {
    return one.field == "disk" || one.field == "spare_disk";
  };
  if (std::ranges::none_of(differences, is_of_disks) ||
      GrowsDisks(TRY(WishFor(context, is, wanted))))
    return {};
  for (Difference& difference : differences) difference.in_place |= is_of_disks(difference);
  return {};
}

/// Returns `wanted` without what has to wait for its restart.
WantedInstance PartBeforeRestart(const Instance& is, WantedInstance wanted,
                                 const std::vector<Difference>& differences) {
  wanted.spec.placed_on = is.spec.placed_on;
  wanted.spec.image_names.clear();
  if (std::ranges::contains(differences, "network", &Difference::field))
    wanted.spec.interfaces = is.spec.interfaces;
  return wanted;
}

/// Makes a change whose verdict is kInPlace or kRestart.
Result<void> ChangeKeepingDisks(Context& context, const Request& request, const Instance& is,
                                const WantedInstance& wanted, ChangeView& change) {
  const std::int64_t lifetime = LifetimeOf(wanted);
  change.loses_disks =
      HasNewLifetime(change.differences) && lifetime > 0 && lifetime < kShortestNoticeS;
  if (change.loses_disks) TRY(CheckMayLoseDisks(request, "delete_after", "is less than a minute"));
  if (wanted.leased && !is.leased) {
    change.loses_disks = true;
    TRY(CheckMayLoseDisks(request, "lease", "deletes the instance unless it is renewed"));
  }
  TRY(Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    if (change.verdict == ChangeVerdict::kInPlace)
      return ChangeInPlace(within, is, wanted, change.differences);
    TRY(ChangeInPlace(within, is, PartBeforeRestart(is, wanted, change.differences),
                      change.differences));
    return RequestRestart(within, TRY(within.store.instances.Find(is.uuid)), wanted.spec, change,
                          request.warnings);
  }));
  WarnOfSources(context, is.uuid, request.warnings);
  return {};
}

Result<ChangeView> ChangeTo(Context& context, const Request& request, const Instance& instance,
                            WantedInstance wanted) {
  TRY(TakeScheduleFrom(request.body, instance.snapshots, wanted));
  TRY(FitToArchitecture(context.architecture, wanted));
  TRY(FindNetworks(context, wanted.spec));
  TRY(CheckNetworksStay(context, wanted.spec));
  TRY(CheckMayChooseMacs(context, request.caller, wanted.spec, instance.interfaces));
  // The images are not looked up if the request names them as before, because a name may be gone by
  // now.
  const Instance is = AsRequested(instance);
  std::vector<InterfaceSpec> ways_in = wanted.spec.interfaces;
  for (const InterfaceSpec& nic : ways_in) {
    for (const PortSpec& port : nic.published)
      TRY(port.CheckCanInherit(PublishedPortsOf(instance.interfaces)));
  }
  for (const std::size_t i : KeepRestrictions(instance.interfaces, ways_in)) {
    if (!ways_in[i].open_ports) return PortsAreMissing(fmt::format("network[{}].open_ports", i));
  }
  TRY(CheckSourcesHold(is.spec.interfaces, ways_in));
  auto differences = Compare(is, wanted, ImageNames::kSameWordsSameImage);
  const bool has_other_disks = std::ranges::contains(differences, "disk", &Difference::field);
  if (has_other_disks) {
    TRY(ResolveBases(context, request, wanted, {instance}));
    differences = Compare(is, wanted, ImageNames::kSameWordsSameImage);
    CompareImageNames(instance.spec, wanted.spec, differences);
  }
  if (is.state == InstanceState::kError)
    differences.push_back({"state", ToString(is.state), ToString(InstanceState::kCreated), false});

  CompareDeadline(context, request, is, differences);
  const bool can_restart = CanRestart(is, wanted, differences);
  const bool may_restart = can_restart && TRY(ReadField<bool>(request.body, "restart"));
  if (may_restart) TRY(CompareDiskSizes(context, is, wanted.spec, differences));
  ChangeView change = VerdictOn(instance.uuid.value, std::move(differences));
  if (change.verdict == ChangeVerdict::kReplace && may_restart)
    change.verdict = ChangeVerdict::kRestart;
  if (change.verdict == ChangeVerdict::kInPlace || change.verdict == ChangeVerdict::kRestart) {
    TRY(ChangeKeepingDisks(context, request, is, wanted, change));
  } else if (change.verdict == ChangeVerdict::kReplace) {
    change.loses_disks = true;
    auto allowed = CheckMayReplace(change, request.body);
    if (!allowed && can_restart) allowed.error().message += ", or restart to keep them";
    TRY(std::move(allowed));
    WarnOfIgnored(context.architecture, wanted.spec, request.warnings);
    if (!has_other_disks) {
      TRY(ResolveBases(context, request, wanted, {instance}));
      // An instance of an older release keeps its BIOS, as in a rebuild.
      if (!is.spec.uefi && !is.spec.detects_firmware) wanted.spec.detects_firmware = false;
    }
    const Instance successor =
        TRY(ReplaceWithFreshDisks(context, request, {instance, change}, std::move(wanted)));
    WarnOfSources(context, successor.uuid, request.warnings);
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
  if (old.spec.detects_firmware) request.erase("uefi");  // The image may be another one.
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
  ChangeView change;
  const auto done = [&]() -> Result<void> {
    const WantedInstance wanted = TRY(ParseInstanceRequest(
        TRY(InNamespace(request.body, instance.spec.name_space)), request.caller));
    if (wanted.spec.name != instance.spec.name) return WrongField("name", "cannot be changed");
    TRY(CheckNewValues(instance, wanted));
    return WithDefaultNetwork(context, request.caller, wanted.spec,
                              [&](Context& within) -> Result<void> {
                                change = TRY(ChangeTo(within, request, instance, wanted));
                                return {};
                              });
  }();
  if (!done) return std::unexpected(InTermsOf(request.body, done.error()));
  return change;
}

Result<RebuiltInstance> RebuildInstance(Context& context, const Request& request,
                                        const Instance& instance) {
  TRY(CheckIsInNoGroup(instance));
  Succession succession{.predecessor = instance, .is_rebuild = true};
  if (const auto image = TRY(ReadField<std::optional<std::string>>(request.body, "image"))) {
    succession.named_anew = DiskForImage(context, request, instance, *image);
    TRY(WarnIfNamedSnapshot(context, request, instance, *image));
  }
  WantedInstance wanted =
      TRY(ParseInstanceRequest(TRY(RebuildRequest(request.body, succession)), request.caller));
  CarryOver(instance, wanted);
  TRY(CheckMayBeRebuilt(instance));
  if (auto found = ResolveBases(context, request, wanted, succession); !found) {
    const auto snapshot = FindNamedSnapshot(context, instance, TextAt(request.body, "image"));
    if (snapshot) {
      found.error().message += fmt::format(
          "; for the snapshot of that name: sf instance restore {} {}",
          ReferenceTo(instance.spec.name_space.value, instance.spec.name), snapshot->name);
    }
    return std::unexpected(found.error());
  }
  ChangeView change = AsReplacement(instance, wanted);
  Instance successor =
      TRY(ReplaceWithFreshDisks(context, request, {instance, change}, std::move(wanted)));
  return RebuiltInstance{std::move(successor), std::move(change)};
}

Result<void> CheckMayBeRebuilt(const Instance& instance) {
  TRY(CheckIsInNoGroup(instance));
  // Clients repeat a request after kNotReady, which would never end.
  if (IsEnding(instance.state))
    return Fail(Code::kConflict, "instance {} has already been replaced or deleted", instance.uuid);
  return instance.state == InstanceState::kError ? Result<void>() : CheckIsCreated(instance);
}

ChangeView AsReplacement(const Instance& instance, const WantedInstance& wanted) {
  return {.verdict = ChangeVerdict::kReplace,
          .uuid = instance.uuid.value,
          .differences = Compare(AsRequested(instance), wanted, ImageNames::kFollowed),
          .loses_disks = true};
}

}  // namespace sf::control
