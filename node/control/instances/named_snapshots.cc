// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/named_snapshots.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <map>
#include <set>
#include <utility>

#include "node/base/line_end.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/control/instances/architecture_fit.h"
#include "node/control/instances/disk_snapshots.h"
#include "node/control/instances/instance_create.h"
#include "node/control/references.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::control {
namespace {

using InstancesByLineage = std::map<InstanceId, Instance>;

/// `now` is null if the instance is deleted.
NamedSnapshotView ViewOfSnapshot(const Context& context, const ReplicaGoal& goal,
                                 const NamedSnapshot& snapshot, const Instance* now) {
  const Instance& then = snapshot.instance;
  NamedSnapshotView view;
  view.name = snapshot.name;
  view.artifact_uuid = snapshot.artifact.value;
  view.instance_uuid = then.uuid.value;
  view.state = FromName<SnapshotState>(snapshot.state).value_or(SnapshotState::kError);
  if (std::string why = WhyNotRestorable(context, snapshot); !why.empty())
    view.error_message = std::move(why);
  view.created_at = snapshot.created_at;
  view.has_run_since = now == nullptr || snapshot.HasRunSince(*now);
  view.is_scheduled = snapshot.is_scheduled();
  view.is_in_series = snapshot.is_in_series();
  view.is_replicated = snapshot.IsReplicated(goal);
  view.instance_name = (now != nullptr ? *now : then).spec.name;
  view.name_space = then.spec.name_space.value;
  if (now != nullptr && !IsEnding(now->state)) view.current_instance_uuid = now->uuid.value;
  view.flushed = snapshot.flushed();
  view.transfer = {snapshot.transfer_bytes, snapshot.transfer_total_bytes};
  view.has_nvram = snapshot.parts.contains(kNvramDevice);
  view.has_tpm = snapshot.parts.contains(kTpmDevice);
  if (view.has_nvram) view.nvram_blob_uuid = snapshot.parts.at(kNvramDevice).uuid.value;
  if (view.has_tpm) view.tpm_blob_uuid = snapshot.parts.at(kTpmDevice).uuid.value;
  view.copied_bytes = snapshot.copied_bytes;
  view.total_bytes = snapshot.total_bytes;
  for (const auto& [device, blob] : snapshot.parts) view.size += blob.size;
  for (const auto& [device, blob] : snapshot.bases) view.base_size += blob.size;
  for (const InstanceDisk& disk : then.disks) {
    const auto part = snapshot.parts.find(disk.device);
    if (part != snapshot.parts.end())
      view.disks.push_back({disk.device, part->second.uuid.value, part->second.virtual_size});
  }
  return view;
}

/// Holds what a search chooses from.
struct Candidates {
  std::vector<NamedSnapshot> snapshots;
  InstancesByLineage living;
};

/// Adds the snapshots of `owner`, and their instances. With `ref`, it reads only the named
/// snapshots of instances that have or had that name or UUID.
Result<void> AddCandidates(Context& context, const std::optional<NamespaceId>& owner,
                           const std::optional<std::string>& ref, bool with_unnamed,
                           Candidates& found) {
  const auto add_living = [&found](const std::vector<Instance>& instances) {
    for (const Instance& one : instances) {
      if (!IsEnding(one.state)) found.living[LineageOf(one)] = one;
    }
  };
  store::NamedSnapshotFilter filter{.name_space = owner};
  if (ref) {
    const auto instances = TRY(context.store.instances.List(
        IsUuid(*ref) ? store::InstanceFilter{.name_space = owner, .uuid = InstanceId(*ref)}
                     : store::InstanceFilter{.name_space = owner, .name = ref}));
    add_living(instances);
    std::vector<InstanceId> lineages = TRY(context.store.named_snapshots.LineagesOf(owner, *ref));
    for (const Instance& one : instances) lineages.push_back(LineageOf(one));
    filter.lineages = std::move(lineages);
  }
  const auto named = TRY(context.store.named_snapshots.Select(filter));
  auto snapshots =
      with_unnamed ? TRY(UnnamedSnapshots(context, owner, named)) : std::vector<NamedSnapshot>();
  snapshots.append_range(named);
  // An instance may have come back under another name.
  std::set<InstanceId> missing;
  for (const NamedSnapshot& one : snapshots) {
    if (!found.living.contains(LineageOf(one.instance))) missing.insert(LineageOf(one.instance));
  }
  if (missing.size() == 1) {
    add_living(
        TRY(context.store.instances.List({.name_space = owner, .lineage = *missing.begin()})));
  } else if (!missing.empty()) {
    add_living(TRY(context.store.instances.List({.name_space = owner})));
  }
  std::ranges::move(snapshots, std::back_inserter(found.snapshots));
  return {};
}

Result<InstancesByLineage> MatchUuid(Context& context, const InstanceId& uuid,
                                     const std::vector<std::optional<NamespaceId>>& owners,
                                     const std::vector<NamedSnapshot>& snapshots) {
  InstancesByLineage matches;
  for (const std::optional<NamespaceId>& owner : owners) {
    for (const Instance& one :
         TRY(context.store.instances.List({.name_space = owner, .uuid = uuid})))
      matches[LineageOf(one)] = one;
  }
  for (const NamedSnapshot& snapshot : snapshots) {
    const Instance& then = snapshot.instance;
    if (then.uuid == uuid || LineageOf(then) == uuid) matches[LineageOf(then)] = then;
  }
  return matches;
}

// A tenant's instance does not hide an administrator's own deleted one. Otherwise, a restore would
// replace the tenant's.
InstancesByLineage MatchName(const Caller& caller, const std::string& name,
                             const InstancesByLineage& living,
                             const std::vector<NamedSnapshot>& snapshots) {
  InstancesByLineage matches;
  for (const auto& [lineage, instance] : living) {
    if (instance.spec.name == name) matches[lineage] = instance;
  }
  const auto is_own = [&](const Instance& one) { return one.spec.name_space == caller.name_space; };
  if (std::ranges::any_of(matches, is_own, &InstancesByLineage::value_type::second)) return matches;
  const bool only_own = !matches.empty();
  for (const NamedSnapshot& snapshot : snapshots) {
    const Instance& then = snapshot.instance;
    if (then.spec.name == name && !living.contains(LineageOf(then)) && (!only_own || is_own(then)))
      matches[LineageOf(then)] = then;
  }
  return matches;
}

/// Does MatchName() as if only the instances with a snapshot `having` had ever existed.
InstancesByLineage MatchNameHaving(const Caller& caller, const std::string& name,
                                   const std::string& having, InstancesByLineage living,
                                   std::vector<NamedSnapshot> snapshots) {
  std::erase_if(snapshots, [&having](const NamedSnapshot& one) { return one.name != having; });
  std::erase_if(living, [&snapshots](const auto& one) {
    return std::ranges::none_of(snapshots, [&one](const NamedSnapshot& snapshot) {
      return LineageOf(snapshot.instance) == one.first;
    });
  });
  return MatchName(caller, name, living, snapshots);
}

Result<InstanceId> OnlyLineage(const InstancesByLineage& matches, const std::string& ref) {
  if (matches.size() == 1) return matches.begin()->first;
  if (matches.empty()) {
    return Fail(Code::kNotFound,
                "instance {:.255} not found, and no named snapshot is listed for it; sf instance "
                "snapshots lists all snapshots, under the instance's name at the time",
                ref);
  }
  std::vector<std::string> choices;
  choices.reserve(matches.size());
  for (const auto& [lineage, one] : matches) {
    choices.push_back(fmt::format("{} (in {}, created {:%Y-%m-%d %H:%M} UTC)", one.uuid,
                                  one.spec.name_space,
                                  fmt::gmtime(static_cast<std::time_t>(one.created_at))));
  }
  return Fail(Code::kInvalid, "{} instances are or were named {}; use a UUID: {:.2000}",
              matches.size(), ref, fmt::to_string(fmt::join(choices, ", ")));
}

}  // namespace

