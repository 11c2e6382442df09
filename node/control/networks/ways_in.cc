// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/ways_in.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "node/base/reference.h"
#include "node/control/groups/group_members.h"
#include "node/model/network.h"
#include "node/types/codec.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

using Interfaces = std::vector<InterfaceSpec>;

void WarnOnce(std::string warning, std::vector<std::string>& warnings) {
  if (!std::ranges::contains(warnings, warning)) warnings.push_back(std::move(warning));
}

/// Floating addresses pass from one tenant to another.
void WarnOfFloatingSources(const Context& context, const Sources& sources,
                           std::vector<std::string>& warnings) {
  const auto rows = context.rows.Last();
  const auto floating = rows->networks.find(kFloatingNetwork);
  if (floating == rows->networks.end()) return;
  const Netblock& pool = floating->second->netblock;
  const auto overlapping =
      std::ranges::find_if(sources.netblocks(), [&pool](const std::string& source) {
        const auto block = Netblock::Parse(source);
        return block && block->Overlaps(pool);
      });
  if (overlapping == sources.netblocks().end()) return;
  WarnOnce(fmt::format("the source {} overlaps the floating network {}, so it may admit guests of "
                       "other namespaces",
                       *overlapping, ToString(pool)),
           warnings);
}

bool AdmitsAnybody(const std::optional<Sources>& from) {
  return !from || from->is_all() || std::ranges::contains(from->netblocks(), "0.0.0.0/0");
}

AdmittedPorts OpenPortsOf(const InterfaceSpec& nic) {
  return nic.open_ports.value_or(AdmittedPorts());
}

bool HasAllPorts(const InterfaceSpec& nic) { return nic.floating && OpenPortsOf(nic).empty(); }

/// The gateway cannot tell the clients of such an address from the servers that its guest calls.
bool HasSourcesForAllPorts(const InterfaceSpec& nic) {
  return HasAllPorts(nic) && nic.floating_from && !nic.floating_from->is_all();
}

OpenPort TargetOf(const PortSpec& port) { return {port.target(), port.protocol}; }

/// Returns the ports of the guest that have a list of sources on some way in.
std::set<OpenPort> RestrictedPorts(const Interfaces& interfaces) {
  std::set<OpenPort> ports;
  for (const InterfaceSpec& nic : interfaces) {
    for (const OpenPort& port : Explicit(OpenPortsOf(nic))) {
      if (!AdmitsAnybody(nic.floating_from)) ports.insert(port);
    }
    for (const PortSpec& port : nic.published) {
      if (!AdmitsAnybody(port.from)) ports.insert(TargetOf(port));
    }
  }
  return ports;
}

/// Returns those of them that anybody reaches at a floating address.
std::set<PortRange> BypassedPorts(const Interfaces& interfaces) {
  std::set<PortRange> bypassed;
  const std::set<OpenPort> restricted = RestrictedPorts(interfaces);
  for (const InterfaceSpec& nic : interfaces) {
    if (!nic.floating || !AdmitsAnybody(nic.floating_from)) continue;
    for (const OpenPort& open : Explicit(OpenPortsOf(nic))) {
      for (const OpenPort& port : restricted) {
        if (open.Overlaps(port)) bypassed.insert(open.port.Intersection(port.port));
      }
    }
  }
  return bypassed;
}

std::string BypassInWords(PortRange port) {
  return fmt::format(
      "port {} of the guest is limited to some sources, but a floating address opens it to "
      "anybody; limit the ports or sources of that address, or release it",
      ToString(port));
}

/// No rule depends on the interface that has a published port, so those of a group get their own.
Interfaces WithPortsOf(const Group& group, Interfaces interfaces) {
  InterfaceSpec& shared = interfaces.emplace_back();
  for (const PublishedPort& port : group.published) shared.published.push_back(SpecOf(port));
  return interfaces;
}

