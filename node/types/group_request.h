// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/types/field.h"
#include "node/types/group.h"
#include "node/types/update.h"

namespace sf {

struct GroupUpdate : Update<GroupCreate> {
  static constexpr std::string_view kSchema = "GroupUpdate";
};

/// An unset field stays as it is.
struct GroupChange {
  static constexpr std::string_view kExample = R"({"keep": 5, "instance": {"memory": 2048}})";

  std::optional<std::int64_t> keep = {};
  std::optional<std::string> ready = {};
  std::optional<bool> surge = {};
  nlohmann::json instance = {};
};

void ListApiFields(GroupChange& request, auto field) {
  field("keep", request.keep, {.least = 0, .most = kMaxMembers});
  field("ready", request.ready, {.about = "created, agent or tcp/PORT"});
  field("surge", request.surge, {});
  field("instance", request.instance, {}, DescribedAs<MemberCreate>());
}

struct TakeRequest {
  static constexpr std::string_view kExample = R"({"name": "ci-7", "ssh_key": null})";

  std::string name = {};
  std::optional<std::string> ssh_key = {};
  bool lease = false;
};

void ListApiFields(TakeRequest& request, auto field) {
  field("name", request.name, {.about = "A new name for the instance", .required = true});
  field("ssh_key", request.ssh_key, {.about = "An OpenSSH public key that may log in"});
  field("lease", request.lease, {.about = "As for POST /instances"});
}

}  // namespace sf