std::string WhyNotRestorable(const Context& context, const NamedSnapshot& snapshot) {
  const auto cluster = context.cluster();
  return snapshot.WhyNotRestorable([&](const NodeId& node) { return Answers(*cluster, node); });
}

Result<std::vector<std::string>> DevicesOfSnapshot(const Instance& instance) {
  const InstanceSpec& spec = instance.spec;
  std::vector<std::string> devices;
  for (const InstanceDisk& disk : instance.disks) {
    if (disk.type != "cdrom") devices.push_back(disk.device);
  }
  if (devices.empty()) return Fail(Code::kConflict, "{} has only CDs, and no disk", spec.name);
  if (AsGiven(spec.architecture, spec).uefi) devices.emplace_back(kNvramDevice);
  // libvirt creates a new TPM at the first start.
  const bool awaits_tpm = instance.has_never_run() && spec.restored && spec.restored->tpm.empty();
  if (spec.windows && !awaits_tpm) devices.emplace_back(kTpmDevice);
  return devices;
}

Result<void> RequestNamedSnapshot(Context& context, const Instance& instance,
                                  const std::string& name, Series series) {
  const std::string origin = fmt::format("snapshot {} of {}, {:%Y-%m-%d}", name, instance.spec.name,
                                         fmt::gmtime(std::time(nullptr)));
  TRY(context.store.named_snapshots.Request(instance, name, TRY(DevicesOfSnapshot(instance)),
                                            origin, series));
  context.wake(instance.node);
  return {};
}

