// SPDX-License-Identifier: Apache-2.0
// Publishes ports of guests.
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>
#include <sstream>
#include <utility>

#include "node/base/port_ranges.h"
#include "node/model/namespace.h"
#include "node/store/networks/address_pool.h"
#include "node/store/networks/interface_store.h"
#include "node/store/nodes/cluster_store.h"
#include "node/store/nodes/node_store.h"
#include "node/types/action.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

Result<void> SetPublished(Session& session, const Interface& interface) {
  TRY(
      session.Execute("UPDATE interfaces SET published = ?,"
                      " version = version + 1, updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ?",
                      ToText(interface.published), interface.uuid));
  return {};
}

/// SQL, without the group at its end: the networks in which members have its published ports.
constexpr std::string_view kPortNetworksOfGroup =
    "SELECT (SELECT m.network_uuid FROM interfaces m JOIN networks n ON n.uuid = m.network_uuid"
    " WHERE m.instance_uuid = i.uuid AND m.live = 1 AND m.ipv4 <> '' AND n.provide_nat"
    " ORDER BY m.position LIMIT 1) FROM instances i WHERE i.group_uuid";

/// kConflict if an interface, or a group other than `own`, has published one of the ports in this
/// network or, `in_cluster`, in any. Lock the network before.
Result<void> CheckPortsAreFree(Session& session, const NetworkId& network,
                               const std::vector<PublishedPort>& ports, bool in_cluster,
                               const GroupId& own = {}) {
  if (in_cluster) TRY(LockNetwork(session, kFloatingNetwork));
  const auto rows = TRY(session.Query(
      fmt::format(
          "SELECT f.published FROM interfaces f WHERE f.live = 1 AND f.published <> ''"
          " AND (f.network_uuid = ? OR ?) UNION ALL SELECT g.published FROM instance_groups g"
          " WHERE g.published <> '' AND g.uuid <> ?"
          " AND (? OR (g.namespace = (SELECT namespace FROM networks WHERE uuid = ?)"
          " AND (g.port_network = ? OR ? IN ({} = g.uuid))))",
          kPortNetworksOfGroup),
      network, in_cluster, own, in_cluster, network, network, network));
  for (const Row& row : rows) {
    for (const PublishedPort& taken : ParsePublished(row.Text(0))) {
      if (FindOverlap(ports, taken.range()) == ports.end()) continue;
      return Because(Reason::kAddressInUse, Fail(Code::kConflict, "port {} is already published",
                                                 ToString(taken.range())));
    }
  }
  return {};
}

Result<void> CheckIsGranted(Session& session, const NamespaceId& owner, PortRange port) {
  if (owner == kSystemNamespace) return {};
  const auto rows = TRY(session.Query("SELECT public_ports FROM namespaces WHERE name = ?", owner));
  const auto granted = TRY(PortRanges::Parse(rows.empty() ? "" : rows[0].Text(0)));
  if (granted.Contains(port)) return {};
  return Fail(Code::kForbidden,
              "port {} is not granted to namespace {} (granted ports: {}). An administrator can "
              "grant it with sf namespace public-ports",
              ToString(port), owner, granted.empty() ? "none" : granted.Text());
}

/// An error unless the nodes offer the port, `owner` is granted it, and it is public for nobody.
Result<void> CheckMayBePublic(Session& session, const NamespaceId& owner, PortRange port) {
  const auto rows = TRY(session.Query("SELECT value FROM cluster WHERE name = ?", kPublicPorts));
  const auto offered = TRY(PortRanges::Parse(rows.empty() ? "" : rows[0].Text(0)));
  if (!offered.Contains(port)) {
    return Fail(Code::kConflict,
                "port {} cannot be public (ports that the nodes offer: {}). An administrator can "
                "set them with sf-node setup --publish",
                ToString(port), offered.empty() ? "none" : offered.Text());
  }
  TRY(CheckIsGranted(session, owner, port));
  TRY(LockNetwork(session, kFloatingNetwork));
  for (const Row& row : TRY(session.Query(
           "SELECT published FROM interfaces WHERE live = 1 AND published LIKE '%=%' "
           "UNION ALL SELECT published FROM instance_groups WHERE published LIKE '%=%'"))) {
    for (const PublishedPort& taken : ParsePublished(row.Text(0))) {
      if (!taken.is_public || !taken.range().Overlaps(port)) continue;
      return Because(
          Reason::kAddressInUse,
          Fail(Code::kConflict, "public port {} is already in use by another instance or group",
               ToString(taken.range().Intersection(port))));
    }
  }
  return {};
}

}  // namespace

