// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/metadata.h"

namespace sf {

/// The size limit of a file or an input that travels in a request or a response.
inline constexpr std::size_t kMaxInlineBytes = std::size_t{64} << 10;

/// queued -> preflight -> executing -> complete; error from any of the first three, deleted from
/// all. Preflight copies blobs to the instance's node. It may be repeated, and is skipped without
/// blobs. An operation that was executing is never started again, because it may have run in part.
enum class AgentOperationState : std::uint8_t {
  kQueued,
  kPreflight,
  kExecuting,
  kComplete,
  kError,
  kDeleted
};

constexpr auto NamesOf(AgentOperationState /*any*/) {
  return std::to_array<Named<AgentOperationState>>({{AgentOperationState::kQueued, "queued"},
                                                    {AgentOperationState::kPreflight, "preflight"},
                                                    {AgentOperationState::kExecuting, "executing"},
                                                    {AgentOperationState::kComplete, "complete"},
                                                    {AgentOperationState::kError, "error"},
                                                    {AgentOperationState::kDeleted, "deleted"}});
}

/// Holds the field that all entries of AgentOperationView::commands have.
struct AgentCommand {
  std::string command = {};
};

void ListApiFields(AgentCommand& view, auto field) { field("command", view.command, {}); }

/// An entry of AgentOperationView::results has some of these fields.
struct CommandResult {
  std::optional<std::int64_t> return_code = {};
  std::string output = {};
  std::string output_blob = {};
  std::string errors = {};
  std::string errors_blob = {};
  std::string content_blob = {};
  std::string content = {};
  bool content_expired = false;
  std::optional<std::int64_t> mode = {};
  bool timed_out = false;
  bool output_open = false;
  bool output_altered = false;
  bool output_truncated = false;
  bool errors_truncated = false;
};

void ListApiFields(CommandResult& view, auto field) {
  field("return-code", view.return_code, {});
  field("stdout", view.output, {});
  field("stdout_blob", view.output_blob, {});
  field("stderr", view.errors, {});
  field("stderr_blob", view.errors_blob, {});
  field("content_blob", view.content_blob, {});
  field("content", view.content, {});
  field("content_expired", view.content_expired, {});
  field("mode", view.mode, {});
  field("timed_out", view.timed_out, {});
  field("output_open", view.output_open, {});
  field("output_altered", view.output_altered, {});
  field("stdout_truncated", view.output_truncated, {});
  field("stderr_truncated", view.errors_truncated, {});
}

struct AgentOperationView {
  static constexpr std::string_view kSchema = "AgentOperation";
  static constexpr std::string_view kExample =
      R"({"uuid": "66bb0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d04", "namespace": "team1",
          "instance_uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "state": "complete",
          "commands": [{"command": "execute", "commandline": "uname", "block-for-result": true}],
          "results": {"0": {"command-line": "uname", "result": true, "return-code": 0,
          "stdout": "Linux\n", "stderr": ""}}, "version": 4})";

  std::string uuid = {};
  std::string name_space = {};
  std::string instance_uuid = {};
  AgentOperationState state = AgentOperationState::kQueued;
  nlohmann::json commands = nlohmann::json::array();
  nlohmann::json results = nlohmann::json::object();
  std::optional<std::string> error_message = {};
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t version = 0;
};

void ListApiFields(AgentOperationView& view, auto field) {
  field("uuid", view.uuid, {});
  field("namespace", view.name_space, {});
  field("instance_uuid", view.instance_uuid, {});
  field("state", view.state, {});
  field("commands", view.commands, {.about = "The commands, in execution order"},
        DescribedAs<std::vector<JsonObject>>());
  field("results", view.results, {.about = "The results, keyed by command index"},
        DescribedAs<std::map<std::string, JsonObject>>());
  field("error_message", view.error_message, {.about = "Why the state is error"});
  field("metadata", view.metadata, {}, DescribedAs<MetadataView>());
  field("version", view.version, {});
}

struct AgentOperationQuery {
  bool all = false;
};

void ListApiFields(AgentOperationQuery& request, auto field) {
  field("all", request.all, {.about = "Include operations that ended within the last day"});
}

struct PutFileRequest {
  static constexpr std::string_view kExample =
      R"({"blob_uuid": "55aa2c5e-6d0e-4b06-8f07-0b3b1f0f7a01", "path": "/tmp/report",
          "mode": 33188})";

  std::string blob_uuid = {};
  std::string path = {};
  nlohmann::json mode = {};
};

void ListApiFields(PutFileRequest& request, auto field) {
  field("blob_uuid", request.blob_uuid, {.required = true});
  field("path", request.path, {.about = "The path in the guest", .required = true});
  field("mode", request.mode,
        {.about = "A chmod string, like 0644 or u+x,go=r, or a number, like 33188 for rw-r--r--",
         .required = true},
        DescribedAs<std::variant<std::int64_t, std::string>>());
}

struct WriteFileRequest {
  static constexpr std::string_view kExample =
      R"({"path": "/tmp/greeting", "content": "aGVsbG8K", "mode": "0644"})";

  std::string path = {};
  std::optional<std::string> content = {};
  nlohmann::json mode = {};
};

void ListApiFields(WriteFileRequest& request, auto field) {
  field("path", request.path, {.about = "The path in the guest", .required = true});
  field("content", request.content,
        {.about = "Up to 64 KiB, in base64", .required = true, .keeps_empty_text = true});
  field("mode", request.mode, {.about = "A chmod string, like 0644 or u+x,go=r", .required = true},
        DescribedAs<std::string>());
}

struct GetFileRequest {
  static constexpr std::string_view kExample = R"({"path": "/etc/motd"})";

  std::string path = {};
};

void ListApiFields(GetFileRequest& request, auto field) {
  field("path", request.path, {.about = "The path in the guest", .required = true});
}

struct ExecuteRequest {
  static constexpr std::string_view kExample = R"({"command_line": "uname -a"})";

  std::string command_line = {};
};

void ListApiFields(ExecuteRequest& request, auto field) {
  field("command_line", request.command_line, {.required = true});
}

struct RunCommandRequest {
  static constexpr std::string_view kExample =
      R"({"command_line": "python3 -", "stdin": "cHJpbnQoNiAqIDcpCg==", "timeout": 30})";

  std::string command_line = {};
  std::string input = {};
  std::optional<std::int64_t> timeout_s = {};
};

void ListApiFields(RunCommandRequest& request, auto field) {
  field("command_line", request.command_line, {.required = true});
  field("stdin", request.input, {.about = "Up to 64 KiB, in base64"});
  field("timeout", request.timeout_s,
        {.about = "Timeout in seconds from the start of the command. The node's AGENT_DEADLINE is "
                  "the default and the maximum",
         .least = 1});
}

struct PasswordView {
  static constexpr std::string_view kExample = R"({"password": "k7mp-x3td-9hvb-q2nw",
          "operation_uuid": "5f0c3c0e-7d52-4b7e-8a41-6f2d9f1b7a30"})";

  std::string password = {};
  std::string operation_uuid = {};
};

void ListApiFields(PasswordView& view, auto field) {
  field("password", view.password, {});
  field("operation_uuid", view.operation_uuid, {.about = "The UUID of the agent operation"});
}

}  // namespace sf
