// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/kept_disks.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <span>
#include <utility>

#include "node/base/line_end.h"
#include "node/base/uuid.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Returns the instances that may be in the place of `kept`, which have one owner. A long list
/// takes one statement, and not two for each entry.
Result<std::vector<Instance>> ListPossibleHolders(Context& context,
                                                  std::span<const KeptDisks> kept) {
  const NamespaceId& owner = kept.front().name_space;
  if (std::ssize(kept) > kMaxKeptDiskSets)
    return context.store.instances.List({.name_space = owner});
  std::set<InstanceId> lineages;
  std::set<std::string> names;
  std::vector<Instance> found;
  for (const KeptDisks& one : kept) {
    if (!lineages.insert(one.lineage).second) continue;
    found.append_range(
        TRY(context.store.instances.List({.name_space = owner, .lineage = one.lineage})));
  }
  for (const KeptDisks& one : kept) {
    if (!names.insert(one.instance_name).second) continue;
    for (Instance& namesake :
         TRY(context.store.instances.List({.name_space = owner, .name = one.instance_name}))) {
      if (!lineages.contains(LineageOf(namesake))) found.push_back(std::move(namesake));
    }
  }
  return found;
}

Result<void> AddWithHolders(Context& context, std::span<const KeptDisks> of_owner,
                            std::vector<FoundDisks>& found) {
  const std::vector<Instance> instances = TRY(ListPossibleHolders(context, of_owner));
  std::map<InstanceId, const Instance*> by_lineage;
  std::multimap<std::string, const Instance*> by_name;
  for (const Instance& one : instances) {
    if (IsEnding(one.state)) continue;
    by_lineage.emplace(LineageOf(one), &one);
    by_name.emplace(one.spec.name, &one);
  }
  for (const KeptDisks& kept : of_owner) {
    FoundDisks& disks = found.emplace_back(kept);
    if (const auto heir = by_lineage.find(kept.lineage); heir != by_lineage.end()) {
      disks.current = *heir->second;
    } else if (by_name.count(kept.instance_name) == 1) {
      disks.current = *by_name.find(kept.instance_name)->second;
    }
  }
  return {};
}

Result<std::vector<FoundDisks>> FindKeptDisks(Context& context,
                                              const store::KeptDisksFilter& filter) {
  const std::vector<KeptDisks> all = TRY(context.store.kept_disks.List(filter));
  std::vector<FoundDisks> found;
  const auto have_one_owner = [](const KeptDisks& one, const KeptDisks& other) {
    return one.name_space == other.name_space;
  };
  for (const auto& of_owner : all | std::views::chunk_by(have_one_owner))
    TRY(AddWithHolders(context, of_owner, found));
  return found;
}

/// Returns the disks of all lineages in which an instance has or had this name. The row of an
/// instance stays for as long as its disks do.
Result<std::vector<FoundDisks>> FindThoseOfNamesakes(
    Context& context, const std::vector<std::optional<NamespaceId>>& owners,
    const std::string& name) {
  std::vector<FoundDisks> found;
  for (const std::optional<NamespaceId>& owner : owners) {
    const auto namesakes = TRY(
        context.store.instances.List({.name_space = owner, .name = name, .with_deleted = true}));
    if (namesakes.empty()) continue;
    const std::set<InstanceId> lineages(std::from_range,
                                        namesakes | std::views::transform(LineageOf));
    found.append_range(TRY(FindKeptDisks(
        context, {.name_space = owner, .lineages = std::ranges::to<std::vector>(lineages)})));
  }
  return found;
}

bool Includes(const std::vector<std::optional<NamespaceId>>& owners, const NamespaceId& name) {
  return std::ranges::any_of(owners,
                             [&name](const auto& owner) { return owner.value_or(name) == name; });
}

const std::string& InstanceNameOf(const FoundDisks& found) {
  return found.current ? found.current->spec.name : found.kept.instance_name;
}

Result<std::vector<FoundDisks>> FindByUuid(Context& context,
                                           const std::vector<std::optional<NamespaceId>>& owners,
                                           const InstanceId& uuid) {
  const auto rows = TRY(context.store.instances.List({.uuid = uuid}));
  if (rows.empty()) return std::vector<FoundDisks>();
  const Instance& instance = rows.front();
  if (!Includes(owners, instance.spec.name_space)) return std::vector<FoundDisks>();
  auto found = TRY(FindThoseOfNamesakes(context, {instance.spec.name_space}, instance.spec.name));
  std::erase_if(found, [&](const FoundDisks& one) {
    return one.kept.lineage != LineageOf(instance) && !(one.current && one.current->uuid == uuid);
  });
  return found;
}

