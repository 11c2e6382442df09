// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/interfaces.h"

#include <algorithm>

#include "node/control/instances/instance_request.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/control/networks/port_requests.h"
#include "node/control/networks/ways_in.h"
#include "node/model/network_advice.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

bool IsCalled(const Network& network, const std::string& ref) {
  return ref == network.name || ref == network.uuid.value;
}

Result<Interface> InterfaceForPort(const Context& context, const Instance& instance,
                                   const std::optional<std::string>& wanted) {
  for (const Interface& interface : instance.interfaces) {
    const Network network = TRY(context.store.networks.Find(interface.network));
    if (wanted ? IsCalled(network, *wanted) : network.provide_nat && !interface.ipv4.empty())
      return interface;
  }
  if (wanted)
    return Fail(Code::kNotFound, "network {:.63} not found on instance {}", *wanted, instance.uuid);
  return Fail(Code::kInvalid, "instance {} has no address in a network with NAT (provide_nat)",
              instance.uuid);
}

}  // namespace

Result<Interface> AddInterface(Context& context, const Caller& caller, const Instance& instance,
                               const InterfaceCreate& wanted, bool names_model) {
  InterfaceSpec spec = TRY(ToInterfaceSpec(wanted, "network"));
  if (instance.spec.windows && !names_model) spec.model = kWindowsNic;
  const Network network = TRY(FindNetwork(context, instance.spec.name_space, spec.network_name));
  spec.network = network.uuid;
  TRY(CheckMayChooseMac(caller, network, spec));
  if (network.lan) {
    const NodeRecord node = TRY(context.store.nodes.Find(instance.node));
    if (const std::string lack = node.hardware.LacksBridge(network.lan->bridge); !lack.empty())
      return InField("network", Fail(Code::kConflict, "instance {} is on node {}, which {}",
                                     instance.spec.name, node.name, lack));
  }
  Interface made;
  TRY(ChangeWaysIn(context, instance.uuid, [&](Context& within) -> Result<void> {
    auto added = within.store.interfaces.Add(instance.uuid, spec);
    if (!added && !added.error().field.empty())
      return InField("network", std::unexpected(added.error()));
    made = TRY(std::move(added));
    if (!spec.floating) return {};
    TRY(within.store.interfaces.Float(made.uuid, spec.open_ports, spec.floating_from));
    made = TRY(within.store.interfaces.Find(made.uuid));
    return {};
  }));
  context.wake(instance.node);
  if (network.lan) {
    WakeAll(context);  // Every node guards itself against the guest.
  } else {
    WakeHolder(context);
  }
  return made;
}

void WarnOfNewInterface(const Context& context, const Instance& instance, const Interface& added,
                        std::vector<std::string>& warnings) {
  WarnOfLanDhcp(context, instance, added, warnings);
  if (!added.floating.empty()) WarnOfSources(context, instance.uuid, warnings);
  if (added.ipv4.empty() || !instance.spec.has_config_drive()) return;
  warnings.push_back(fmt::format("{} might not configure the new interface automatically; {}",
                                 instance.spec.name, HowToRenewNetworkSettings(instance.spec)));
}

Result<Interface> FloatInterface(Context& context, const Interface& interface,
                                 std::optional<AdmittedPorts> open_ports,
                                 std::optional<Sources> from) {
  TRY(FollowGroup(context, interface, open_ports, from));
  // The original's request has no body, so one with sources is from a client that can name ports.
  if (interface.floating.empty() && from && !open_ports) return PortsAreMissing("ports");
  TRY(ChangeWaysIn(context, interface.instance, [&](Context& within) {
    return within.store.interfaces.Float(interface.uuid, open_ports, from);
  }));
  WakeHolder(context);
  return context.store.interfaces.Find(interface.uuid);
}

Result<void> DefloatInterface(Context& context, const InterfaceId& id) {
  TRY(context.store.interfaces.Defloat(id));
  WakeHolder(context);
  return {};
}

Result<std::vector<Interface>> InterfacesOn(const store::Store& store, const InstanceId& instance,
                                            const std::optional<std::string>& network) {
  std::vector<Interface> found;
  for (Interface& interface : TRY(store.interfaces.List({.instance = instance}))) {
    if (!network || IsCalled(TRY(store.networks.Find(interface.network)), *network))
      found.push_back(std::move(interface));
  }
  return found;
}

Result<Interface> PublishInstancePort(Context& context, const Instance& instance,
                                      const InstancePortCreate& request) {
  const auto has_port = [&request](const Interface& interface) {
    return std::ranges::contains(interface.published, request.range(), &PublishedPort::range);
  };
  const auto present = std::ranges::find_if(instance.interfaces, has_port);
  const bool changes_sources = !request.from.is_null() && present != instance.interfaces.end();
  const Interface interface = changes_sources && !request.network
                                  ? *present
                                  : TRY(InterfaceForPort(context, instance, request.network));
  const PortSpec port = TRY(ReadPortChange(request, interface.published));
  TRY(ChangeWaysIn(context, instance.uuid, [&](Context& within) {
    return within.store.interfaces.Publish(interface.uuid, port, context.shares_ports);
  }));
  WakeHolder(context);
  return context.store.interfaces.Find(interface.uuid);
}

Result<void> UnpublishInstancePort(Context& context, const Instance& instance,
                                   const std::string& text,
                                   const InstanceUnpublishRequest& request) {
  const PortRange port = PortRange::Parse(text).value_or(PortRange());
  auto interfaces = TRY(InterfacesOn(context.store, instance.uuid, request.network));
  std::erase_if(interfaces, [&](const Interface& one) {
    const auto open = FindOverlap(one.published, port);
    return open == one.published.end() || !Overlap(open->protocol, request.protocol);
  });
  if (interfaces.empty()) {
    return Fail(Code::kNotFound, "published port {:.20} of instance {} not found", text,
                instance.uuid);
  }
  // An entry that only overlaps is kept if there is no exact one, because it explains the refusal.
  const auto lacks_entry = [port](const Interface& one) {
    return !std::ranges::contains(one.published, port, &PublishedPort::range);
  };
  if (!std::ranges::all_of(interfaces, lacks_entry)) std::erase_if(interfaces, lacks_entry);
  TRY(Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    for (const Interface& interface : interfaces)
      TRY(within.store.interfaces.Unpublish(interface.uuid, port, request.protocol));
    return {};
  }));
  WakeHolder(context);
  return {};
}

}  // namespace sf::control
