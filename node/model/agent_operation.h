// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/types/agent_operation.h"

namespace sf {

using AgentOperationId = Id<struct AgentOperationTag>;

Result<AgentOperationState> ParseAgentOperationState(std::string_view text);

/// Commands for the agent in an instance, which run one after the other.
struct AgentOperation {
  AgentOperationId uuid;
  NamespaceId name_space;
  InstanceId instance;
  AgentOperationState state = AgentOperationState::kQueued;
  nlohmann::json commands = nlohmann::json::array();  ///< as clients see them
  nlohmann::json results = nlohmann::json::object();  ///< by the position of the command, as text
  std::string error_message;
  double age_s = 0;  ///< since it was requested, by the database's clock, when it was read
  std::int64_t version = 0;
};

// Commands.
nlohmann::json PutBlobCommand(const BlobId& blob, const std::string& path);
/// The operation's input is the content.
nlohmann::json WriteFileCommand(const std::string& path, std::size_t size);
/// `mode` is a number, or symbolic as for chmod(1).
nlohmann::json ChmodCommand(const std::string& path, const nlohmann::json& mode);
nlohmann::json GetFileCommand(const std::string& path);
/// Gets a file, which the result may have inline.
nlohmann::json ReadFileCommand(const std::string& path);
nlohmann::json ExecuteCommand(const std::string& command_line);
/// The operation's input is the command's.
nlohmann::json RunLimitedCommand(const std::string& command_line, std::size_t input_size,
                                 std::optional<std::int64_t> timeout_s);
/// If it succeeds, the instance has this hash from then on, and passes it to its successor.
nlohmann::json SetPasswordCommand(const std::string& user, const std::string& hash);

/// The hash of the password that an operation with these `results` has set; empty if there is none.
std::string PasswordSetBy(const AgentOperation& operation, const nlohmann::json& results);

/// The first word of the command line that it executes, if that is a plain path, or else an empty
/// text. Any other part of the line may be a secret.
std::string ProgramOf(const AgentOperation& operation);

/// Whether the operation was created with bytes for the guest.
bool HasInput(const AgentOperation& operation);
/// Whether it is a ReadFileCommand().
bool ReadsInline(const AgentOperation& operation);

/// The blobs that the commands put into the instance.
std::vector<BlobId> BlobsToPut(const nlohmann::json& commands);

/// Whether `text` is a symbolic mode of chmod(1), such as "u+x,go=r".
bool IsSymbolicMode(std::string_view text);

}  // namespace sf