// As in a path, an administrator's own instance hides those of tenants.
Result<std::vector<FoundDisks>> FindByName(Context& context, const Caller& caller,
                                           const std::vector<std::optional<NamespaceId>>& owners,
                                           const std::string& name) {
  auto found = TRY(FindThoseOfNamesakes(context, owners, name));
  std::erase_if(found, [&name](const FoundDisks& one) { return InstanceNameOf(one) != name; });
  const auto is_foreign = [&](const FoundDisks& one) {
    return one.kept.name_space != caller.name_space;
  };
  if (!Includes(owners, caller.name_space) || std::ranges::none_of(found, is_foreign)) return found;
  if (!std::ranges::all_of(found, is_foreign) ||
      !TRY(context.store.instances.List({.name_space = caller.name_space, .name = name})).empty())
    std::erase_if(found, is_foreign);
  return found;
}

}  // namespace

Result<std::vector<FoundDisks>> SearchKeptDisks(
    Context& context, const Caller& caller, const std::vector<std::optional<NamespaceId>>& owners,
    const std::optional<std::string>& instance) {
  if (instance) {
    const std::string ref = WithoutBlankEnd(*instance);
    return IsUuid(ref) ? FindByUuid(context, owners, InstanceId(ref))
                       : FindByName(context, caller, owners, ref);
  }
  std::vector<FoundDisks> found;
  for (const std::optional<NamespaceId>& owner : owners)
    found.append_range(TRY(FindKeptDisks(context, {.name_space = owner})));
  return found;
}

Result<FoundDisks> FindOwnKeptDisks(Context& context, const Caller& caller,
                                    const std::string& uuid) {
  if (IsUuid(uuid)) {
    for (FoundDisks& found : TRY(FindKeptDisks(context, {.uuid = InstanceId(uuid)}))) {
      if (caller.Owns(found.kept.name_space)) return std::move(found);
    }
  }
  return Fail(Code::kNotFound, "kept disks {:.100} not found", uuid);
}

Result<Instance> FormerOwnerOf(Context& context, const KeptDisks& kept) {
  if (!Answers(*context.cluster(), kept.node)) {
    return Fail(Code::kConflict, "the old disks of {} are on node {}, which is not responding",
                kept.instance_name, kept.node);
  }
  return context.store.kept_disks.FindInstance(kept.uuid);
}

bool AreLeftByMove(const KeptDisks& kept, const Instance& instance) {
  return kept.name.starts_with(kAfterMove) ||
         std::ranges::contains(instance.spec.former_uuids, kept.uuid);
}

std::string OverLimitWarning(const Instance& ended) {
  return fmt::format(
      "the old disks of {} are not kept, because node {} already keeps {} sets of this namespace "
      "that were in use for longer",
      ended.spec.name, ended.node, kMaxKeptDiskSets);
}

Result<bool> IsOverLimit(Context& context, const Instance& ended) {
  store::KeptDisksStore& store = context.store.kept_disks;
  if (!ended.was_built() || TRY(store.SecondsFor(ended)) == 0) return false;
  const auto others = TRY(store.List({.name_space = ended.spec.name_space, .node = ended.node}));
  return std::ssize(others) >= kMaxKeptDiskSets;
}

Result<void> EraseKeptDisks(Context& context, const KeptDisks& kept) {
  if (!TRY(context.store.kept_disks.Erase(kept.uuid))) {
    return Fail(Code::kConflict,
                "an instance is being created from {} of {}; wait until it has started", kept.name,
                kept.instance_name);
  }
  context.wake(kept.node);
  return {};
}

Result<void> RecordLabDeletion(Context& context, const Caller& caller, const LabDeletion& lab) {
  const NamespaceId owner(lab.name_space.value_or(caller.name_space.value));
  if (!caller.Owns(owner))
    return InField("namespace", Fail(Code::kNotFound, "namespace {:.63} not found", owner));
  if (lab.name.empty()) return WrongField("name", "is empty");
  return context.store.kept_disks.RecordLabDeletion(owner, lab.name);
}

KeptDisksView ViewOf(const FoundDisks& found) {
  const KeptDisks& kept = found.kept;
  KeptDisksView view;
  view.uuid = kept.uuid.value;
  view.name = kept.name;
  view.instance_name = InstanceNameOf(found);
  view.name_space = kept.name_space.value;
  if (found.current && LineageOf(*found.current) == kept.lineage)
    view.current_instance_uuid = found.current->uuid.value;
  view.node = kept.node.value;
  view.kept_at = kept.kept_at;
  view.kept_until = kept.kept_until;
  view.seconds_left = kept.seconds_left;
  view.disk_total_gb = kept.disk_gb;
  if (!kept.lab_file.empty()) view.lab_file = kept.lab_file;
  view.is_lab_deleted = kept.is_lab_deleted;
  return view;
}

}  // namespace sf::control
