// SPDX-License-Identifier: Apache-2.0
#include "node/control/nodes/evacuation.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>

#include "node/control/instances/instance_change.h"
#include "node/control/instances/instance_restore.h"
#include "node/control/instances/kept_disks.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/not_restored.h"
#include "node/control/instances/restart.h"
#include "node/control/nodes/nodes.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Returns an empty text if only capacity can keep it.
std::string WhyItStays(const Instance& instance) {
  if (!instance.member.group.empty()) return "its group replaces it on another node";
  if (instance.leased) return "it ends with its job";
  if (instance.state != InstanceState::kCreated)
    return instance.state == InstanceState::kError ? "it has failed" : "it is still starting";
  if (instance.awaits_restart() && instance.restart && instance.restart->moves) return "";
  if (instance.spec.placed_on) return "it is pinned to this node";
  return instance.spec.devices.empty() ? "" : "it has a PCI device";
}

Result<MoveView> RequestMove(Context& context, const Instance& instance) {
  MoveView view{instance.uuid.value, instance.spec.name, instance.spec.name_space.value};
  if (std::string why = WhyItStays(instance); !why.empty()) {
    view.reason = std::move(why);
    return view;
  }
  ChangeView change;
  std::vector<std::string> unused;
  auto requested =
      RequestRestart(context, instance, instance.spec, change, unused, Departure::kForDrain);
  // Its node writes to the row when the guest boots.
  if (!requested && requested.error().code == Code::kNotReady) {
    const Instance newer = TRY(context.store.instances.Find(instance.uuid));
    if (WhyItStays(newer).empty())
      requested = RequestRestart(context, newer, newer.spec, change, unused, Departure::kForDrain);
  }
  if (!requested && requested.error().code == Code::kUnavailable)
    return std::unexpected(requested.error());
  if (!requested) view.reason = requested.error().message;
  view.node = change.node;
  view.restarts_guest = change.restarts_guest;
  return view;
}

bool HasLostDisksWith(const Instance& instance, const NodeId& node) {
  if (instance.state != InstanceState::kError ||
      !instance.error_message.starts_with(kDisksLostWithNode))
    return false;
  return instance.node == node ||
         instance.error_message.starts_with(fmt::format("{}{}:", kDisksLostWithNode, node));
}

/// After a disaster recovery, the instances belong to the new node, and the old one is deleted.
Result<std::vector<Instance>> FindLostInstances(Context& context, const NodeId& node) {
  const auto is_stranded = [&node](const Instance& one) { return HasLostDisksWith(one, node); };
  const bool is_stranding =
      std::ranges::any_of(TRY(context.store.instances.List({.only_failed = true})), is_stranded);
  const auto record = context.store.nodes.Find(node);
  if (!record && (!is_stranding || record.error().code != Code::kNotFound))
    return std::unexpected(record.error());
  const bool answers = Answers(*context.cluster(), node);
  if (answers && !is_stranding) {
    return Fail(Code::kConflict,
                "node {0} is responding, so it has lost no instances; to empty it: sf node drain "
                "{0} --move",
                node);
  }
  if (record && !answers) {
    TRY(context.store.nodes.RecordMachineOff(node));
    WakeAll(context);
  }
  auto lost = TRY(context.store.instances.List({.only_failed = true}));
  std::erase_if(lost, [&](const Instance& one) {
    if (!one.member.group.empty() || one.leased) return true;
    return !is_stranded(one) && (answers || one.node != node);
  });
  return lost;
}

struct RecoverySource {
  std::string name;
  double at = 0;
  std::optional<KeptDisks> kept = {};  ///< unset: a named snapshot
  std::string obstacle = {};           ///< It ends when another node is back.
};

bool IsOnlyOn(const NodeId& node, const NamedSnapshot& snapshot) {
  return std::ranges::any_of(snapshot.holders, [&node](const auto& part) {
    return std::ranges::all_of(part.second, [&node](const NodeId& one) { return one == node; });
  });
}

Result<std::optional<RecoverySource>> FindNewestSource(Context& context, const Instance& instance) {
  std::optional<RecoverySource> newest;
  for (const NamedSnapshot& snapshot : TRY(context.store.named_snapshots.List(instance))) {
    if (!snapshot.IsUsable()) continue;
    const std::string obstacle = WhyNotRestorable(context, snapshot);
    if (obstacle.empty() || !IsOnlyOn(instance.node, snapshot))
      newest = RecoverySource{snapshot.name, snapshot.created_at, std::nullopt, obstacle};
  }
  for (const KeptDisks& kept : TRY(context.store.kept_disks.List(
           {.name_space = instance.spec.name_space, .lineages = {LineageOf(instance)}}))) {
    if (AreLeftByMove(kept, instance) && Answers(*context.cluster(), kept.node) &&
        (!newest || kept.kept_at > newest->at))
      newest = RecoverySource{kept.name, kept.kept_at, kept};
  }
  return newest;
}