Interfaces SpecsOf(const std::vector<Interface>& interfaces) {
  Interfaces specs;
  for (const Interface& nic : interfaces) specs.push_back(SpecOf(nic));
  return specs;
}

Interfaces RequestedBy(const Group& group) {
  if (group.uuid.empty()) return {};
  return ParseMember(group, group.wanted).value_or(WantedInstance()).spec.interfaces;
}

Result<Interfaces> StoredWaysIn(const Context& context, const InstanceId& id) {
  const Instance instance = TRY(context.store.instances.Find(id));
  Interfaces specs = SpecsOf(instance.interfaces);
  if (instance.member.group.empty()) return specs;
  return WithPortsOf(TRY(context.store.groups.Find(instance.member.group)), std::move(specs));
}

/// Two published ports that lead to the same port of the guest. The second one admits anybody.
struct Twins {
  PortSpec port;
  PortSpec open;

  bool HaveSameNumbers(const Twins& other) const {
    return port.range() == other.port.range() && open.range() == other.open.range();
  }
};

std::vector<Twins> TwinsAmong(const Interfaces& interfaces) {
  std::vector<PortSpec> ports;
  for (const InterfaceSpec& nic : interfaces)
    ports.insert(ports.end(), nic.published.begin(), nic.published.end());
  std::vector<Twins> twins;
  for (const PortSpec& port : ports) {
    for (const PortSpec& other : ports) {
      if (&other != &port && AdmitsAnybody(other.from) && TargetOf(other).Overlaps(TargetOf(port)))
        twins.push_back({port, other});
    }
  }
  return twins;
}

std::string BypassInWords(const Twins& twins) {
  return fmt::format(
      "port {} admits only some sources, but anybody can reach port {} at the published port {}; "
      "limit both, or unpublish one first",
      ToString(twins.port.range()), ToString(twins.port.target().Intersection(twins.open.target())),
      ToString(twins.open.range()));
}

std::vector<InterfaceCreate> InterfacesIn(const nlohmann::json& member) {
  return ReadAnswer<MemberCreate>(member).value_or(MemberCreate()).interfaces;
}

/// Returns the `from` that the floating address of `nic`, at `position`, takes from the `present`
/// interfaces: that of its network, or else that of its position, or else any.
nlohmann::json SourcesFor(const std::vector<InterfaceCreate>& present, const InterfaceCreate& nic,
                          std::size_t position) {
  const auto is_same = [&nic](const InterfaceCreate& one) {
    return one.floating && one.network == nic.network;
  };
  const auto is_limited = [](const InterfaceCreate& one) {
    return !AdmitsAnybody(ParseSources(one.from, "from").value_or(std::nullopt));
  };
  const InterfaceCreate before = position < present.size() ? present[position] : InterfaceCreate();
  auto found = std::ranges::find_if(present, is_same);
  if (is_same(before) || (found == present.end() && is_limited(before))) return before.from;
  if (found == present.end()) found = std::ranges::find_if(present, is_limited);
  return found == present.end() ? nlohmann::json() : found->from;
}

}  // namespace

Result<void> CheckNamesPorts(const Interfaces& wanted) {
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (wanted[i].floating && !wanted[i].open_ports)
      return PortsAreMissing(fmt::format("network[{}].open_ports", i));
  }
  return {};
}

Result<void> CheckSourcesHold(const Interfaces& before, const Interfaces& after) {
  if (std::ranges::count_if(after, HasSourcesForAllPorts) >
      std::ranges::count_if(before, HasSourcesForAllPorts)) {
    return Fail(
        Code::kInvalid,
        "a floating address with a list of sources needs its ports, like 22,443 or "
        "60000-61000, and not all: otherwise a client that you remove could stay connected");
  }
  const std::set<PortRange> known = BypassedPorts(before);
  for (const PortRange port : BypassedPorts(after)) {
    if (std::ranges::none_of(known, [port](PortRange old) { return old.Contains(port); }))
      return Fail(Code::kConflict, "after this change, {}", BypassInWords(port));
  }
  // Two open twins can only be limited one after the other, so that is allowed.
  const std::vector<Twins> old = TwinsAmong(before);
  for (const Twins& twins : TwinsAmong(after)) {
    if (!AdmitsAnybody(twins.port.from) &&
        std::ranges::none_of(old, std::bind_front(&Twins::HaveSameNumbers, twins)))
      return Fail(Code::kConflict, "after this change, {}", BypassInWords(twins));
  }
  return {};
}

