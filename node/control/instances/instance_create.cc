// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_create.h"

#include <algorithm>

#include "node/base/fields.h"
#include "node/base/json_text.h"
#include "node/control/images/disk_bases.h"
#include "node/control/images/image_names.h"
#include "node/control/instances/architecture_fit.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/password.h"
#include "node/control/instances/scheduled_snapshots.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/control/networks/ways_in.h"
#include "node/types/codec.h"
#include "node/types/error.h"
#include "node/types/side_channels.h"

namespace sf::control {
namespace {

Result<void> CheckImagesAreMeant(Context& context, const Caller& caller, const InstanceSpec& spec) {
  for (std::size_t i = 0; i < spec.disks.size(); ++i) {
    const auto checked = CheckImageIsMeant(context, caller, spec.name_space,
                                           spec.disks[i].base.value_or(""), spec.ImageNameOf(i));
    if (!checked) return Blame(fmt::format("disk[{}].base", i), checked.error());
  }
  return {};
}

Result<void> LookUp(Context& context, const Caller& caller, WantedInstance& wanted) {
  TRY(ResolveBases(context, caller, wanted));
  TRY(ChooseDefaults(context, wanted));
  TRY(FindNetworks(context, wanted.spec));
  return CheckMayChooseMacs(context, caller, wanted.spec);
}

Result<PlacedInstance> CreateInLongForm(Context& context, const Request& request,
                                        const Repeatable& repeatable) {
  WantedInstance parsed = TRY(ParseInstanceRequest(request.body, request.caller));
  TRY(CheckNewValues(WantedInstance(), parsed));
  TRY(TakeScheduleFrom(request.body, std::nullopt, parsed));
  // Only the original's long request may omit the ports, or repeat a name, as its clients do.
  const bool is_short = !TextAt(request.body, "image").empty();
  if (is_short) TRY(CheckNamesPorts(parsed.spec.interfaces));
  const bool needs_free_name = TRY(ReadField<bool>(request.body, "unique_name")) || is_short;
  WarnOfIgnored(context.architecture, parsed.spec, request.warnings);
  std::string password;
  if (TRY(ReadField<bool>(request.body, "password"))) password = TRY(GivePassword(parsed.spec));
  TRY(WarnOfMissingDisks(context, request, parsed.spec));
  PlacedInstance placed;
  const std::size_t earlier_warnings = request.warnings.size();
  const auto make = [&](Context& within) -> Result<void> {
    request.warnings.resize(earlier_warnings);  // A transaction may be repeated.
    WantedInstance wanted = parsed;
    TRY(LookUp(within, request.caller, wanted));
    TRY(CheckJobsNetworkIsIsolated(within, wanted.spec));
    TRY(CheckImagesAreMeant(within, request.caller, wanted.spec));
    TRY(CheckSourcesHold({}, wanted.spec.interfaces));
    WarnOfSources(within, wanted.spec.interfaces, request.warnings);
    NewInstance create{wanted, FromImages(), NewGuest()};
    create.repeatable = repeatable;
    create.needs_free_name = needs_free_name;
    placed = TRY(MakeInstance(within, create, request.warnings));
    return {};
  };
  TRY(WithDefaultNetwork(context, request.caller, parsed.spec, make));
  placed.password = std::move(password);
  return placed;
}

}  // namespace

Result<void> ChooseDefaults(const Context& context, WantedInstance& wanted) {
  TRY(FitToArchitecture(context.architecture, wanted));
  InstanceSpec& spec = wanted.spec;
  if (spec.agent == true && !context.gives_agent) {
    return InField(
        "agent", Fail(Code::kConflict, "agent is true, but the operator has disabled GUEST_AGENT"));
  }
  spec.has_agent = spec.agent.value_or(context.gives_agent && spec.has_config_drive() &&
                                       HasAgentChannel(spec.side_channels));
  spec.has_hyperv = spec.hyperv.value_or(false);
  return {};
}

Result<WantedInstance> DescribeInstance(Context& context, const nlohmann::json& body,
                                        const Caller& caller) {
  WantedInstance wanted = TRY(ParseInstanceRequest(body, caller));
  TRY(LookUp(context, caller, wanted));
  return wanted;
}

// Addresses and ports are released first, so that another interface can take them.
Result<void> Expose(Context& context, const InstanceId& id, std::vector<InterfaceSpec> wanted) {
  store::InterfaceStore& interfaces = context.store.interfaces;
  const auto present = TRY(interfaces.List({.instance = id}));
  if (present.size() != wanted.size())
    return Fail(Code::kNotReady, "instance {} was modified concurrently; try again", id);
  KeepPortSources(present, wanted);
  for (std::size_t i = 0; i < present.size(); ++i) {
    if (!wanted[i].floating) TRY(interfaces.Defloat(present[i].uuid));
    for (const PublishedPort& port : present[i].published) {
      const auto keeps_it = [&port](const PortSpec& spec) { return spec.Keeps(port); };
      if (std::ranges::none_of(wanted[i].published, keeps_it))
        TRY(interfaces.Unpublish(present[i].uuid, port.range()));
    }
  }
  for (std::size_t i = 0; i < present.size(); ++i) {
    const auto floated =
        wanted[i].floating
            ? interfaces.Float(present[i].uuid, wanted[i].open_ports, wanted[i].floating_from)
            : Result<void>();
    if (!floated)
      return InField(fmt::format("network[{}].float", i), std::unexpected(floated.error()));
    for (const PortSpec& port : wanted[i].published) {
      const auto published = interfaces.Publish(present[i].uuid, port, context.shares_ports);
      if (!published) return InField("ports", std::unexpected(published.error()));
    }
  }
  return {};
}

// The node that serves the networks must know the addresses before the guest asks for them. It also
// keeps the groups. Every node guards itself against the guests on a LAN.
void WakeFor(const Context& context, const Instance& instance) {
  context.wake(instance.node);
  if (const auto bridges = BridgesFor(context, instance.spec); bridges && !bridges->empty())
    return WakeAll(context);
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
  return std::unexpected(InTermsOf(request.body, placed.error()));
}

Result<void> DeleteInstance(Context& context, const Instance& instance, OldDisks disks) {
  TRY(context.store.instances.RequestDelete(instance.uuid, disks));
  WakeFor(context, instance);
  return {};
}

Result<void> PretendDeleted(Context& context, const Instance& instance) {
  TRY(context.store.instances.RequestDelete(instance.uuid));
  TRY(context.store.instances.Deleted(instance.uuid));
  return {};
}

}  // namespace sf::control