Result<NamedSnapshotView> TakeNamedSnapshot(Context& context, const Instance& instance,
                                            const NamedSnapshotCreate& asked) {
  if (!IsName(asked.name)) {
    return WrongField("name",
                      "must be 1 to 63 letters, digits, dots, hyphens and underscores, and begin "
                      "with a letter or a digit");
  }
  TRY(CheckIsCreated(instance));
  TRY(RequestNamedSnapshot(context, instance, asked.name, Series::kNone));
  return ViewOfSnapshot(context, TRY(context.store.named_snapshots.ReadGoal()),
                        TRY(FindNamedSnapshot(context, instance, asked.name)), &instance);
}

Result<std::vector<NamedSnapshotView>> ListNamedSnapshots(Context& context,
                                                          const Instance& instance) {
  Instance now = instance;
  if (IsEnding(now.state)) now = TRY(FindCurrentInstance(context, instance)).value_or(instance);
  const ReplicaGoal goal = TRY(context.store.named_snapshots.ReadGoal());
  std::vector<NamedSnapshotView> views;
  for (const NamedSnapshot& snapshot : TRY(context.store.named_snapshots.List(instance)))
    views.push_back(ViewOfSnapshot(context, goal, snapshot, &now));
  return views;
}

Result<std::vector<NamedSnapshotView>> SearchNamedSnapshots(
    Context& context, const Caller& caller, const std::vector<std::optional<NamespaceId>>& owners,
    const NamedSnapshotQuery& query) {
  const std::optional<std::string> ref =
      query.instance ? std::optional(WithoutBlankEnd(*query.instance)) : std::nullopt;
  Candidates found;
  for (const std::optional<NamespaceId>& owner : owners)
    TRY(AddCandidates(context, owner, ref, query.unnamed, found));
  auto& [snapshots, living] = found;
  std::ranges::stable_sort(snapshots, {}, &NamedSnapshot::created_at);
  if (ref) {
    InstancesByLineage matches;
    if (IsUuid(*ref)) {
      matches = TRY(MatchUuid(context, InstanceId(*ref), owners, snapshots));
    } else {
      if (query.having) matches = MatchNameHaving(caller, *ref, *query.having, living, snapshots);
      if (matches.empty()) matches = MatchName(caller, *ref, living, snapshots);
    }
    const InstanceId lineage = TRY(OnlyLineage(matches, *ref));
    std::erase_if(snapshots,
                  [&](const NamedSnapshot& one) { return LineageOf(one.instance) != lineage; });
    std::ranges::stable_sort(snapshots, {}, &NamedSnapshot::position);
  }
  const ReplicaGoal goal = TRY(context.store.named_snapshots.ReadGoal());
  std::vector<NamedSnapshotView> views;
  views.reserve(snapshots.size());
  for (const NamedSnapshot& snapshot : snapshots) {
    const auto now = living.find(LineageOf(snapshot.instance));
    views.push_back(
        ViewOfSnapshot(context, goal, snapshot, now == living.end() ? nullptr : &now->second));
  }
  return views;
}

