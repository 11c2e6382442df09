// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_create.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "node/base/fields.h"
#include "node/base/uuid.h"
#include "node/control/images/disk_bases.h"
#include "node/control/instances/architecture_fit.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/password.h"
#include "node/control/instances/scheduler.h"
#include "node/control/instances/upgrade_check.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/instances/device_claims.h"
#include "node/types/codec.h"
#include "node/types/error.h"
#include "node/types/side_channels.h"

namespace sf::control {
namespace {

Result<void> LookUp(Context& context, const Caller& caller, Instance& wanted) {
  TRY(ResolveBases(context, caller, wanted));
  TRY(ChooseDefaults(context, wanted));
  wanted.uuid = InstanceId(MakeUuid());
  TRY(FindNetworks(context, wanted.spec));
  return CheckMayChooseMacs(context, caller, wanted.spec);
}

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

/// Most instances need only the transaction of InstanceStore::Create().
Result<Instance> Record(Context& context, const Instance& wanted, const Placement& placement,
                        const Repeatable& repeatable) {
  if (std::ranges::none_of(wanted.spec.interfaces, HasPorts))
    return context.store.instances.Create(wanted, placement, {}, repeatable);
  return Together<Instance>(context, store::Finish::kCommit,
                            [&](Context& within) -> Result<Instance> {
                              TRY(within.store.instances.Create(wanted, placement, {}, repeatable));
                              TRY(Expose(within, wanted.uuid, wanted.spec.interfaces));
                              return within.store.instances.Find(wanted.uuid);
                            });
}

Result<Placement> RankAmong(std::vector<NodeRecord> nodes, const store::Picture& rows,
                            Context& context, const Instance& wanted, const Instance* leaving) {
  const auto cluster = context.cluster();
  for (NodeRecord& node : nodes) {
    CorrectState(node, *cluster);
    if (leaving != nullptr && leaving->node == node.name)
      node.limit += RoomOf(*leaving, node.overhead_mb);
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

/// No client may wait for a node with a request that its quota would then refuse.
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
  placement.error().message +=
      fmt::format("; the request also exceeds the limit of namespace {} for {}", owner, excess);
  return placement;
}

Result<PlacedInstance> CreateInLongForm(Context& context, const Request& request,
                                        const Repeatable& repeatable) {
  Instance parsed = TRY(ParseInstanceRequest(request.body, request.caller));
  WarnOfIgnored(context.architecture, parsed.spec, request.warnings);
  PlacedInstance placed;
  if (TRY(ReadField<bool>(request.body, "password")))
    placed.password = TRY(GivePassword(parsed.spec));
  TRY(WarnOfMissingDisks(context, request, parsed.spec));
  TRY(WithDefaultNetwork(
      context, request.caller, parsed.spec, [&](Context& within) -> Result<void> {
        Instance wanted = parsed;
        TRY(LookUp(within, request.caller, wanted));
        TRY(CheckNodesUnderstand(within.store.nodes, wanted));
        placed.placement = TRY(RankNew(within, wanted));
        placed.instance = TRY(Record(within, wanted, placed.placement, repeatable));
        WakeFor(within, placed.instance);
        return {};
      }));
  WarnOfFewCpus(context, request, placed.instance);
  return placed;
}

}  // namespace

Result<void> ChooseDefaults(const Context& context, Instance& wanted) {
  TRY(FitToArchitecture(context.architecture, wanted));
  InstanceSpec& spec = wanted.spec;
  if (spec.agent == true && !context.gives_agent) {
    return InField("agent", Fail(Code::kConflict,
                                 "agent is true, but the operator has switched GUEST_AGENT off"));
  }
  spec.has_agent = spec.agent.value_or(context.gives_agent && spec.has_config_drive() &&
                                       HasAgentChannel(spec.side_channels));
  spec.has_hyperv = spec.hyperv.value_or(false);
  return {};
}

Result<Instance> DescribeInstance(Context& context, const nlohmann::json& body,
                                  const Caller& caller) {
  Instance wanted = TRY(ParseInstanceRequest(body, caller));
  TRY(LookUp(context, caller, wanted));
  return wanted;
}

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

void WarnOfFewCpus(const Context& context, const Request& request, const Instance& instance) {
  const auto rows = context.rows.Last();
  const NodeRecord* largest = nullptr;
  for (const NodeRecord& node : rows->nodes) {
    if (!instance.node.empty() && node.name != instance.node) continue;
    if (!node.hardware.HasFewerCpusThan(instance.spec.cpus)) return;
    if (largest == nullptr || node.hardware.cpus > largest->hardware.cpus) largest = &node;
  }
  if (largest == nullptr) return;
  request.warnings.push_back(
      fmt::format("the guest has {} CPUs, but node {} has only {}, so it may be slow: use fewer",
                  instance.spec.cpus, largest->name, largest->hardware.cpus));
}

// Addresses and ports are released first, so that another interface can take them.
Result<void> Expose(Context& context, const InstanceId& id,
                    const std::vector<InterfaceSpec>& wanted) {
  store::InterfaceStore& interfaces = context.store.interfaces;
  const auto present = TRY(interfaces.List({.instance = id}));
  if (present.size() != wanted.size())
    return Fail(Code::kNotReady, "instance {} has just changed; try again", id);
  for (std::size_t i = 0; i < present.size(); ++i) {
    if (!wanted[i].floating) TRY(interfaces.Defloat(present[i].uuid));
    for (const PublishedPort& port : present[i].published) {
      if (std::ranges::count(wanted[i].published, port) == 0)
        TRY(interfaces.Unpublish(present[i].uuid, port.port));
    }
  }
  for (std::size_t i = 0; i < present.size(); ++i) {
    const auto floated = wanted[i].floating
                             ? interfaces.Float(present[i].uuid, wanted[i].open_ports)
                             : Result<void>();
    if (!floated)
      return InField(fmt::format("network[{}].float", i), tl::unexpected(floated.error()));
    for (const PublishedPort& port : wanted[i].published) {
      const auto published = interfaces.Publish(present[i].uuid, port, context.shares_ports);
      if (!published) return InField("ports", tl::unexpected(published.error()));
    }
  }
  return {};
}

// The node that serves the networks must know the addresses before the guest asks for them. It also
// keeps the groups.
void WakeFor(const Context& context, const Instance& instance) {
  context.wake(instance.node);
  if (!instance.undo.node.empty()) context.wake(instance.undo.node);
  if (!instance.interfaces.empty() || !instance.member.group.empty()) WakeHolder(context);
}

Result<void> CheckIsCreated(const Instance& instance) {
  if (instance.state == InstanceState::kCreated) return {};
  return Because(
      instance.state == InstanceState::kError ? Reason::kInError : Reason::kNotReady,
      Fail(Code::kNotReady, "instance {} is {}{}{}", instance.uuid, ToString(instance.state),
           instance.error_message.empty() ? "" : ": ", instance.error_message));
}

Result<PlacedInstance> CreateInstance(Context& context, const Request& request,
                                      const Repeatable& repeatable) {
  auto placed = CreateInLongForm(context, request, repeatable);
  if (placed) return placed;
  return tl::unexpected(InTermsOf(request.body, placed.error()));
}

Result<void> DeleteInstance(Context& context, const Instance& instance) {
  TRY(context.store.instances.RequestDelete(instance.uuid));
  WakeFor(context, instance);
  return {};
}

Result<void> PretendDeleted(Context& context, const Instance& instance) {
  TRY(context.store.instances.RequestDelete(instance.uuid));
  TRY(context.store.instances.Deleted(instance.uuid));
  return {};
}

}  // namespace sf::control
