// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/ranking.h"

#include <map>
#include <utility>

#include "node/control/instances/scheduler.h"
#include "node/control/networks/lans.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/instances/device_claims.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Returns the instances that have devices, if `wanted` needs one. A namespace that may have no
/// devices is refused here, so that no client waits for a busy device in vain.
Result<std::vector<DeviceHolder>> HoldersBesides(Context& context, const Instance& wanted,
                                                 const Instance* leaving) {
  if (wanted.spec.devices.empty()) return std::vector<DeviceHolder>();
  const NamespaceId& owner = wanted.spec.name_space;
  TRY(store::CheckMayHaveDevices(owner, TRY(context.store.namespaces.Find(owner)).limits, 1));
  auto holders = TRY(context.store.instances.DeviceHolders());
  std::erase_if(holders, [leaving](const DeviceHolder& holder) {
    return leaving != nullptr && holder.instance == leaving->uuid;
  });
  return holders;
}

Result<Placement> RankAmong(std::vector<NodeRecord> nodes, const store::Picture& rows,
                            Context& context, const Instance& wanted, const Instance* leaving) {
  const auto cluster = context.cluster();
  for (NodeRecord& node : nodes) {
    CorrectState(node, *cluster);
    // A drained node takes no new disks, but those that it has may be used.
    if (wanted.takes_kept_disks()) node.drained = false;
    if (leaving == nullptr || leaving->node != node.name) continue;
    node.limit += RoomOf(*leaving, node.overhead_mb);
    node.released += -ReleasedBy(*leaving, node.overhead_mb);
  }
  std::vector<Neighbour> neighbours;
  if (wanted.metadata.contains("affinity")) {
    neighbours = TRY(context.store.instances.Tagged(wanted.spec.name_space));
    if (leaving != nullptr)
      std::erase_if(neighbours,
                    [leaving](const Neighbour& one) { return one.uuid == leaving->uuid; });
  }
  std::map<NodeId, std::int64_t> members;
  if (!wanted.member.group.empty()) {
    for (const auto* member : rows.List(store::InstanceFilter{.group = wanted.member.group})) {
      if (IsThere(*member)) ++members[member->node];
    }
  }
  auto holders = TRY(HoldersBesides(context, wanted, leaving));
  auto bridges = TRY(BridgesFor(context, wanted.spec));
  return Place(wanted,
               {nodes, *cluster, neighbours, members, std::move(holders), std::move(bridges)});
}

/// Cached rows may choose a node, because the database checks that choice again.
std::optional<Placement> TryToRank(const store::Picture& rows, Context& context,
                                   const Instance& wanted, const Instance* leaving) {
  auto placement = RankAmong(rows.nodes, rows, context, wanted, leaving);
  if (!placement) return std::nullopt;
  return *std::move(placement);
}

/// Nothing checks a refusal again, and a node may just have started, been undrained, or gained
/// room.
Result<Placement> RankOrRefuse(const store::FreshRows& rows, Context& context,
                               const Instance& wanted, const Instance* leaving) {
  return RankAmong(rows->nodes, *rows, context, wanted, leaving);
}

}  // namespace

Result<Placement> Rank(Context& context, const Instance& wanted, const Instance* leaving) {
  // The cache does not have the changes of an open transaction, and must not be read within one.
  if (context.store.database.is_nested()) {
    auto nodes = TRY(context.store.nodes.List());
    return RankAmong(std::move(nodes), *context.rows.Last(), context, wanted, leaving);
  }
  const auto cached = TRY(context.rows.Known(store::Heartbeats::kNeeded));
  if (auto placement = TryToRank(*cached, context, wanted, leaving)) return *std::move(placement);
  return RankOrRefuse(TRY(context.rows.Fresh(store::Heartbeats::kNeeded)), context, wanted,
                      leaving);
}

Result<Placement> RankNew(Context& context, const Instance& wanted) {
  auto placement = Rank(context, wanted);
  if (placement || !IsTemporary(placement.error().shortage)) return placement;
  const NamespaceId& owner = wanted.spec.name_space;
  Limits needs = store::NeedsOf(wanted);
  needs["devices"] = std::ssize(wanted.spec.devices);
  const std::string excess =
      store::FindExcess(TRY(context.store.namespaces.Find(owner)).limits, needs);
  if (excess.empty()) return placement;
  placement.error().shortage = Shortage::kPermanent;
  placement.error().message += fmt::format(
      "; the request also exceeds the {} quota of namespace {}", store::NounOf(excess), owner);
  return placement;
}

Result<Placement> RankWithWhatFits(Context& context, Instance& wanted,
                                   const std::optional<NodeId>& former_node, Warnings& warnings) {
  const Instance full = wanted;
  wanted.spec.devices.clear();
  if (wanted.metadata.contains("affinity")) wanted.metadata.erase("affinity");
  Placement placement = TRY(Rank(context, wanted));
  const auto require = [&](const char* what, const auto& add) -> Result<void> {
    Instance stricter = wanted;
    add(stricter);
    auto ranked = Rank(context, stricter);
    if (!TRY(WarnIfRefused(ranked, what, warnings))) return {};
    wanted = std::move(stricter);
    placement = *std::move(ranked);
    return {};
  };
  if (!full.spec.devices.empty())
    TRY(require("its use of PCI devices",
                [&](Instance& one) { one.spec.devices = full.spec.devices; }));
  if (former_node && !wanted.spec.placed_on)
    TRY(require("its binding to a node", [&](Instance& one) { one.spec.placed_on = former_node; }));
  if (wanted.spec.devices.empty()) wanted.devices = {};
  if (full.metadata.contains("affinity"))
    TRY(require("its affinity", [&](Instance& one) { one.metadata = full.metadata; }));
  return placement;
}

void WarnOfFewCpus(const Context& context, const Instance& instance, Warnings& warnings) {
  const auto rows = context.rows.Last();
  const NodeRecord* largest = nullptr;
  for (const NodeRecord& node : rows->nodes) {
    if (!instance.node.empty() && node.name != instance.node) continue;
    if (!node.hardware.HasFewerCpusThan(instance.spec.cpus)) return;
    if (largest == nullptr || node.hardware.cpus > largest->hardware.cpus) largest = &node;
  }
  if (largest == nullptr) return;
  warnings.push_back(
      fmt::format("the guest has {} CPUs, but node {} has only {}, so it may be slow: use fewer",
                  instance.spec.cpus, largest->name, largest->hardware.cpus));
}

}  // namespace sf::control
