// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/port_requests.h"

#include <algorithm>
#include <utility>

#include "node/model/network.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

void WarnOnce(std::string warning, std::vector<std::string>& warnings) {
  if (std::ranges::count(warnings, warning) == 0) warnings.push_back(std::move(warning));
}

/// Floating addresses pass from one tenant to another.
void WarnOfFloatingSources(const Context& context, const Sources& sources,
                           std::vector<std::string>& warnings) {
  const auto rows = context.rows.Last();
  const auto floating = rows->networks.find(kFloatingNetwork);
  if (floating == rows->networks.end()) return;
  const Netblock& pool = floating->second->netblock;
  const auto overlapping = std::ranges::find_if(sources, [&pool](const std::string& source) {
    const auto block = Netblock::Parse(source);
    return block && block->Overlaps(pool);
  });
  if (overlapping == sources.end()) return;
  WarnOnce(fmt::format("the source {} overlaps the floating network {}, so it may admit guests of "
                       "other namespaces",
                       *overlapping, ToString(pool)),
           warnings);
}

bool IsRestricted(const std::optional<Sources>& from) { return from && !from->empty(); }

bool HasOpenFloatingAddress(const InterfaceSpec& nic) {
  return nic.floating && !IsRestricted(nic.floating_from);
}

/// Names the way by which anybody reaches this port of the guest. It is empty if there is none.
std::string OpenWayTo(int port, const std::vector<InterfaceSpec>& interfaces) {
  for (const InterfaceSpec& nic : interfaces) {
    const auto open_ports = nic.open_ports.value_or(std::vector<int>());
    if (HasOpenFloatingAddress(nic) &&
        (open_ports.empty() || std::ranges::count(open_ports, port) > 0))
      return "the floating address";
    for (const PortSpec& other : nic.published) {
      if (other.to == port && !IsRestricted(other.from))
        return fmt::format("the published port {}", other.port);
    }
  }
  return "";
}

}  // namespace

Result<PortSpec> ToPortSpec(const PortCreate& request, const std::string& where) {
  PortSpec port{request.port, request.to.value_or(request.port), request.is_public};
  port.from = TRY(ParseSources(request.from, where.empty() ? "from" : where + ".from"));
  return port;
}

Result<void> AddPortSpec(const PortCreate& request, const std::string& where,
                         std::vector<PortSpec>& ports) {
  PortSpec port = TRY(ToPortSpec(request, where));
  // People name a port once for TCP and once for UDP.
  if (std::ranges::count(ports, port) > 0) return {};
  if (std::ranges::count(ports, port.port, &PortSpec::port) > 0)
    return WrongField(where, "repeats port {}", port.port);
  ports.push_back(std::move(port));
  return {};
}

PortSpec KeepOmitted(PortSpec port, const PortCreate& request,
                     const std::vector<PublishedPort>& present) {
  const auto old = std::ranges::find(present, port.port, &PublishedPort::port);
  if (old == present.end()) return port;
  port.to = request.to.value_or(old->to);
  port.is_public = port.is_public || old->is_public;
  return port;
}

void WarnOfSources(const Context& context, const std::vector<InterfaceSpec>& interfaces,
                   std::vector<std::string>& warnings) {
  for (const InterfaceSpec& nic : interfaces) {
    WarnOfFloatingSources(context, nic.floating_from.value_or(Sources()), warnings);
    if (IsRestricted(nic.floating_from) &&
        std::ranges::any_of(interfaces, HasOpenFloatingAddress)) {
      WarnOnce(
          "the instance has another floating address, which is open to anybody; limit it with sf "
          "interface float",
          warnings);
    }
    for (const PortSpec& port : nic.published) {
      WarnOfFloatingSources(context, port.from.value_or(Sources()), warnings);
      const std::string way = IsRestricted(port.from) ? OpenWayTo(port.to, interfaces) : "";
      if (way.empty()) continue;
      WarnOnce(fmt::format("port {} admits only some sources, but anybody can reach port {} at {}; "
                           "limit that too, or remove it",
                           port.port, port.to, way),
               warnings);
    }
  }
}

// The change may be committed, so a failed lookup must not fail the request.
void WarnOfSources(const Context& context, const InstanceId& instance,
                   std::vector<std::string>& warnings) {
  const auto interfaces = context.store.interfaces.List({.instance = instance});
  if (!interfaces) return;
  std::vector<InterfaceSpec> specs;
  for (const Interface& nic : *interfaces) specs.push_back(SpecOf(nic));
  WarnOfSources(context, specs, warnings);
}

}  // namespace sf::control