Result<void> ChangeWaysIn(Context& context, const InstanceId& instance,
                          const std::function<Result<void>(Context&)>& change) {
  return Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    // Otherwise two concurrent changes could each pass, and together bypass a list.
    TRY(within.store.interfaces.LockAll(instance));
    const Interfaces before = TRY(StoredWaysIn(within, instance));
    TRY(change(within));
    return CheckSourcesHold(before, TRY(StoredWaysIn(within, instance)));
  });
}

Result<void> CheckGroupWaysIn(const Context& context, const Group& before, const Group& after) {
  const Interfaces old = RequestedBy(before);
  Interfaces wanted = RequestedBy(after);
  // A request from an earlier release names no ports, and keeps all of them.
  for (std::size_t i = 0; i < std::min(old.size(), wanted.size()); ++i) {
    if (HasAllPorts(old[i]) && !wanted[i].open_ports) wanted[i].open_ports.emplace();
  }
  if (const auto named = CheckNamesPorts(wanted); !named)
    return InField("instance." + named.error().field, std::unexpected(named.error()));
  TRY(CheckSourcesHold(WithPortsOf(before, old), WithPortsOf(after, wanted)));
  if (before.uuid.empty() || before.published == after.published) return {};
  for (const Instance& member : TRY(context.store.instances.List({.group = before.uuid}))) {
    const Interfaces own = SpecsOf(member.interfaces);
    TRY(CheckSourcesHold(WithPortsOf(before, own), WithPortsOf(after, own)));
  }
  return {};
}

void InheritIngress(const nlohmann::json& present, nlohmann::json& request, Inherit which) {
  const auto now = InterfacesIn(present);
  auto wanted = InterfacesIn(request);
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    InterfaceCreate& nic = wanted[i];
    const InterfaceCreate open = i < now.size() ? now[i] : InterfaceCreate();
    const bool is_omitted = open.floating && nic.open_ports.is_null();
    const bool is_same = open.floating && nic.open_ports == open.open_ports;
    const bool takes_ports = which == Inherit::kAll || (which == Inherit::kOmitted && is_omitted);
    if (nic.floating && takes_ports && !is_same) {
      nic.floating = open.floating;
      request["network"][i].update({{"float", open.floating}, {"open_ports", open.open_ports}});
    }
    if (which != Inherit::kAll && !nic.from.is_null()) continue;
    const auto from = nic.floating ? SourcesFor(now, nic, i) : nlohmann::json();
    if (from != nic.from) request["network"][i]["from"] = from;
  }
}

Result<void> PassWaysInToMembers(Context& context, const Group& before, const Group& after) {
  const Interfaces old = RequestedBy(before);
  const Interfaces wanted = RequestedBy(after);
  const auto has_changed = [&](std::size_t i) {
    if (i >= std::min(old.size(), wanted.size()) || !old[i].floating || !wanted[i].floating)
      return false;
    // If interfaces trade places, the settings at this position are those of another address.
    const bool has_moved =
        old[i].network_name != wanted[i].network_name &&
        std::ranges::contains(wanted, old[i].network_name, &InterfaceSpec::network_name);
    return !has_moved && (wanted[i].open_ports != old[i].open_ports ||
                          wanted[i].floating_from != old[i].floating_from);
  };
  if (std::ranges::none_of(std::views::iota(0UZ, wanted.size()), has_changed)) return {};
  for (const Instance& member : TRY(context.store.instances.List({.group = after.uuid}))) {
    if (IsEnding(member.state)) continue;
    // All addresses change in one step, because one that is still open would bypass the others.
    TRY(ChangeWaysIn(context, member.uuid, [&](Context& within) -> Result<void> {
      for (std::size_t i = 0; i < member.interfaces.size(); ++i) {
        const Interface& nic = member.interfaces[i];
        if (!has_changed(i) || nic.floating.empty()) continue;
        TRY(within.store.interfaces.Float(nic.uuid, wanted[i].open_ports, wanted[i].floating_from));
      }
      return {};
    }));
  }
  return {};
}

