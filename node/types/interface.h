// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/metadata.h"
#include "node/types/open_ports.h"
#include "node/types/sources.h"

namespace sf {

/// An instance has at most this many interfaces.
inline constexpr std::size_t kMaxInterfaces = 16;
/// A node makes the network of this name when a request first names it.
inline constexpr const char* kDefaultNetwork = "default";
/// Likewise. This one is isolated, and sf puts jobs there.
inline constexpr const char* kJobsNetwork = "sf-jobs";
inline constexpr const char* kNoAddress = "none";

enum class InterfaceState : std::uint8_t { kInitial, kCreated, kDeleted, kError };

constexpr auto NamesOf(InterfaceState /*any*/) {
  return std::to_array<Named<InterfaceState>>({{InterfaceState::kInitial, "initial"},
                                               {InterfaceState::kCreated, "created"},
                                               {InterfaceState::kDeleted, "deleted"},
                                               {InterfaceState::kError, "error"}});
}

struct InterfaceCreate {
  static constexpr std::string_view kSchema = "InterfaceCreate";
  static constexpr std::string_view kExample =
      R"({"network_uuid": "front", "address": "10.0.0.20", "float": true,
          "open_ports": [22, 443]})";

  std::string network;
  std::optional<std::string> address = {};
  std::optional<std::string> mac = {};
  std::string model = "virtio";
  bool floating = false;
  nlohmann::json open_ports = {};  ///< of its floating address
  nlohmann::json from = {};        ///< likewise
};

void ListApiFields(InterfaceCreate& nic, auto field) {
  field("network_uuid", nic.network,
        {.about = "The network's UUID or name. The network named default is created on first use",
         .required = true});
  field("address", nic.address,
        {.about = "Default: any free address; null or none for no address",
         .omitted_if_unset = true,
         .null_means = kNoAddress});
  field("macaddress", nic.mac, {});
  field("model", nic.model,
        {.about = "virtio, e1000, e1000e, rtl8139, ne2k_pci, pcnet or vmxnet3"});
  field("float", nic.floating, {.about = "Also assign a floating address"});
  field("open_ports", nic.open_ports,
        {.about = "The ports to open on the floating address, like 22, 53/udp or 60000-61000; all: "
                  "every port. "
                  "Default: those that are open now. A new address needs them, but the requests "
                  "of the original API open all without them"},
        OpenPortsShape());
  field("from", nic.from, kSourcesRules, SourcesShape());
}

/// A published port is a port on the outside of the network's gateway. It leads to a port of the
/// guest. The ports of a range keep their numbers, so its `to` is its `port`.
struct PublishedPort {
  static constexpr std::string_view kSchema = "PublishedPort";
  static constexpr std::string_view kExample = R"({"port": 443, "to": 8443})";

  int port = 0;
  int to = 0;
  bool is_public = false;
  Sources from = Sources::All();
  Protocol protocol = Protocol::kBoth;
  int last_port = 0;  ///< 0: it is no range

  PortRange range() const { return {port, std::max(port, last_port)}; }
  PortRange target() const { return {to, std::max(to, last_port)}; }

  bool operator==(const PublishedPort&) const = default;
};

void ListApiFields(PublishedPort& port, auto field) {
  field("port", port.port, {.about = "The external port"});
  field("last_port", port.last_port,
        {.about = "The end of the range that begins at port", .omitted_if_unset = true});
  field("to", port.to, {.about = "The port on the instance"});
  field("public", port.is_public,
        {.about = "Whether each node forwards it from its own address", .omitted_if_unset = true});
  field("from", port.from.encoded(),
        {.about = "Only these netblocks may connect", .omitted_if_unset = true});
  field("protocol", port.protocol, {.about = "Absent for both", .omitted_if_unset = true});
}

/// Tells where a node answers public ports.
struct PublicAddress {
  static constexpr std::string_view kSchema = "PublicAddress";
  static constexpr std::string_view kExample = R"({"node": "n1", "address": "203.0.113.7"})";

  std::string node;
  std::string address;
};

