// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf::reconcile {

/// The node's side of the agent's command `run`. The agent sends pieces of the output and the exit
/// status in any order, and then `done`. It kills the command at its time limit, or when it gets
/// `kill`.
///
/// The class is pure. It trusts the guest neither for the time nor for the size of the output.
class RunningCommand {
 public:
  static constexpr std::size_t kMaxStreamBytes = std::size_t{8} << 20;
  /// After the time limit, the agent has this long to report the end of the command.
  static constexpr std::chrono::seconds kGrace{10};

  RunningCommand(std::string command_line, std::chrono::seconds time_limit);

  /// Returns the fields of the request, besides its name and id.
  nlohmann::json Request(std::string_view input) const;
  /// Takes a response. Returns the result if the command has ended.
  Result<std::optional<nlohmann::json>> Hear(const nlohmann::json& packet);
  /// Returns what has arrived as the result, if the agent has let its time pass.
  std::optional<nlohmann::json> Tick(std::chrono::nanoseconds elapsed);
  bool is_overdue() const { return is_overdue_; }

 private:
  struct Stream {
    std::string name;
    std::string bytes = {};
    bool is_truncated = false;
  };

  nlohmann::json TakeResult();

  std::string command_line_;
  std::chrono::seconds time_limit_;
  std::array<Stream, 2> streams_ = {{{"stdout"}, {"stderr"}}};
  std::optional<std::int64_t> status_;
  bool was_killed_ = false;
  bool is_output_open_ = false;
  bool is_overdue_ = false;
};

}  // namespace sf::reconcile
