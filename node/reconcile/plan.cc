// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/plan.h"

#include <algorithm>

namespace sf::reconcile {
namespace {

bool HasItsImages(const Instance& instance, const Actual& actual) {
  return std::ranges::all_of(DisksToMake(instance), [&](const InstanceDisk& disk) {
    return disk.url.empty() || actual.images.contains(disk.url);
  });
}

/// A group's member with published ports still serves its clients for a moment after its deletion.
bool IsDraining(const Instance& instance, const Desired& desired) {
  return instance.state == InstanceState::kDeleteWait && instance.delete_at > desired.as_of;
}

bool IsUnverifiedRestore(const Instance& instance, const Actual& actual) {
  return instance.spec.restored && !actual.verified.contains(instance.uuid);
}

/// A verification fetches its images itself, so that they are read only once.
bool IsLeftToVerification(const std::string& url, const Desired& desired, const Actual& actual) {
  return std::ranges::any_of(desired.instances, [&](const Instance& instance) {
    return IsUnderConstruction(instance.state) && IsUnverifiedRestore(instance, actual) &&
           std::ranges::contains(DisksToMake(instance), url, &InstanceDisk::url);
  });
}

/// Even without space for both sets of disks, the old ones stay until a restore has good files.
bool KeepsOldDisks(const Instance& successor, const Actual& actual) {
  return successor.spec.keeps_old_disks || IsUnverifiedRestore(successor, actual);
}

/// Whether the disks of its predecessor must stay, because it may still start.
bool HoldsOldDisks(const Instance& successor, const Actual& actual) {
  return KeepsOldDisks(successor, actual) &&
         (IsUnderConstruction(successor.state) || successor.lost_from);
}

/// Two guests must never run with the same addresses.
bool MayBeBuilt(const Instance& instance, const Actual& actual) {
  if (!instance.waits_for_node.empty()) return false;
  // An undo takes the disks from lost-found, where they are about to go.
  if (actual.Has(instance.disks_from)) return false;
  const InstanceId& old = instance.spec.replaces;
  return instance.spec.keeps_old_disks ? !actual.domains.contains(old) : !actual.Has(old);
}

/// For the instances that have something on this host, but no row.
void PlanStrays(const Desired& desired, const Actual& actual, std::vector<PlannedAction>& actions) {
  std::set<InstanceId> strays = actual.folders;
  for (const auto& [id, domain] : actual.domains) strays.insert(id);
  for (const Instance& instance : desired.instances) strays.erase(instance.uuid);
  // Otherwise, a node with another name than before would remove all its instances.
  for (const InstanceId& id : desired.placed_elsewhere) strays.erase(id);

  std::set<InstanceId> left_by_failures;
  for (const Instance& successor : desired.successors) {
    const InstanceId& old = successor.spec.replaces;
    const bool is_awaited =
        !successor.waits_for_node.empty() && successor.waits_for_node == desired.self;
    const bool is_held = HoldsOldDisks(successor, actual);
    if (is_awaited || (is_held && actual.domains.contains(old)))
      actions.emplace_back(RetireInstance{old, successor.uuid});
    if (is_awaited || is_held) strays.erase(old);
    if (KeepsOldDisks(successor, actual)) left_by_failures.insert(old);
  }
  for (const InstanceId& id : strays) {
    actions.emplace_back(RemoveInstance{
        .id = id, .has_row = false, .successor_failed = left_by_failures.contains(id)});
  }
}

void PlanUndos(const Desired& desired, const Actual& actual, std::vector<PlannedAction>& actions) {
  std::set<InstanceId> ended = actual.for_undo;
  for (const Instance& instance : desired.instances) {
    ended.erase(instance.uuid);
    ended.erase(instance.disks_from);
  }
  for (const UndoOffer& undo : desired.undos) {
    const bool has_disks =
        actual.folders.contains(undo.instance) || actual.set_aside.contains(undo.instance);
    if (has_disks && undo.until > desired.now) {
      ended.erase(undo.instance);
    } else {
      ended.insert(undo.instance);
    }
  }
  for (const InstanceId& id : ended) actions.emplace_back(EndUndo{id});
}

/// For a built instance: its domain should exist, and its row should have the domain's state.
void PlanBuilt(const Instance& instance, const Desired& desired, const Actual& actual,
               std::vector<PlannedAction>& actions) {
  PowerFacts facts{.row_is_stale = desired.is_stale};
  if (actual.domains.contains(instance.uuid)) facts.domain = actual.domains.at(instance.uuid);
  if (facts.domain && std::ranges::contains(instance.interfaces, "initial", &Interface::state)) {
    if (!desired.is_stale) actions.emplace_back(PlugInterfaces{instance.uuid});
  } else if (const PowerAction action = NextPowerAction(instance, facts);
             action != PowerAction::kNone) {
    actions.emplace_back(PowerStep{instance.uuid, action});
  }
}

/// Stale rows are only used to start guests again whose disks are here.
std::vector<PlannedAction> PlanWithoutDatabase(const Desired& desired, const Actual& actual) {
  std::vector<PlannedAction> actions;
  for (const Instance& instance : desired.instances) {
    if (actual.folders.contains(instance.uuid)) PlanBuilt(instance, desired, actual, actions);
  }
  return actions;
}

}  // namespace

std::vector<PlannedAction> Plan(const Desired& desired, const Actual& actual) {
  if (desired.is_stale) return PlanWithoutDatabase(desired, actual);
  std::vector<PlannedAction> actions;
  for (const NeededImage& image : desired.images) {
    if (IsLeftToVerification(image.url, desired, actual)) continue;
    if (!image.recorded || !actual.images.contains(image.url)) {
      actions.emplace_back(FetchImage{image.url});
    }
  }
  for (const Instance& instance : desired.instances) {
    if (instance.was_built() && instance.state != InstanceState::kDeleteWait &&
        !actual.folders.contains(instance.uuid) && actual.set_aside.contains(instance.uuid)) {
      actions.emplace_back(PutBackDisks{instance.uuid});
      continue;
    }
    switch (instance.state) {
      case InstanceState::kInitial:
      case InstanceState::kCreating:
        if (IsUnverifiedRestore(instance, actual)) {
          actions.emplace_back(VerifyRestore{instance.uuid});
        } else if (HasItsImages(instance, actual) && MayBeBuilt(instance, actual)) {
          actions.emplace_back(BuildInstance{instance.uuid});
        }
        break;
      case InstanceState::kCreated: PlanBuilt(instance, desired, actual, actions); break;
      case InstanceState::kDeleteWait:
        if (!IsDraining(instance, desired))
          actions.emplace_back(RemoveInstance{instance.uuid, /*has_row=*/true});
        break;
      case InstanceState::kError:
        // Other errors need a decision of the owner.
        if (instance.lost_from) actions.emplace_back(TakeBackInstance{instance.uuid});
        break;
      case InstanceState::kDeleted: break;
    }
  }
  for (const InstanceId& id : desired.snapshots) {
    const auto domain = actual.domains.find(id);
    const bool running = domain != actual.domains.end() && domain->second.running();
    actions.emplace_back(TakeSnapshots{id, running});
  }
  PlanStrays(desired, actual, actions);
  PlanUndos(desired, actual, actions);
  return actions;
}

bool IsWaiting(const Desired& desired, const Actual& actual) {
  const auto is_draining = [&](const Instance& instance) { return IsDraining(instance, desired); };
  if (std::ranges::any_of(desired.instances, is_draining)) return true;
  return std::ranges::any_of(desired.successors, [&](const Instance& successor) {
    if (successor.node != desired.self)
      return HoldsOldDisks(successor, actual) && actual.Has(successor.spec.replaces);
    return IsUnderConstruction(successor.state) && !successor.waits_for_node.empty() &&
           successor.waits_for_node != desired.self;
  });
}

}  // namespace sf::reconcile