Result<RebuiltInstance> ReplaceLost(Context& context, Instance lost,
                                    const std::optional<RecoverySource>& source,
                                    Warnings& warnings) {
  // A move may have shut it down.
  const bool was_on = lost.restart && lost.restart->has_asked && lost.restart->was_on &&
                      !lost.restart_is(RestartState::kFailed);
  const bool stopped = !lost.power_wanted && !was_on;
  // The machine is off, so no successor waits for this guest, or is bound to its node.
  lost.power_wanted = false;
  lost.power_state = lost.was_built() ? PowerState::kOff : lost.power_state;
  lost.spec.placed_on.reset();
  const Caller owner = context.rows.Last()->CallerFor(lost.spec.name_space);
  const nlohmann::json body = nlohmann::json::object();
  const Request request{owner, body, warnings};
  if (!source) return RebuildInstance(context, request, lost);
  if (!source->obstacle.empty())
    return Fail(Code::kConflict, "snapshot {}: {}", source->name, source->obstacle);
  if (source->kept) {
    KeptDisksRestore asked;
    asked.replace = true;
    asked.stopped = stopped;
    return RestoreKeptDisks(context, request, {*source->kept, lost}, asked);
  }
  InstanceRestore asked;
  asked.snapshot = source->name;
  return RestoreInstance(context, request, lost, asked, stopped);
}

/// An instance without a source can only be rebuilt.
struct Recovery {
  Instance lost;
  std::optional<RecoverySource> source;
};

RecoveryView ViewOfPlan(const Recovery& recovery) {
  const auto& [lost, source] = recovery;
  RecoveryView view{lost.uuid.value, lost.spec.name, lost.spec.name_space.value};
  if (source) {
    view.action = RecoveryAction::kRestore;
    view.snapshot = source->name;
    view.snapshot_at = source->at;
  }
  return view;
}

/// Adds the outcome to `view`.
Result<void> CarryOut(Context& context, const Recovery& recovery, RecoveryView& view,
                      Warnings& warnings) {
  const bool is_dry_run = context.store.database.rehearses();
  const auto replaced = ReplaceLost(context, recovery.lost, recovery.source, warnings);
  if (replaced) {
    view.node = replaced->successor.node.value;
    if (!is_dry_run) view.successor = replaced->successor.uuid.value;
    return {};
  }
  const Error& error = replaced.error();
  if (error.code == Code::kUnavailable) return std::unexpected(error);
  // The real request waits for the image.
  const bool awaits_image = !recovery.source && error.code == Code::kNotReady;
  if (!awaits_image || !is_dry_run) view.error = error.message;
  return {};
}

/// Returns kNotReady while an image for a rebuild is being fetched again, because only the lost
/// node had it. Nothing is replaced until then, so the repeated request still lists all instances.
Result<void> CheckImagesAreReady(Context& context, const std::vector<Recovery>& recoveries) {
  Result<void> ready;
  for (const auto& [lost, source] : recoveries) {
    if (source) continue;
    Warnings unused;
    const auto tried = Together<RebuiltInstance>(
        context, store::Finish::kRollBack,
        [&](Context& trial) { return ReplaceLost(trial, lost, std::nullopt, unused); });
    if (!tried && tried.error().code == Code::kNotReady)
      ready = Fail(Code::kNotReady, "{}: {}", lost.spec.name, tried.error().message);
  }
  return ready;
}

}  // namespace

Result<std::vector<MoveView>> EvacuateNode(Context& context, const NodeId& node) {
  if (!Answers(*context.cluster(), node)) {
    return Fail(Code::kConflict,
                "node {0} is not responding, so its disks cannot be copied; if it is gone for "
                "good: sf node recover {0}",
                node);
  }
  TRY(SetDrained(context, node, true));
  auto instances = TRY(context.store.instances.List({.node = node}));
  std::erase_if(instances, [](const Instance& one) { return IsEnding(one.state); });
  // The large ones come first, while the other nodes still have room for them.
  std::ranges::stable_sort(instances, std::greater(),
                           [](const Instance& one) { return one.spec.memory_mb; });
  std::vector<MoveView> moves;
  moves.reserve(instances.size());
  for (const Instance& instance : instances) moves.push_back(TRY(RequestMove(context, instance)));
  return moves;
}

Result<std::vector<RecoveryView>> RecoverNode(Context& context, const NodeId& node, bool rebuild,
                                              std::vector<std::string>& warnings) {
  std::vector<Recovery> recoveries;
  for (const Instance& lost : TRY(FindLostInstances(context, node))) {
    auto source = TRY(FindNewestSource(context, lost));
    recoveries.push_back({lost, std::move(source)});
  }
  if (rebuild && !context.store.database.rehearses()) TRY(CheckImagesAreReady(context, recoveries));
  auto views = recoveries | std::views::transform(ViewOfPlan) | std::ranges::to<std::vector>();
  // Instances with data get the capacity first.
  for (const auto& [recovery, view] : std::views::zip(recoveries, views)) {
    if (recovery.source) TRY(CarryOut(context, recovery, view, warnings));
  }
  for (const auto& [recovery, view] : std::views::zip(recoveries, views)) {
    if (!recovery.source && rebuild) TRY(CarryOut(context, recovery, view, warnings));
  }
  return views;
}

}  // namespace sf::control
