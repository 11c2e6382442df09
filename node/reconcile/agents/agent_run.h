// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/file.h"
#include "node/base/result.h"
#include "node/model/agent_operation.h"
#include "node/reconcile/agents/running_command.h"

namespace sf::reconcile {

/// The commands of one agent operation as packets: sends each in its turn, and evaluates the
/// answers. The agent is not trusted: it cannot use more than `most_bytes` of disk, and an answer
/// that does not fit the request ends the run.
///
/// Thread: any one; reads and writes files.
class AgentRun {
 public:
  /// Files that commands need, made before and removed after by the owner of the run.
  struct Files {
    std::map<BlobId, std::filesystem::path> to_put = {};
    std::string input = {};              ///< for write-file or run
    std::filesystem::path fetched = {};  ///< what get-file writes to
    std::uint64_t most_bytes = 0;        ///< that it may write
    std::string why_no_more = {};        ///< explains that limit
    std::uint64_t reserve_bytes = 0;     ///< of the disk, to be left alone
  };
  /// The way to the agent.
  struct Line {
    std::function<void(const nlohmann::json&)> send;
    std::function<bool()> has_room;  ///< for one packet more, now
  };

  /// `deadline` limits the time of the run, and is the default time limit of a command.
  AgentRun(AgentOperation operation, Files files, std::chrono::seconds deadline);

  /// Sends as much as possible now. Call first, and again whenever there is room. True: there is
  /// more, but other runs should have their turn.
  bool Go(const Line& line);
  /// Handles an answer, or the error in its place. Ignores answers to other requests.
  void Hear(const Result<nlohmann::json>& packet);
  /// Call this every second, with the time since the run began.
  void Tick(std::chrono::nanoseconds elapsed);
  /// Returns the request to kill a command that is overdue, or whose run was stopped; but only
  /// once.
  std::optional<nlohmann::json> TakeKill();

  bool done() const { return error_ || at_ == operation_.commands.size(); }
  /// Ends the run with this reason. After that, nothing changes any more.
  void Stop(const std::string& why);
  /// The step that has failed, and why.
  const std::optional<std::string>& error() const { return error_; }
  /// By the position of the command; stdout and stderr as they came, however long.
  const nlohmann::json& results() const { return results_; }
  /// Whether the file that is fetched from the guest is complete.
  bool has_fetched() const { return has_fetched_; }
  const AgentOperation& operation() const { return operation_; }
  const Files& files() const { return files_; }

 private:
  const nlohmann::json& Command() const { return operation_.commands[at_]; }
  std::string Unique() const { return fmt::format("{}:{}", operation_.uuid, at_); }
  Result<nlohmann::json> Begin();
  Result<nlohmann::json> NextChunk();
  void HearRefusal(const nlohmann::json& packet);
  Result<void> HearAnswer(const nlohmann::json& packet);
  Result<void> HearExecuted(const nlohmann::json& packet);
  Result<void> HearChunk(const nlohmann::json& packet);
  Result<void> Write(std::string_view bytes);
  void Done(nlohmann::json result);

  const AgentOperation operation_;
  const Files files_;
  const std::chrono::seconds deadline_;
  std::size_t at_ = 0;  ///< of the command under way
  bool asked_ = false;  ///< its first packet is sent
  std::optional<File> file_;
  std::optional<std::uint64_t>
      put_at_;                 ///< how much of file_ is sent; none: all, or nothing to send
  std::uint64_t fetched_ = 0;  ///< bytes
  bool has_fetched_ = false;
  std::optional<int> fetched_mode_;
  std::optional<RunningCommand> executed_;  ///< collects the output of an `execute`
  std::optional<RunningCommand> command_;
  std::string to_kill_;  ///< the id of that command, for as long as it may run
  nlohmann::json results_ = nlohmann::json::object();
  std::optional<std::string> error_;
};

}  // namespace sf::reconcile
