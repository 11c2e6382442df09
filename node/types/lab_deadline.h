// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/types/field.h"
#include "node/types/instance.h"

namespace sf {

struct LabDeadlineRequest {
  static constexpr std::string_view kSchema = "LabDeadlineRequest";
  static constexpr std::string_view kExample = R"({"name": "preview", "delete_after": 7200})";

  std::string name = {};
  std::int64_t delete_after_s = 0;
  std::optional<std::string> name_space = {};
};

void ListApiFields(LabDeadlineRequest& request, auto field) {
  field("name", request.name, {.about = "The name of the lab file", .required = true});
  field("delete_after", request.delete_after_s,
        {.about = "In seconds from now, at least 60; 0: never",
         .required = true,
         .least = 0,
         .most = kLongestLifetimeS});
  field("namespace", request.name_space, {.about = "Default: your own"});
}

struct LabDeadlineView {
  static constexpr std::string_view kSchema = "LabDeadline";
  static constexpr std::string_view kExample =
      R"({"name": "preview", "delete_after": 7200, "delete_at": 1700007200.5})";

  std::string name = {};
  std::int64_t delete_after_s = 0;
  double delete_at = 0;
};

void ListApiFields(LabDeadlineView& view, auto field) {
  field("name", view.name, {.about = "The name of the lab file"});
  field("delete_after", view.delete_after_s, {.about = "As in its last request"});
  field("delete_at", view.delete_at, {.about = "In seconds since the epoch"});
}

}  // namespace sf
