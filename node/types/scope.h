// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/types/field.h"

namespace sf {

/// Without a name, administrators see all namespaces, and others only their own.
struct Scope {
  static constexpr std::string_view kExample = R"({"namespace": "team1"})";

  std::optional<std::string> name_space = {};
};

void ListApiFields(Scope& request, auto field) {
  field("namespace", request.name_space, {.about = "Look in this namespace only", .is_name = true});
}

struct ListScope : Scope {
  bool children = false;
};

void ListApiFields(ListScope& request, auto field) {
  ListApiFields(static_cast<Scope&>(request), field);
  field("children", request.children, {.about = "Include the children of the namespace"});
}

struct ListQuery : ListScope {
  bool all = false;
};

void ListApiFields(ListQuery& request, auto field) {
  ListApiFields(static_cast<ListScope&>(request), field);
  field("all", request.all, {.about = "Include those deleted in the last hour"});
}

struct DeleteAllRequest {
  static constexpr std::string_view kExample = R"({"confirm": true, "namespace": "team1"})";

  nlohmann::json confirm = {};
  std::optional<std::string> name_space = {};
};

void ListApiFields(DeleteAllRequest& request, auto field) {
  field("confirm", request.confirm, {.about = "Must be true"}, DescribedAs<bool>());
  field("namespace", request.name_space,
        {.about = "Default: your own; required for administrators", .is_name = true});
}

}  // namespace sf
