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

struct PortView {
  static constexpr std::string_view kExample =
      R"({"address": "192.168.20.5", "port": 80, "to": 8080})";

  std::string address = {};
  int port = 0;
  int to = 0;
  bool is_public = false;
  std::optional<std::vector<PublicAddress>> public_addresses = {};
  Sources from = Sources::All();
  Protocol protocol = Protocol::kBoth;
};

void ListApiFields(PortView& view, auto field) {
  field("address", view.address, {.about = "The address at which it is published"});
  field("port", view.port, {});
  field("to", view.to, {.about = "The port on the instance"});
  field("public", view.is_public,
        {.about = "Whether each node forwards it from its own address", .omitted_if_unset = true});
  field("public_addresses", view.public_addresses, {.omitted_if_unset = true});
  field("from", view.from.encoded(),
        {.about = "Only these netblocks may connect", .omitted_if_unset = true});
  field("protocol", view.protocol, {.about = "Absent for both", .omitted_if_unset = true});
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
  field("ports", request.ports,
        {.about = "Only these ports accept connections, like 22 or 53/udp; all: every port. "
                  "Default: unchanged, or else all"},
        OpenPortsShape());
  field("from", request.from, kSourcesRules, SourcesShape());
}

}  // namespace sf
