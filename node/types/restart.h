// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/change.h"
#include "node/types/enum_names.h"
#include "node/types/field.h"

namespace sf {

/// A restart replaces an instance by one with other settings and the same disks:
///
///     waiting -> copying -> stopping -> finishing -> starting
///
/// Only a move copies and finishes. Until it is starting, it can be abandoned: it is then
/// reverting, and ends as failed. Only the row of the replaced instance has kDone.
enum class RestartState : std::uint8_t {
  kWaiting,
  kCopying,
  kStopping,
  kFinishing,
  kStarting,
  kReverting,
  kFailed,
  kDone
};

constexpr auto NamesOf(RestartState /*any*/) {
  return std::to_array<Named<RestartState>>({{RestartState::kWaiting, "waiting"},
                                             {RestartState::kCopying, "copying"},
                                             {RestartState::kStopping, "stopping"},
                                             {RestartState::kFinishing, "finishing"},
                                             {RestartState::kStarting, "starting"},
                                             {RestartState::kReverting, "reverting"},
                                             {RestartState::kFailed, "failed"},
                                             {RestartState::kDone, "done"}});
}

/// The name of the disks that a move leaves on the old node begins with this word.
inline constexpr std::string_view kAfterMove = "moved";

struct RestartView {
  static constexpr std::string_view kSchema = "Restart";
  static constexpr std::string_view kExample =
      R"({"state": "copying", "node": "n2", "copied_bytes": 1048576, "total_bytes": 8388608,
          "differences": [{"field": "memory", "from": 1024, "to": 2048}]})";

  RestartState state = RestartState::kWaiting;
  std::string node = {};
  std::vector<Difference> differences = {};
  std::int64_t copied_bytes = 0;
  std::int64_t total_bytes = 0;
  std::optional<std::string> error = {};
};

void ListApiFields(RestartView& view, auto field) {
  field("state", view.state, {.about = "Only a move has copying and finishing"});
  field("node", view.node, {.about = "The node on which the instance is to run"});
  field("differences", view.differences, {});
  field("copied_bytes", view.copied_bytes, {.about = "The progress of a move"});
  field("total_bytes", view.total_bytes, {.about = "0 if unknown"});
  field("error", view.error, {.about = "Why it is reverting, or has failed"});
}

}  // namespace sf