Result<void> FollowGroup(const Context& context, const Interface& nic,
                         std::optional<AdmittedPorts>& ports, std::optional<Sources>& from) {
  const Instance instance = TRY(context.store.instances.Find(nic.instance));
  if (instance.member.group.empty()) return {};
  const Group group = TRY(context.store.groups.Find(instance.member.group));
  const Interfaces requested = RequestedBy(group);
  const auto position = static_cast<std::size_t>(nic.order);
  if (position >= requested.size() || !requested[position].floating) return {};
  const InterfaceSpec& of_group = requested[position];
  const auto refuse = [&](const char* field, const char* what, const char* flags) {
    return InField(
        field,
        Fail(Code::kConflict,
             "instance {} gets its {} from its group; to change them: sf group set {} "
             "-f NETWORK {}",
             instance.spec.name, what, ReferenceTo(group.name_space.value, group.name), flags));
  };
  if (ports && of_group.open_ports && !std::ranges::is_permutation(*of_group.open_ports, *ports))
    return refuse("ports", "open ports", "--ports PORTS");
  if (from && from != of_group.floating_from.value_or(Sources::All()))
    return refuse("from", "sources", "--ports PORTS --from SOURCES");
  if (!nic.floating.empty()) return {};
  if (!ports) ports = of_group.open_ports;
  if (!from) from = of_group.floating_from;
  return {};
}

void WarnIfGroupFloats(const Context& context, const Interface& nic,
                       std::vector<std::string>& warnings) {
  const auto instance = context.store.instances.Find(nic.instance);
  if (!instance || instance->member.group.empty()) return;
  const auto group = context.store.groups.Find(instance->member.group);
  const Interfaces requested = group ? RequestedBy(*group) : Interfaces();
  const auto position = static_cast<std::size_t>(nic.order);
  if (position >= requested.size() || !requested[position].floating) return;
  warnings.push_back(fmt::format(
      "the replacement of {} gets a floating address again; to prevent that: sf group set {} -n "
      "NETWORK",
      instance->spec.name, ReferenceTo(group->name_space.value, group->name)));
}

void WarnOfSources(const Context& context, const Interfaces& interfaces,
                   std::vector<std::string>& warnings) {
  for (const PortRange port : BypassedPorts(interfaces)) WarnOnce(BypassInWords(port), warnings);
  for (const InterfaceSpec& nic : interfaces) {
    WarnOfFloatingSources(context, nic.floating_from.value_or(Sources::All()), warnings);
    for (const PortSpec& port : nic.published)
      WarnOfFloatingSources(context, port.from.value_or(Sources::All()), warnings);
  }
  for (const Twins& twins : TwinsAmong(interfaces)) {
    if (!AdmitsAnybody(twins.port.from)) WarnOnce(BypassInWords(twins), warnings);
  }
}

// The change may be committed, so a failed lookup must not fail the request.
void WarnOfSources(const Context& context, const InstanceId& instance,
                   std::vector<std::string>& warnings) {
  if (const auto interfaces = context.store.interfaces.List({.instance = instance}))
    WarnOfSources(context, SpecsOf(*interfaces), warnings);
}

}  // namespace sf::control
