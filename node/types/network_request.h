// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/network.h"
#include "node/types/scope.h"
#include "node/types/update.h"

namespace sf {

struct NetworkUpdate : Update<NetworkCreate> {
  static constexpr std::string_view kSchema = "NetworkUpdate";
};

struct DeleteNetworksRequest : DeleteAllRequest {
  static constexpr std::string_view kExample =
      R"({"confirm": true, "namespace": "team1", "clean_wait": true})";

  bool clean_wait = false;
};

void ListApiFields(DeleteNetworksRequest& request, auto field) {
  ListApiFields(static_cast<DeleteAllRequest&>(request), field);
  field("clean_wait", request.clean_wait,
        {.about = "Delete networks that are in use once their last interface is deleted; without "
                  "this, they return 403"});
}

struct ReachRequest {
  static constexpr std::string_view kExample = R"({"reach": ["example.com", "192.0.2.0/24"]})";

  nlohmann::json reach = {};
};

void ListApiFields(ReachRequest& request, auto field) {
  field("reach", request.reach,
        {.about = "Netblocks, names including their subdomains, and internet; null: everything",
         .required = true,
         .keeps_null = true},
        DescribedAs<std::optional<std::vector<std::string>>>());
}

struct DnsRecordView : DnsEntry {
  static constexpr std::string_view kSchema = "DnsRecord";
};

struct DnsNameRequest {
  static constexpr std::string_view kExample = R"({"name": "db.internal"})";

  std::string name = {};
};

void ListApiFields(DnsNameRequest& request, auto field) {
  field("name", request.name, {.required = true});
}

struct AddressView {
  static constexpr std::string_view kSchema = "Address";
  static constexpr std::string_view kExample = R"({"address": "10.0.0.20", "type": "instance",
          "user": ["instance", "0c44e1f2-1d2c-4b0f-9a55-5b8d5e2f2a10"],
          "comment": "interface b1d7c6aa-52a4-4c60-9f3b-0d6f1f7a2c11"})";
  static constexpr std::array<std::string_view, 6> kTypeValues = {
      "network", "gateway", "broadcast", "instance", "floating", "routed"};

  std::string address = {};
  std::string type = {};
  std::vector<std::string> user = {};
  std::string comment = {};
};

void ListApiFields(AddressView& view, auto field) {
  field("address", view.address, {});
  field("type", view.type, {.one_of = AddressView::kTypeValues});
  field("user", view.user, {.about = "The kind of object and its UUID"});
  field("comment", view.comment, {});
}

struct PingView {
  static constexpr std::string_view kExample =
      R"({"stdout": ["10 packets transmitted, 10 received, 0% packet loss"], "stderr": [""]})";

  std::vector<std::string> output = {};
  std::vector<std::string> errors = {};
};

void ListApiFields(PingView& view, auto field) {
  field("stdout", view.output, {.about = "The lines of output"});
  field("stderr", view.errors, {});
}

}  // namespace sf
