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
  // Kept disks are about to leave the folder of their instance.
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

void PlanKeptDisks(const Desired& desired, const Actual& actual,
                   std::vector<PlannedAction>& actions) {
  std::set<InstanceId> to_review = actual.kept;
  for (const auto& [id, until] : desired.kept) {
    const bool has_files =
        actual.kept.contains(id) || actual.folders.contains(id) || actual.set_aside.contains(id);
    if (has_files && !(desired.now && desired.now->HasReached(until))) {
      to_review.erase(id);
    } else {
      to_review.insert(id);
    }
  }
  for (const Instance& instance : desired.instances) {
    if (instance.was_built()) to_review.erase(instance.uuid);
    if (IsUnderConstruction(instance.state)) to_review.erase(instance.disks_from);
  }
  for (const InstanceId& id : to_review) actions.emplace_back(ReviewKeptDisks{id});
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
  } else if (actual.outdated_drives.contains(instance.uuid) && !desired.is_stale) {
    actions.emplace_back(UpdateDriveKeys{instance.uuid});
  }
}

/// Returns the instances whose restart has a step for this node. Those have no other step
/// meanwhile.
std::set<InstanceId> DueRestarts(const Desired& desired) {
  constexpr std::ptrdiff_t kMovesAtOnce = 2;
  auto moves = std::ranges::count_if(desired.instances, [](const Instance& one) {
    return one.awaits_restart() && one.restart->moves && !one.restart_is(RestartState::kWaiting);
  });
  std::set<InstanceId> due;
  for (const Instance& instance : desired.instances) {
    if (!instance.restart) continue;
    bool is_due = instance.restart_is(RestartState::kStopping) ||
                  instance.restart_is(RestartState::kReverting);
    if (NeedsCopy(instance)) is_due = desired.as_of > instance.restart->deadline;
    if (instance.restart_is(RestartState::kWaiting) &&
        !std::ranges::contains(desired.snapshots, instance.uuid))
      is_due = !instance.restart->moves || moves++ < kMovesAtOnce;
    if (is_due) due.insert(instance.uuid);
  }
  return due;
}

void PlanArrivals(const Desired& desired, const Actual& actual,
                  std::vector<PlannedAction>& actions) {
  std::set<std::string> unwanted = actual.incoming;
  for (const Instance& instance : desired.arrivals) {
    const std::string move = IncomingMoveOf(instance, desired.self);
    unwanted.erase(move);
    if (NeedsCopy(instance))
      actions.emplace_back(
          ReceiveMove{instance.uuid, move, instance.restart_is(RestartState::kFinishing)});
  }
  for (const std::string& move : unwanted) actions.emplace_back(DropIncoming{move});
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
  const std::set<InstanceId> restarts = DueRestarts(desired);
  for (const Instance& instance : desired.instances) {
    if (instance.was_built() && instance.state != InstanceState::kDeleteWait &&
        !actual.folders.contains(instance.uuid) &&
        (actual.kept.contains(instance.uuid) || actual.set_aside.contains(instance.uuid))) {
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
      case InstanceState::kCreated:
        if (restarts.contains(instance.uuid)) {
          actions.emplace_back(AdvanceRestart{instance.uuid});
        } else {
          PlanBuilt(instance, desired, actual, actions);
        }
        break;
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
  PlanKeptDisks(desired, actual, actions);
  PlanArrivals(desired, actual, actions);
  return actions;
}

bool NeedsCopy(const Instance& instance) {
  return instance.restart_is(RestartState::kCopying) ||
         instance.restart_is(RestartState::kFinishing);
}

std::string IncomingMoveOf(const Instance& instance, const NodeId& node) {
  const std::optional<Restart>& restart = instance.restart;
  const bool arrives = restart && restart->moves && restart->node == node &&
                       restart->state <= RestartState::kStarting;
  return arrives ? restart->id : "";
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
