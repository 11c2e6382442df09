// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/interface.h"
#include "node/types/metadata.h"

namespace sf {

inline constexpr const char* kAnyNetblock = "auto";

/// A network is created as soon as its row exists: every node joins its mesh by itself. In
/// delete-wait, it waits until its last interface is deleted.
enum class NetworkState : std::uint8_t { kCreated, kDeleteWait, kDeleted };

constexpr auto NamesOf(NetworkState /*any*/) {
  return std::to_array<Named<NetworkState>>({{NetworkState::kCreated, "created"},
                                             {NetworkState::kDeleteWait, "delete-wait"},
                                             {NetworkState::kDeleted, "deleted"}});
}

struct DnsEntry {
  static constexpr std::string_view kSchema = "DnsRecordCreate";
  static constexpr std::string_view kExample = R"({"name": "db.internal", "value": "10.0.0.9"})";

  std::string name;
  std::string value;
};

void ListApiFields(DnsEntry& entry, auto field) {
  field("name", entry.name, {.about = "A host name, with or without dots", .required = true});
  field("value", entry.value, {.about = "An IPv4 address", .required = true});
}

/// These fields have one name in the request and in the answer.
struct NetworkSettings {
  std::string name;
  std::string netblock;
  bool provide_dhcp = true;
  bool provide_nat = true;
  bool provide_dns = false;
  nlohmann::json reach;
  bool any_address = false;
  std::optional<bool> isolated;
  bool ipv6 = false;
  std::optional<std::string> bridge;
  std::optional<std::string> range;
  std::optional<std::string> router;
  std::optional<std::string> dns_server;
  nlohmann::json metadata = nlohmann::json::object();
};

void ListApiFields(NetworkSettings& network, auto field) {
  field("name", network.name,
        {.about =
             "Any text without control characters that is not a UUID; trailing spaces are removed",
         .required = true});
  field(
      "netblock", network.netblock,
      {.about =
           "CIDR, from /8 to /29. For a new name, auto picks a /24 that the namespace does not use",
       .required = true});
  field("provide_dhcp", network.provide_dhcp, {});
  field("provide_nat", network.provide_nat, {});
  field("provide_dns", network.provide_dns,
        {.about = "Enabled automatically by DNS records or a reach list"});
  field("reach", network.reach,
        {.about =
             "External netblocks and names that guests may reach, or internet; null: everything"},
        DescribedAs<std::optional<std::vector<std::string>>>());
  field("any_address", network.any_address,
        {.about = "Guests may use any address, MAC address and IPv6 among themselves"});
  field("isolated", network.isolated,
        {.about = "Guests cannot reach each other. Default: unchanged, or else false",
         .omitted_if_unset = true});
  field("ipv6", network.ipv6,
        {.about = "Guests get a private IPv6 address, too", .omitted_if_unset = true});
  field("bridge", network.bridge,
        {.about = "Attach guests to this bridge on the nodes, and thus to its LAN. Administrators "
                  "only. provide_dhcp and provide_nat are then false",
         .omitted_if_unset = true});
  field("range", network.range,
        {.about = "With bridge: the addresses that the cluster may use, as FIRST-LAST",
         .omitted_if_unset = true});
  field("router", network.router,
        {.about = "With bridge: the router of the LAN. Default: the first address of netblock",
         .omitted_if_unset = true});
  field("dns_server", network.dns_server,
        {.about = "With bridge: the name server. Default: the first address of netblock",
         .omitted_if_unset = true});
  field("metadata", network.metadata, {}, DescribedAs<MetadataView>());
}

struct NetworkCreate : NetworkSettings {
  static constexpr std::string_view kSchema = "NetworkCreate";
  static constexpr std::string_view kExample =
      R"({"name": "front", "netblock": "10.0.0.0/24", "provide_dhcp": true, "provide_nat": true})";

  std::optional<std::string> name_space;
  std::vector<DnsEntry> dns;
};

void ListApiFields(NetworkCreate& request, auto field) {
  ListApiFields(static_cast<NetworkSettings&>(request), field);
  field("namespace", request.name_space, {.about = "Default: your own"});
  field("dns", request.dns, {.about = "DNS records in addition to the names of its guests"});
}

struct NetworkView : NetworkSettings {
  static constexpr std::string_view kSchema = "Network";
  static constexpr std::string_view kExample =
      R"({"uuid": "6f0e6c1e-8d6c-4b0f-9a55-5b8d5e2f2a10", "name": "front", "namespace": "team1",
          "netblock": "10.0.0.0/24", "provide_dhcp": true, "provide_nat": true,
          "floating_gateway": "192.168.20.14", "vxid": 7340211, "state": "created", "version": 4})";

  std::string uuid;
  std::string name_space;
  std::optional<std::string> netblock6;
  nlohmann::json reachable;
  std::optional<std::string> floating_gateway;
  std::int64_t vxid = 0;
  NetworkState state = NetworkState::kCreated;
  std::int64_t version = 0;
  std::optional<std::vector<std::string>> waits_for;

  /// The network of the floating addresses has no mesh, and cannot be changed.
  bool is_built_in() const { return name == "floating" && vxid == 0; }
};

void ListApiFields(NetworkView& view, auto field) {
  field("uuid", view.uuid, {});
  field("namespace", view.name_space, {});
  ListApiFields(static_cast<NetworkSettings&>(view), field);
  field("netblock6", view.netblock6,
        {.about = "With ipv6: its private /64", .omitted_if_unset = true});
  field("reachable", view.reachable, {.about = "The part of reach that the namespace allows"},
        DescribedAs<std::optional<std::vector<std::string>>>());
  field("floating_gateway", view.floating_gateway,
        {.about = "The source address of its instances' outgoing traffic"});
  field("vxid", view.vxid, {.about = "Its VNI"});
  field("state", view.state, {});
  field("version", view.version, {.about = "Increases with each change"});
  field(
      "waits_for", view.waits_for,
      {.about = "The names of the instances that use it; only for a single network in delete-wait",
       .omitted_if_unset = true});
}

/// Returns the request for the network kDefaultNetwork.
inline NetworkCreate DefaultNetworkIn(const std::string& name_space) {
  NetworkCreate request;
  request.name = kDefaultNetwork;
  request.name_space = name_space;
  request.netblock = kAnyNetblock;
  request.provide_dns = true;
  return request;
}

}  // namespace sf
