// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/former_addresses.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "node/base/reference.h"
#include "node/control/differences.h"
#include "node/model/lineage.h"
#include "node/model/network_advice.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Clears the address that `error` has refused. Returns false if it is about something else.
bool GiveUpAddress(const Error& error, std::vector<InterfaceSpec>& interfaces) {
  for (std::size_t i = 0; i < interfaces.size(); ++i) {
    if (error.field == fmt::format("network[{}].address", i))
      return !std::exchange(interfaces[i].address, "").empty();
    if (error.field == fmt::format("network[{}]", i) && error.reason == Reason::kAddressInUse)
      return !std::exchange(interfaces[i].mac, "").empty();
  }
  return false;
}

// Each further attempt asks for one address less.
Result<Instance> CreateWithFreeAddresses(Context& context, Instance wanted,
                                         const Placement& placement, Warnings& warnings) {
  auto made = context.store.instances.Create(wanted, placement);
  while (!made && GiveUpAddress(made.error(), wanted.spec.interfaces)) {
    warnings.push_back(fmt::format(
        "{}, so {} gets another one, and may need new network settings; {}", made.error().message,
        wanted.spec.name, HowToRenewNetworkSettings(wanted.spec)));
    made = context.store.instances.Create(wanted, placement);
  }
  return made;
}

Result<void> ExposeAsBefore(Context& context, const Ingress& before, const InterfaceId& id,
                            Warnings& warnings) {
  store::InterfaceStore& interfaces = context.store.interfaces;
  for (const PublishedPort& port : before.published) {
    TRY(WarnIfRefused(interfaces.Publish(id, SpecOf(port), context.shares_ports),
                      fmt::format("the published port {}", ToString(port.range())), warnings));
  }
  if (before.floating.empty()) return {};
  const std::string what = "the floating address " + before.floating;
  if (!TRY(WarnIfRefused(
          interfaces.Float(id, before.open_ports, before.floating_from, before.floating), what,
          warnings)))
    return {};
  if (const std::string now = TRY(interfaces.Find(id)).floating; now != before.floating)
    warnings.push_back(fmt::format("{} is not available; the new one is {}", what, now));
  return {};
}

std::string NameOf(const Instance& instance) {
  return ReferenceTo(instance.spec.name_space.value, instance.spec.name);
}

std::string FlagFor(const Sources& from) {
  return from.is_all() ? "" : fmt::format(" --from {}", fmt::join(from.netblocks(), ","));
}

std::string CommandToPublish(const Instance& instance, const Interface& nic,
                             const PublishedPort& port) {
  return fmt::format(
      "sf instance publish {} {}{}{}{}{}{}", NameOf(instance), ToString(port.range()),
      port.to == port.port ? "" : fmt::format(":{}", port.to), SuffixOf(port.protocol),
      port.is_public ? " --public" : "",
      instance.interfaces.size() > 1 ? " --network " + nic.network.value : "", FlagFor(port.from));
}

std::string CommandToFloat(const Instance& instance, const Interface& nic,
                           const Interface& before) {
  std::string ports = ToString(before.open_ports, ",");
  if (ports.empty()) ports = "all";
  return fmt::format("sf {} --ports {}{}",
                     instance.interfaces.size() > 1 ? "interface float " + nic.uuid.value
                                                    : "instance float " + NameOf(instance),
                     ports, FlagFor(before.floating_from));
}

}  // namespace

Result<Instance> RecordWithFormerAddresses(Context& context, Instance wanted, const Instance& then,
                                           const Placement& placement, Warnings& warnings) {
  const Lineage lineage = TRY(context.store.lineages.FindEnded(then));
  wanted.snapshots = lineage.snapshots;
  Instance made = TRY(CreateWithFreeAddresses(context, wanted, placement, warnings));
  if (lineage.last_interfaces.empty()) {
    WarnOfClosedWaysIn(then, made, warnings);
    return made;
  }
  const std::vector<Interface> last = WithIngressOf(lineage.last_interfaces, then.interfaces);
  const auto former = MatchInterfaces(last, wanted.spec.interfaces);
  for (std::size_t i = 0; i < former.size(); ++i) {
    if (former[i] != nullptr)
      TRY(ExposeAsBefore(context, *former[i], made.interfaces.at(i).uuid, warnings));
  }
  return context.store.instances.Find(made.uuid);
}

void WarnOfClosedWaysIn(const Instance& then, const Instance& now, Warnings& warnings) {
  const auto former = MatchInterfaces(then.interfaces, AsRequested(now).spec.interfaces);
  for (std::size_t i = 0; i < former.size(); ++i) {
    if (former[i] == nullptr) continue;
    const Interface& nic = now.interfaces[i];
    for (const PublishedPort& port : former[i]->published) {
      if (FindOverlap(nic.published, port.range()) != nic.published.end()) continue;
      warnings.push_back(fmt::format("port {} stays closed; to publish it again: {}",
                                     ToString(port.range()), CommandToPublish(now, nic, port)));
    }
    if (former[i]->floating.empty() || !nic.floating.empty()) continue;
    warnings.push_back(fmt::format("the floating address {} is not restored; to get a new one: {}",
                                   former[i]->floating, CommandToFloat(now, nic, *former[i])));
  }
}

}  // namespace sf::control