void ListApiFields(PublicAddress& where, auto field) {
  field("node", where.node, {});
  field("address", where.address, {});
}

struct PortCreate {
  static constexpr std::string_view kSchema = "PortCreate";
  static constexpr std::string_view kExample = R"({"port": 443, "to": 8443})";

  int port = 0;
  std::optional<int> to = {};
  bool is_public = false;
  nlohmann::json from = {};
  std::optional<Protocol> protocol = {};
  std::optional<int> last_port = {};

  PortRange range() const { return {port, last_port.value_or(port)}; }
};

void ListApiFields(PortCreate& port, auto field) {
  field("port", port.port,
        {.about = "The external port", .required = true, .least = 1, .most = kLastPort});
  field("last_port", port.last_port,
        {.about = "Publish the range from port to this one. Its ports keep their numbers",
         .least = 1,
         .most = kLastPort,
         .omitted_if_unset = true});
  field("to", port.to,
        {.about = "The port on the instance; default: the same", .least = 1, .most = kLastPort});
  field("public", port.is_public,
        {.about = "Have each node forward it from its own address", .omitted_if_unset = true});
  field("from", port.from, kSourcesRules, SourcesShape());
  field("protocol", port.protocol, {.about = "Default: both", .omitted_if_unset = true});
}

struct InstancePortCreate : PortCreate {
  static constexpr std::string_view kSchema = "InstancePortCreate";
  static constexpr std::string_view kExample = R"({"port": 443, "to": 8443, "network": "front"})";

  std::optional<std::string> network = {};
};

void ListApiFields(InstancePortCreate& port, auto field) {
  ListApiFields(static_cast<PortCreate&>(port), field);
  field("network", port.network,
        {.about = "The network of the interface; default: the first one with NAT"});
}

struct InterfaceView {
  static constexpr std::string_view kSchema = "Interface";
  static constexpr std::string_view kExample = R"({"uuid": "b1d76a0e-3c65-4f6c-8d2d-5a3d3c1f9b02",
          "network_uuid": "6f0e6c1e-8d6c-4b0f-9a55-5b8d5e2f2a10",
          "instance_uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11",
          "macaddr": "02:00:00:19:e4:b4", "ipv4": "10.0.0.20", "order": 0, "model": "virtio",
          "published": [{"port": 443, "to": 8443}], "state": "created", "version": 3})";

  std::string uuid;
  std::string network_uuid;
  std::string instance_uuid;
  std::string mac;
  bool is_mac_chosen = false;
  std::optional<std::string> ipv4;
  std::optional<std::string> ipv6 = {};
  int order = 0;
  std::string model;
  std::optional<std::string> floating;
  nlohmann::json open_ports;
  Sources from = Sources::All();
  std::vector<PublishedPort> published;
  InterfaceState state = InterfaceState::kInitial;
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t version = 0;
};

void ListApiFields(InterfaceView& nic, auto field) {
  field("uuid", nic.uuid, {});
  field("network_uuid", nic.network_uuid, {});
  field("instance_uuid", nic.instance_uuid, {});
  field("macaddr", nic.mac, {});
  field("macaddr_chosen", nic.is_mac_chosen,
        {.about = "Whether a request has named macaddr", .omitted_if_unset = true});
  field("ipv4", nic.ipv4, {});
  field("ipv6", nic.ipv6, {.about = "In a network with ipv6", .omitted_if_unset = true});
  field("order", nic.order, {});
  field("model", nic.model, {});
  field("floating", nic.floating, {.about = "Its address in FLOATING_NETWORK"});
  field("open_ports", nic.open_ports,
        {.about =
             "The open ports of the floating address, like 22, 53/udp or 60000-61000; null: all"},
        DescribedAs<std::optional<OpenPortList>>());
  field("from", nic.from.encoded(),
        {.about = "Only these netblocks may connect to the floating address",
         .omitted_if_unset = true});
  field("published", nic.published, {});
  field("state", nic.state, {});
  field("metadata", nic.metadata, {}, DescribedAs<MetadataView>());
  field("version", nic.version, {});
}

}  // namespace sf