Result<NamedSnapshot> FindOwnSnapshot(Context& context, const Caller& caller,
                                      const std::string& uuid) {
  if (IsUuid(uuid)) {
    for (NamedSnapshot& one :
         TRY(context.store.named_snapshots.Select({.artifact = ArtifactId(uuid)}))) {
      if (caller.Owns(one.instance.spec.name_space)) return std::move(one);
    }
  }
  return Fail(Code::kNotFound, "snapshot {:.100} not found", uuid);
}

Result<std::optional<Instance>> FindCurrentInstance(Context& context, const Instance& then) {
  auto found = TRY(context.store.instances.List(
      {.name_space = then.spec.name_space, .lineage = LineageOf(then)}));
  Prefer(found, [&then](const Instance& one) { return one.spec.name == then.spec.name; });
  if (found.empty()) return std::nullopt;
  return std::move(found.front());
}

void WarnIfNotFlushed(const Request& request, const NamedSnapshot& snapshot) {
  if (snapshot.flushed() == false)
    request.warnings.push_back(fmt::format("snapshot {} {}", snapshot.name, kNotFlushed));
}

Result<void> WarnOfMissingDisks(Context& context, const Request& request,
                                const InstanceSpec& spec) {
  const std::string image = spec.disks.front().base.value_or("");
  if (!image.starts_with("sf://snapshot/") && !image.starts_with("sf://artifact/")) return {};
  const auto snapshot =
      FindOwnSnapshot(context, request.caller, image.substr(image.rfind('/') + 1));
  if (!snapshot && snapshot.error().code != Code::kNotFound)
    return std::unexpected(snapshot.error());
  if (!snapshot || std::ranges::count(snapshot->instance.disks, "disk", &InstanceDisk::type) < 2)
    return {};
  request.warnings.push_back(fmt::format(
      "this image is only the first disk of snapshot {0}; for all disks: sf instance restore {1} "
      "{0}, or sf instance create NAME --snapshot {1}/{0}",
      snapshot->name, snapshot->instance.uuid));
  return {};
}

Result<NamedSnapshot> FindNamedSnapshot(Context& context, const Instance& instance,
                                        const std::string& name) {
  std::vector<std::string> others;
  for (NamedSnapshot& snapshot : TRY(context.store.named_snapshots.List(instance))) {
    if (snapshot.name == name) return std::move(snapshot);
    others.push_back(snapshot.name);
  }
  if (others.empty()) others.emplace_back("no named snapshot");
  return InField("snapshot",
                 Fail(Code::kNotFound, "snapshot {:.63} not found; {} has {:.500}", name,
                      instance.spec.name, fmt::to_string(fmt::join(others, ", "))));
}

Result<void> WarnIfNamedSnapshot(Context& context, const Request& request, const Instance& instance,
                                 const std::string& image) {
  for (const NamedSnapshot& snapshot : TRY(context.store.named_snapshots.List(instance))) {
    if (image != "sf://snapshot/" + snapshot.artifact.value) continue;
    request.warnings.push_back(
        fmt::format("this image is only the first disk of snapshot {0}; sf instance restore {1} "
                    "{0} brings back the same guest with all disks",
                    snapshot.name, instance.spec.name));
  }
  return {};
}

Result<SnapshotDeletionView> DeleteNamedSnapshot(Context& context, const NamedSnapshot& snapshot) {
  const Instance now =
      TRY(FindCurrentInstance(context, snapshot.instance)).value_or(snapshot.instance);
  return SnapshotDeletionView{TRY(context.store.named_snapshots.Delete(snapshot, now.uuid))};
}

}  // namespace sf::control
