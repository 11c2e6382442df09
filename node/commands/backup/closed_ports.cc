// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/closed_ports.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/text.h"
#include "node/types/open_ports.h"

namespace sf {
namespace {

using nlohmann::json;

constexpr int kFirstSchemaWithProtocols = 57;

std::string WithSpaces(const std::vector<std::string>& words) {
  return fmt::to_string(fmt::join(words, " "));
}

// Each Intersection() returns nothing if no traffic passes both arguments.

std::optional<Sources> Intersection(const Sources& one, const Sources& other) {
  if (one == other) return one;
  Reach both = Narrowed(one.netblocks(), other.netblocks());
  if (both == Reach{kNoReach}) return std::nullopt;
  return Sources::Only(std::move(both));
}

std::optional<Protocol> Intersection(Protocol one, Protocol other) {
  if (!Overlap(one, other)) return std::nullopt;
  return one == Protocol::kBoth ? other : one;
}

std::optional<AdmittedPorts> Intersection(const AdmittedPorts& one, const AdmittedPorts& other) {
  if (one.empty() || other.empty()) return one.empty() ? other : one;
  if (one == other) return one;
  AdmittedPorts both;
  for (const OpenPort& a : one) {
    for (const OpenPort& b : other) {
      const auto protocol = Intersection(a.protocol, b.protocol);
      if (protocol && a.port.Overlaps(b.port) && both.size() < kMaxPorts)
        both.push_back({a.port.Intersection(b.port), *protocol});
    }
  }
  return both.empty() ? std::nullopt : std::optional(both);
}

std::optional<PublishedPort> Intersection(PublishedPort one, const PublishedPort& other) {
  const auto from = Intersection(one.from, other.from);
  const auto protocol = Intersection(one.protocol, other.protocol);
  const bool leads_alike = one.to - one.port == other.to - other.port;
  if (!one.range().Overlaps(other.range()) || !leads_alike || !from || !protocol)
    return std::nullopt;
  const PortRange range = one.range().Intersection(other.range());
  one.to += range.first - one.port;
  one.port = range.first;
  one.last_port = range.is_single() ? 0 : range.last;
  one.is_public = one.is_public && other.is_public;
  one.from = *from;
  one.protocol = *protocol;
  return one;
}

/// The ports and sources that a floating address admits.
struct FloatingRule {
  AdmittedPorts ports;
  Sources from;
  bool operator==(const FloatingRule&) const = default;
};

std::optional<FloatingRule> Intersection(const FloatingRule& one,
                                         const std::optional<FloatingRule>& other) {
  if (!other) return std::nullopt;
  auto ports = Intersection(one.ports, other->ports);
  auto from = Intersection(one.from, other->from);
  if (!ports || !from) return std::nullopt;
  return FloatingRule{*std::move(ports), *std::move(from)};
}

/// An empty text or null means all.
FloatingRule ReadFloatingRule(const json& ports, const json& from) {
  return {ParseOpenPorts(ports, "").value_or(std::nullopt).value_or(AdmittedPorts()),
          ParseSources(from, "").value_or(std::nullopt).value_or(Sources::All())};
}

/// Returns nothing unless the interface at `position` in the request of a group floats.
std::optional<FloatingRule> RuleInRequest(const json& request, std::size_t position) {
  const json nics = request.value("network", json::array());
  if (position >= nics.size() || nics[position].value("float", json()) != true) return std::nullopt;
  const json& nic = nics[position];
  return ReadFloatingRule(nic.value("open_ports", json()), nic.value("from", json()));
}

bool NarrowReach(BackupRow row, const Reach& now) {
  const Reach then = SplitWords(row.Get("reach"));
  const Reach both = then == now ? then : Narrowed(then, now);
  if (both == then) return false;
  row.Set("reach", WithSpaces(both));
  return true;
}

}  // namespace

ClosedPorts::ClosedPorts(const store::Picture& cache) : cache_(cache) {
  for (const auto& [id, instance] : cache.instances) {
    for (const Interface& nic : instance->interfaces) interfaces_[nic.uuid] = &nic;
  }
  for (const auto& [id, network] : cache.networks)
    reaches_[network->name_space] = network->namespace_reach;
}

void ClosedPorts::Narrow(BackupRow row, int schema) {
  holds_all_rules_ = schema >= kFirstSchemaWithProtocols;
  if (row.IsOf("interfaces")) NarrowInterface(row);
  if (row.IsOf("instance_groups")) NarrowGroup(row);
  if (row.IsOf("networks")) NarrowNetwork(row);
  if (row.IsOf("instances")) {
    // A group would replace the members that are not made from its request.
    const auto mark = new_marks_.find(row.Get("group_uuid") + row.Get("made_from"));
    if (mark != new_marks_.end()) row.Set("made_from", mark->second);
  }
  if (row.IsOf("namespaces") && row.Get("state") == "created") {
    const auto now = reaches_.find(NamespaceId(row.Get("name")));
    if (now != reaches_.end() && NarrowReach(row, now->second))
      narrowed_.push_back(fmt::format("reach of namespace {}", now->first));
  }
}

Result<void> ClosedPorts::FreeAddresses(store::Database& database) const {
  for (const std::string& address : freed_) {
    TRY(database.Execute("DELETE FROM addresses WHERE network_uuid = ? AND address = INET_ATON(?)",
                         kFloatingNetwork, address));
  }
  return {};
}

void ClosedPorts::NarrowInterface(BackupRow row) {
  const auto found = interfaces_.find(InterfaceId(row.Get("uuid")));
  if (found == interfaces_.end()) return;
  const Interface& now = *found->second;
  const bool has_narrowed_floating = NarrowFloating(row, now);
  if (!NarrowPublished(row, now.published) && !has_narrowed_floating) return;
  const InstanceSpec& spec = cache_.instances.at(now.instance)->spec;
  narrowed_.push_back(fmt::format("ports of instance {}/{}", spec.name_space, spec.name));
}

void ClosedPorts::NarrowGroup(BackupRow row) {
  const auto now = std::ranges::find(cache_.groups, GroupId(row.Get("uuid")), &Group::uuid);
  if (now == cache_.groups.end()) return;
  const bool has_narrowed_request = NarrowRequest(row, *now);
  if (NarrowPublished(row, now->published) || has_narrowed_request)
    narrowed_.push_back(fmt::format("ports of group {}/{}", now->name_space, now->name));
}

void ClosedPorts::NarrowNetwork(BackupRow row) {
  const NetworkId id(row.Get("uuid"));
  if (!cache_.networks.contains(id)) return;
  const Network& now = *cache_.networks.at(id);
  const std::string name = fmt::format("network {}/{}", now.name_space, now.name);
  // The column of a network for jobs only has a copy of the list from which it derives its own.
  const Reach derived = now.namespace_reach.empty() ? DefaultReach(cache_.cluster.default_reach)
                                                    : now.namespace_reach;
  const bool is_derived = now.reach == derived && !row.Get("reach").empty() &&
                          row.Get("reach") == row.Get("initial_reach");
  if (!is_derived && NarrowReach(row, now.reach)) narrowed_.push_back("reach of " + name);
  if (NarrowRouted(row, now)) narrowed_.push_back("routed addresses of " + name);
}

bool ClosedPorts::NarrowFloating(BackupRow row, const Interface& now) {
  if (row.Get("floating").empty()) return false;
  const FloatingRule then = ReadFloatingRule(row.Get("open_ports"), row.Get("floating_from"));
  auto both = Intersection(then, FloatingRule{now.open_ports, now.floating_from});
  if (now.floating.empty() || (both != then && !holds_all_rules_)) both.reset();
  if (both == then) return false;
  if (!both) {
    freed_.push_back(row.Get("floating"));
    row.Set("floating", "");
  }
  row.Set("open_ports", both ? ToString(both->ports, " ") : "");
  row.Set("floating_from", both ? WithSpaces(both->from.netblocks()) : "");
  return true;
}

bool ClosedPorts::NarrowPublished(BackupRow row, const std::vector<PublishedPort>& now) const {
  const bool is_in_old_form = row.Get("published").contains('|');  // see store::ToText()
  const auto then = store::ParsePublished(row.Get(is_in_old_form ? "published_from" : "published"));
  std::vector<PublishedPort> kept;
  for (const PublishedPort& port : then) {
    for (const PublishedPort& present : now) {
      const auto both = Intersection(port, present);
      if (both && (holds_all_rules_ || both == port)) kept.push_back(*both);
    }
  }
  if (kept == then) return false;
  row.Set("published", store::ToText(kept));
  return true;
}

bool ClosedPorts::NarrowRequest(BackupRow row, const Group& now) {
  const json before = json::parse(row.Get("wanted"), nullptr, /*allow_exceptions=*/false);
  if (!before.contains("network")) return false;
  json request = before;
  for (std::size_t i = 0; i < before["network"].size(); ++i) {
    const auto then = RuleInRequest(before, i);
    if (!then) continue;
    const auto both = Intersection(*then, RuleInRequest(now.wanted, i));
    if (both == then) continue;
    json& nic = request["network"][i];
    for (const char* const field : {"float", "open_ports", "from"}) nic.erase(field);
    if (!both) continue;
    nic["float"] = true;
    nic["open_ports"] = both->ports.empty() ? json("all") : ShowOpenPorts(both->ports);
    if (!both->from.is_all()) nic["from"] = both->from.netblocks();
  }
  if (request == before) return false;
  row.Set("wanted", request.dump());
  if (row.Get("completed") == MarkOf(before)) row.Set("completed", MarkOf(request));
  new_marks_[now.uuid.value + MarkOf(before)] = MarkOf(request);
  return true;
}

bool ClosedPorts::NarrowRouted(BackupRow row, const Network& now) {
  std::vector<std::string> kept;
  const std::vector<std::string> then = SplitWords(row.Get("routed"));
  for (const std::string& address : then)
    (std::ranges::contains(now.routed, address) ? kept : freed_).push_back(address);
  if (kept == then) return false;
  row.Set("routed", WithSpaces(kept));
  return true;
}

}  // namespace sf
