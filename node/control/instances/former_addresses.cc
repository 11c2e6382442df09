// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/former_addresses.h"

#include <utility>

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

Result<void> ExposeAsBefore(Context& context, const Interface& before, const InterfaceId& id,
                            Warnings& warnings) {
  store::InterfaceStore& interfaces = context.store.interfaces;
  for (const PublishedPort& port : before.published) {
    TRY(WarnIfRefused(interfaces.Publish(id, SpecOf(port), context.shares_ports),
                      fmt::format("the published port {}", port.port), warnings));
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

}  // namespace

Result<Instance> RecordWithFormerAddresses(Context& context, const Instance& wanted,
                                           const Instance& then, const Placement& placement,
                                           Warnings& warnings) {
  const Instance made = TRY(CreateWithFreeAddresses(context, wanted, placement, warnings));
  const auto former = MatchInterfaces(then.interfaces, wanted.spec.interfaces);
  for (std::size_t i = 0; i < former.size(); ++i) {
    if (former[i] != nullptr)
      TRY(ExposeAsBefore(context, *former[i], made.interfaces.at(i).uuid, warnings));
  }
  return context.store.instances.Find(made.uuid);
}

}  // namespace sf::control
