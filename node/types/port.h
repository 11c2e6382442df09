// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/interface.h"

namespace sf {

struct UnpublishRequest {
  static constexpr std::string_view kExample = R"({"protocol": "udp"})";

  Protocol protocol = Protocol::kBoth;
};

void ListApiFields(UnpublishRequest& request, auto field) {
  field("protocol", request.protocol, {.about = "The one to close", .omitted_if_unset = true});
}

struct InstanceUnpublishRequest : UnpublishRequest {
  std::optional<std::string> network = {};
};

void ListApiFields(InstanceUnpublishRequest& request, auto field) {
  ListApiFields(static_cast<UnpublishRequest&>(request), field);
  field("network", request.network,
        {.about = "Close it only on this network; default: on all of the instance's networks",
         .omitted_if_unset = true});
}

struct PortView : PublishedPort {
  static constexpr std::string_view kSchema = {};
  static constexpr std::string_view kExample =
      R"({"address": "192.168.20.5", "port": 80, "to": 8080})";

  std::string address = {};
  std::optional<std::vector<PublicAddress>> public_addresses = {};
};

void ListApiFields(PortView& view, auto field) {
  field("address", view.address, {.about = "The address at which it is published"});
  ListApiFields(static_cast<PublishedPort&>(view), field);
  field("public_addresses", view.public_addresses, {.omitted_if_unset = true});
}

struct InstancePortView : PortView {
  static constexpr std::string_view kSchema = "Port";
  static constexpr std::string_view kExample =
      R"({"address": "192.168.20.3", "port": 443, "to": 8443,
          "interface_uuid": "b1d76a0e-3c65-4f6c-8d2d-5a3d3c1f9b02",
          "network_uuid": "6f0e6c1e-8d6c-4b0f-9a55-5b8d5e2f2a10"})";

  std::string interface_uuid = {};
  std::string network_uuid = {};
};

void ListApiFields(InstancePortView& view, auto field) {
  ListApiFields(static_cast<PortView&>(view), field);
  field("interface_uuid", view.interface_uuid, {});
  field("network_uuid", view.network_uuid, {});
}

struct FloatRequest {
  static constexpr std::string_view kExample = R"({"ports": [22, 443]})";

  nlohmann::json ports = {};
  nlohmann::json from = {};
};

void ListApiFields(FloatRequest& request, auto field) {
  field(
      "ports", request.ports,
      {.about =
           "Only these ports accept connections, like 22, 53/udp or 60000-61000; all: every port. "
           "Default: unchanged, or else all"},
      OpenPortsShape());
  field("from", request.from, kSourcesRules, SourcesShape());
}

}  // namespace sf