std::string ToText(const std::vector<PublishedPort>& published) {
  std::vector<std::string> words;
  for (const PublishedPort& port : published) {
    std::string& word = words.emplace_back(
        fmt::format("{}{}{}{}", ToString(port.range()), port.is_public ? '=' : ':',
                    ToString(port.target()), SuffixOf(port.protocol)));
    for (const std::string& source : port.from.netblocks()) word.append(",").append(source);
  }
  return fmt::to_string(fmt::join(words, " "));
}

NewEvent PublishedEvent(const EventObject& owner, const PublishedPort& port) {
  return {
      Action::kPortPublished,
      owner,
      {{"port", ToString(OpenPort{port.range(), port.protocol})},
       {"to", Encoded(port.target())},
       {"public", port.is_public},
       {"sources", port.from.is_all() ? "" : fmt::format("{:.500}", SourcesInWords(port.from))}}};
}

NewEvent UnpublishedEvent(const EventObject& owner, PortRange port, Protocol protocol) {
  return {Action::kPortUnpublished, owner, {{"port", ToString(OpenPort{port, protocol})}}};
}

std::vector<PublishedPort> ParsePublished(const std::string& text) {
  std::vector<PublishedPort> published;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    const std::size_t colon = word.find_first_of(":=");
    if (colon == std::string::npos) continue;
    std::ranges::replace(word, ',', ' ');
    std::istringstream parts(word.substr(colon + 1));
    const auto range = PortRange::Parse(word.substr(0, colon));
    OpenPort target;
    if (!range || !(parts >> target)) continue;
    PublishedPort port{.port = range->first,
                       .to = target.port.first,
                       .is_public = word[colon] == '=',
                       .protocol = target.protocol,
                       .last_port = range->is_single() ? 0 : range->last};
    port.from.encoded().assign(std::istream_iterator<std::string>(parts), {});
    published.push_back(std::move(port));
  }
  return published;
}

std::optional<NewEvent> ChangeInPlace(const EventObject& owner,
                                      std::vector<PublishedPort>& published,
                                      const PublishedPort& port) {
  const auto same =
      std::ranges::find_if(published, std::bind_front(&PortSpec::Forwards, SpecOf(port)));
  if (same == published.end()) return std::nullopt;
  if (std::exchange(*same, port).protocol != port.protocol) return PublishedEvent(owner, port);
  return NewEvent{Action::kPortSourcesSet,
                  owner,
                  {{"port", ToString(port.range())},
                   {"sources", fmt::format("{:.500}", SourcesInWords(port.from))}}};
}

Result<void> ClosePort(std::vector<PublishedPort>& published, PortRange port, Protocol protocol) {
  const auto open = FindOverlap(published, port);
  if (open == published.end() || !Overlap(open->protocol, protocol))
    return Fail(Code::kNotFound, "published port {}{} not found", ToString(port),
                SuffixOf(protocol));
  if (open->range() != port) {
    return Fail(Code::kConflict,
                "{} is published as one entry, so {} cannot be closed; unpublish {}",
                ToString(open->range()), ToString(port), ToString(open->range()));
  }
  if (const auto rest = Without(open->protocol, protocol)) {
    open->protocol = *rest;
  } else {
    published.erase(open);
  }
  return {};
}

