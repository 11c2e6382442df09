// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "node/types/field.h"

namespace sf {

/// After this long without a renewal, another run may take the lock.
inline constexpr std::chrono::seconds kApplyLockTime{15};

struct ApplyLockRequest {
  static constexpr std::string_view kSchema = "ApplyLockRequest";
  static constexpr std::string_view kExample =
      R"({"holder": "0c6f4d1e-5b0a-4a57-9d3c-7f21e8b6a942"})";

  std::string holder;
  std::optional<std::string> name_space = {};
};

void ListApiFields(ApplyLockRequest& request, auto field) {
  field("holder", request.holder, {.about = "A UUID chosen by the client", .required = true});
  field("namespace", request.name_space, {.about = "Default: your own"});
}

}  // namespace sf
