// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/replacement.h"

#include <algorithm>
#include <functional>

#include "node/base/test_point.h"
#include "node/control/differences.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/kept_disks.h"
#include "node/control/instances/ranking.h"
#include "node/store/access/leftovers.h"
#include "node/store/tombstones.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Whether the disks of `old` are worth keeping. An unused copy of a snapshot is not, because an
/// undo would then bring it back instead of the last disks that a guest has written to.
Result<bool> HasUsedDisks(Context& context, const Instance& old, bool is_undo) {
  const bool has_earlier_disks =
      old.undo_until > 0 && !TRY(context.store.kept_disks.List({.name_space = old.spec.name_space,
                                                                .lineages = {LineageOf(old)}}))
                                 .empty();
  if (!old.was_built()) return false;
  if (!old.has_never_run() || !has_earlier_disks || is_undo) return true;
  // A row from a backup does not know of a later start.
  return store::MayLackChanges(context.store.database, old.uuid.value);
}

bool LacksSpace(const Result<Instance>& made) {
  return !made && made.error().code == Code::kNoCapacity &&
         made.error().reason != Reason::kQuotaExceeded;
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
  if (std::holds_alternative<FromPredecessor>(request.origin)) {
    plan.takes_over_ = true;
    plan.row_.spec.keeps_old_disks = plan.row_.disks_from.empty();
    plan.seconds_to_keep_ = TRY(context.store.kept_disks.SecondsFor(old));
    KeepRestrictions(old.interfaces, plan.row_.spec.interfaces);
    return plan;
  }
  const auto* const undo = std::get_if<FromEarlierDisks>(&request.origin);
  if (undo != nullptr) plan.node_of_kept_disks_ = undo->owner.node;
  plan.has_used_disks_ = TRY(HasUsedDisks(context, old, undo != nullptr));
  // A restore and an undo get the data of a lost node running again, so they do not wait for it.
  plan.leaves_guest_behind_ = std::holds_alternative<SameGuest>(request.identity) &&
                              old.lost_from && MayRun(old) &&
                              !Answers(*context.cluster(), old.node);

  Instance& row = plan.row_;
  row.spec.keeps_old_disks = plan.has_used_disks_ && predecessor.disks == OldDisks::kKeep;
  if (row.spec.keeps_old_disks)
    plan.seconds_to_keep_ = TRY(context.store.kept_disks.SecondsFor(old));
  KeepRestrictions(old.interfaces, row.spec.interfaces);
  return plan;
}

Result<Placement> Replacement::RankNodes(Context& context) const {
  Instance wanted = row_;
  if (node_of_kept_disks_) wanted.spec.placed_on = node_of_kept_disks_;
  if (row_.restart) {
    // The request has chosen the node, and affinity counts only for that choice.
    wanted.spec.placed_on = row_.restart->node;
    wanted.metadata = nlohmann::json::object();
  }
  const bool may_leave = takes_over_ || !MayRun(old_) || leaves_guest_behind_ ||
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

Result<void> Replacement::KeepOldDisks(store::Store& store) {
  if (row_.disks_from == old_.uuid)
    return store.kept_disks.KeepForSuccessor(old_, seconds_to_keep_);
  const bool is_kept =
      row_.spec.keeps_old_disks && TRY(store.kept_disks.KeepReplaced(old_, seconds_to_keep_));
  change_.undo_s = is_kept ? seconds_to_keep_ : 0;
  return {};
}

Result<Instance> Replacement::RecordWithin(Context& context, const Placement& placement) {
  store::Store& store = context.store;
  TRY(store.instances.Lock(old_));
  if (node_of_kept_disks_) TRY(store.kept_disks.Lock(row_));
  // It may have failed so quickly that its owner still relies on it.
  const auto snapshots = TRY(store.snapshots.List(old_, /*with_named=*/true));
  if (!snapshots.empty() && !takes_over_)
    last_snapshot_failed_ = TRY(store::KeepDisksFor(store.database, snapshots.back().blob));
  TRY(store.instances.Replace(old_, row_, placement,
                              {.waits = MayRun(old_) && !leaves_guest_behind_ && !takes_over_,
                               .keeps_deadline = !HasNewLifetime(change_.differences),
                               .needs_free_name = row_.restart_is(RestartState::kStarting) &&
                                                  row_.spec.name != old_.spec.name}));
  TRY(KeepOldDisks(store));
  TRY(store.kept_disks.PassOn(row_));
  TRY(Expose(context, row_.uuid, row_.spec.interfaces));
  return store.instances.Find(row_.uuid);
}

Result<Instance> Replacement::Record(Context& context, const Placement& placement) {
  const auto record = [&](Context& within) { return RecordWithin(within, placement); };
  auto made = Together<Instance>(context, store::Finish::kCommit, record);
  if (row_.spec.keeps_old_disks && !takes_over_ && LacksSpace(made)) {
    row_.spec.keeps_old_disks = false;
    // If the disks are promised to their owner, this only finds out whether they are in the way.
    const bool is_promised = seconds_to_keep_ > 0;
    made = Together<Instance>(
        context, is_promised ? store::Finish::kRollBack : store::Finish::kCommit, record);
    if (made && is_promised) {
      return Because(Reason::kMustPurge,
                     Fail(Code::kConflict,
                          "node {} has no space for both the old and the new disks of {}; to erase "
                          "the old ones for good, set purge (sf: --purge)",
                          old_.node, old_.spec.name));
    }
  }
  if (!made) return made;
  TestPoint("replace", "record");

  if (has_used_disks_) change_.keeps_old_disks = row_.spec.keeps_old_disks;
  if (!context.store.database.rehearses()) change_.uuid = made->uuid.value;
  WakeFor(context, old_);
  context.wake(made->node);
  WakeHolder(context);
  return made;
}

void Replacement::WarnOfOldInstance(std::vector<std::string>& warnings) const {
  if (takes_over_) return;
  const std::string& name = old_.spec.name;
  if (last_snapshot_failed_) {
    warnings.push_back(fmt::format("the last snapshot of {} has failed; the old disks {}", name,
                                   store::kGoToLostFound));
  } else if (seconds_to_keep_ > 0 && change_.undo_s == 0) {
    warnings.push_back(OverLimitWarning(old_));
  } else if (change_.keeps_old_disks == false && disks_ == OldDisks::kKeep) {
    warnings.push_back(fmt::format(
        "the old disks of {} are deleted before the new instance starts, because there is not "
        "enough capacity for both",
        name));
  }
  if (old_.is_unfinished_undo()) {
    warnings.push_back(fmt::format(
        "the last undo of {} did not finish; the disks that it was restoring are still kept",
        name));
  }
  if (leaves_guest_behind_) {
    warnings.push_back(
        fmt::format("node {} is lost, and cannot stop the old guest until it is back; if that "
                    "guest is still running, both have the same addresses",
                    old_.node));
  }
}

}  // namespace sf::control
