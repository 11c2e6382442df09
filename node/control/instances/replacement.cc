// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/replacement.h"

#include <algorithm>
#include <functional>

#include "node/base/test_point.h"
#include "node/control/differences.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/ranking.h"
#include "node/store/access/leftovers.h"
#include "node/store/tombstones.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Whether the disks of `old` become the undo of its successor. Otherwise, `old` passes its own
/// undo on: an unused copy of a snapshot must not displace the last disks that a guest has written
/// to.
Result<bool> BecomesUndo(Context& context, const Instance& old, bool is_undo) {
  if (!old.was_built()) return false;
  if (!old.has_never_run() || old.undo.instance.empty() || is_undo) return true;
  // A row from a backup does not know of a later start.
  return store::MayLackChanges(context.store.database, old.uuid.value);
}

}  // namespace

Result<Replacement> Replacement::Plan(Context& context, const NewInstance& request,
                                      const Predecessor& predecessor, const Successor& successor) {
  const Instance& old = predecessor.instance;
  if (!old.waits_for_node.empty()) {
    return Fail(Code::kNotReady,
                "instance {} is still waiting for node {} to stop the instance that it replaces",
                old.spec.name, old.waits_for_node);
  }
  Replacement plan(predecessor, successor);
  plan.is_undo_ = std::holds_alternative<FromEarlierDisks>(request.origin);
  plan.old_becomes_undo_ = TRY(BecomesUndo(context, old, plan.is_undo_));
  // A restore and an undo get the data of a lost node running again, so they do not wait for it.
  plan.leaves_guest_behind_ = std::holds_alternative<SameGuest>(request.identity) &&
                              old.lost_from && MayRun(old) &&
                              !Answers(*context.cluster(), old.node);

  Instance& row = plan.row_;
  row.spec.keeps_old_disks = plan.old_becomes_undo_;
  if (!plan.is_undo_ && !plan.old_becomes_undo_) row.undo = old.undo;
  if (plan.is_undo_ && old.is_unfinished_undo())
    row.undo = {.instance = old.disks_from, .node = old.node, .until = old.undo.until};
  KeepRestrictions(old.interfaces, row.spec.interfaces);
  return plan;
}

Result<Placement> Replacement::RankNodes(Context& context) const {
  Instance wanted = row_;
  if (is_undo_) wanted.spec.placed_on = old_.undo.node;
  const bool may_leave = !MayRun(old_) || leaves_guest_behind_ ||
                         (!old_.lost_from && Answers(*context.cluster(), old_.node));
  const std::string remedy =
      old_.lost_from ? "" : "; power off the instance to rebuild it on another node";
  const bool is_bound = wanted.spec.placed_on.has_value();
  if (!may_leave && wanted.spec.placed_on.value_or(old_.node) != old_.node) {
    return InField("placed_on",
                   Fail(Code::kConflict, "node {} cannot confirm that the old guest has stopped{}",
                        old_.node, remedy));
  }
  if (!may_leave) wanted.spec.placed_on = old_.node;

  auto placement = Rank(context, wanted, &old_);
  if (!placement) {
    Error& error = placement.error();
    if (error.code == Code::kNotFound) error.code = Code::kConflict;
    if (!may_leave && !is_bound) error.message += remedy;
    return placement;
  }
  auto& ranked = placement->ranked;
  const auto is_elsewhere = [this](const Placement::Choice& choice) {
    return choice.node != old_.node;
  };
  // On another node, it would get another device.
  const bool keeps_devices = !old_.devices.list.empty() && !wanted.spec.devices.empty();
  if (keeps_devices && !std::ranges::all_of(ranked, is_elsewhere))
    std::erase_if(ranked, is_elsewhere);
  if (MayRun(old_) || old_.state != InstanceState::kError) {
    std::stable_partition(ranked.begin(), ranked.end(), std::not_fn(is_elsewhere));
  }
  return placement;
}

Result<Instance> Replacement::Record(Context& context, const Placement& placement) {
  const store::Handover handover{.waits = MayRun(old_) && !leaves_guest_behind_,
                                 .keeps_deadline = !HasNewLifetime(change_.differences)};
  const auto record = [&](Context& within) -> Result<Instance> {
    TRY(within.store.instances.Lock(old_));
    // It may have failed so quickly that its owner still relies on it.
    const auto snapshots = TRY(within.store.snapshots.List(old_, /*with_named=*/true));
    if (!snapshots.empty())
      last_snapshot_failed_ =
          TRY(store::KeepDisksFor(within.store.database, snapshots.back().blob));
    TRY(within.store.instances.Replace(old_, row_, placement, handover));
    change_.undo_s = row_.spec.keeps_old_disks ? TRY(within.store.undos.Offer(old_, row_.uuid)) : 0;
    TRY(Expose(within, row_.uuid, row_.spec.interfaces));
    return within.store.instances.Find(row_.uuid);
  };
  auto made = Together<Instance>(context, store::Finish::kCommit, record);
  if (!made && row_.spec.keeps_old_disks && made.error().code == Code::kNoCapacity &&
      made.error().reason != Reason::kQuotaExceeded) {
    row_.spec.keeps_old_disks = false;
    made = Together<Instance>(context, store::Finish::kCommit, record);
  }
  if (!made) return made;
  TestPoint("replace", "record");

  if (old_becomes_undo_) change_.keeps_old_disks = row_.spec.keeps_old_disks;
  if (!context.store.database.rehearses()) change_.uuid = made->uuid.value;
  WakeFor(context, old_);
  context.wake(made->node);
  WakeHolder(context);
  return made;
}

void Replacement::WarnOfOldInstance(std::vector<std::string>& warnings) const {
  const std::string& name = old_.spec.name;
  if (last_snapshot_failed_) {
    warnings.push_back(fmt::format("the last snapshot of {} has failed; the old disks {}", name,
                                   store::kGoToLostFound));
  } else if (change_.keeps_old_disks == false) {
    warnings.push_back(fmt::format(
        "the old disks of {} are deleted before the new instance starts, because there is not "
        "enough capacity for both",
        name));
  }
  if (old_.is_unfinished_undo()) {
    warnings.push_back(
        fmt::format("the last undo of {} did not finish; the disks that it was restoring {}", name,
                    is_undo_ ? "are kept for another undo" : store::kGoToLostFound));
  }
  if (leaves_guest_behind_) {
    warnings.push_back(
        fmt::format("node {} is lost, and cannot stop the old guest until it is back; if that "
                    "guest is still running, both have the same addresses",
                    old_.node));
  }
}

}  // namespace sf::control