bool EraseUnlessPublic(std::vector<PublishedPort>& published, const PublishedPort& port) {
  return std::erase_if(published, std::bind_front(&PortSpec::Forwards,
                                                  PortSpec{.port = port.port,
                                                           .to = port.to,
                                                           .last_port = port.last_port})) > 0;
}

Result<void> CheckMayPublish(Session& session, const NamespaceId& owner, const PublishedPort& port,
                             bool in_cluster) {
  if (port.is_public) return CheckMayBePublic(session, owner, port.range());
  // Without a grant, one range could take the ports of all other tenants.
  if (in_cluster && !port.range().is_single()) return CheckIsGranted(session, owner, port.range());
  return {};
}

Result<void> ClaimGroupPorts(Session& session, const Group& group,
                             const std::vector<InterfaceSpec>& interfaces, bool in_cluster) {
  if (group.published.empty()) return {};
  NetworkId chosen;
  for (const InterfaceSpec& spec : interfaces) {
    if (chosen.empty() && spec.with_address && TRY(LockNetwork(session, spec.network)).provide_nat)
      chosen = spec.network;
  }
  if (chosen.empty()) {
    return Fail(Code::kInvalid,
                "the instances of group {} have no address in a network with NAT (provide_nat), "
                "which a published port needs",
                group.name);
  }
  std::set<NetworkId> networks = {chosen};
  for (const Row& row :
       TRY(session.Query(fmt::format("{} = ?", kPortNetworksOfGroup), group.uuid))) {
    if (!row.IsNull(0)) networks.emplace(row.Text(0));
  }
  for (const NetworkId& network : networks) {
    TRY(LockNetwork(session, network));
    TRY(CheckPortsAreFree(session, network, group.published, in_cluster, group.uuid));
  }
  TRY(session.Execute("UPDATE instance_groups SET port_network = ? WHERE uuid = ?", chosen,
                      group.uuid));
  return {};
}

// The locked networks keep others from publishing the same port meanwhile.
Result<void> InterfaceStore::Publish(const InterfaceId& id, const PortSpec& wanted,
                                     bool in_cluster) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    Interface interface = TRY(LockInterface(session, id));
    auto& published = interface.published;
    if (interface.state == "deleted") return Fail(Code::kConflict, "interface {} is deleted", id);
    const auto record = [&](const NewEvent& event) -> Result<void> {
      TRY(SetPublished(session, interface));
      return events_.Add(session, event);
    };
    const PublishedPort port = TRY(wanted.AddedTo(published));
    if (std::ranges::contains(published, port)) return {};
    if (const auto event = ChangeInPlace(interface.instance, published, port))
      return record(*event);
    // A port becomes public without being closed first.
    if (EraseUnlessPublic(published, port)) TRY(SetPublished(session, interface));
    if (published.size() >= kMaxPorts) {
      return Fail(Code::kInvalid, "interface {} has reached the limit of {} published ports", id,
                  kMaxPorts);
    }
    const LockedNetwork network = TRY(LockNetwork(session, interface.network));
    if (!network.provide_nat || interface.ipv4.empty()) {
      return Fail(Code::kInvalid, "interface {} has no {}, so its ports cannot be published", id,
                  network.provide_nat ? "address" : "NAT in its network (provide_nat)");
    }
    TRY(CheckPortsAreFree(session, interface.network, {port}, in_cluster));
    const auto owner =
        TRY(session.Query("SELECT namespace FROM instances WHERE uuid = ?", interface.instance));
    TRY(CheckMayPublish(session, NamespaceId(owner.at(0).Text(0)), port, in_cluster));
    published.push_back(port);
    return record(PublishedEvent(interface.instance, port));
  });
}

Result<void> InterfaceStore::Unpublish(const InterfaceId& id, PortRange port, Protocol protocol) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    Interface interface = TRY(LockInterface(session, id));
    TRY(ClosePort(interface.published, port, protocol));
    TRY(SetPublished(session, interface));
    return events_.Add(session, UnpublishedEvent(interface.instance, port, protocol));
  });
}

}  // namespace sf::store
