// SPDX-License-Identifier: Apache-2.0
#include "node/model/agent_operation.h"

#include <algorithm>
#include <array>
#include <utility>

#include "node/base/json_text.h"
#include "node/types/login.h"

namespace sf {
namespace {

using nlohmann::json;

/// Removes all leading `letters` from `text`. Returns whether there were any.
bool Skip(std::string_view& text, std::string_view letters) {
  const std::size_t end = std::min(text.find_first_not_of(letters), text.size());
  text.remove_prefix(end);
  return end > 0;
}

}  // namespace

Result<AgentOperationState> ParseAgentOperationState(std::string_view text) {
  if (const auto state = FromName<AgentOperationState>(text)) return *state;
  return Fail(Code::kInternal, "unknown agent operation state: {}", text);
}

json PutBlobCommand(const BlobId& blob, const std::string& path) {
  return {{"command", "put-blob"}, {"blob_uuid", blob.value}, {"path", path}};
}

json WriteFileCommand(const std::string& path, std::size_t size) {
  return {{"command", "write-file"}, {"path", path}, {"input_size", size}};
}

json ChmodCommand(const std::string& path, const json& mode) {
  return {{"command", "chmod"}, {"path", path}, {"mode", mode}};
}

json GetFileCommand(const std::string& path) { return {{"command", "get-file"}, {"path", path}}; }

json ReadFileCommand(const std::string& path) {
  json command = GetFileCommand(path);
  command["inline"] = true;
  return command;
}

json ExecuteCommand(const std::string& command_line) {
  return {{"command", "execute"}, {"commandline", command_line}, {"block-for-result", true}};
}

json RunLimitedCommand(const std::string& command_line, std::size_t input_size,
                       std::optional<std::int64_t> timeout_s) {
  json command = {{"command", "run"}, {"commandline", command_line}, {"input_size", input_size}};
  if (timeout_s) command["timeout"] = *timeout_s;
  return command;
}

json SetPasswordCommand(const std::string& user, const std::string& hash) {
  json command = ExecuteCommand(ForLoginUser(user, CommandToSetPassword(hash)));
  command["password_hash"] = hash;
  return command;
}

std::string PasswordSetBy(const AgentOperation& operation, const json& results) {
  const bool has_succeeded = results.is_object() && results.value("/0/result"_json_pointer, false);
  return has_succeeded ? TextAt(operation.commands.at(0), "password_hash") : "";
}

std::string ProgramOf(const AgentOperation& operation) {
  constexpr std::string_view kBlanks = " \t\n";
  constexpr std::string_view kPathLetters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._+-";
  constexpr std::size_t kMaxLength = 255;
  // Scripts begin with these words of the shell, which name no program.
  constexpr auto kShellWords =
      std::to_array<std::string_view>({".", "case", "cd", "eval", "exec", "export", "for", "if",
                                       "set", "trap", "umask", "until", "while"});
  if (operation.commands.empty()) return "";
  const std::string line = TextAt(operation.commands[0], "commandline");
  std::string_view word = line;
  Skip(word, kBlanks);
  word = word.substr(0, word.find_first_of(kBlanks));
  const bool is_path = word.size() <= kMaxLength &&
                       word.find_first_not_of(kPathLetters) == std::string_view::npos &&
                       !std::ranges::contains(kShellWords, word);
  return is_path ? std::string(word) : "";
}

bool HasInput(const AgentOperation& operation) {
  return !operation.commands.empty() && operation.commands[0].value("input_size", 0) > 0;
}

bool ReadsInline(const AgentOperation& operation) {
  return !operation.commands.empty() && operation.commands[0].value("inline", false);
}

std::vector<BlobId> BlobsToPut(const json& commands) {
  std::vector<BlobId> blobs;
  for (const json& command : commands) {
    if (command.contains("blob_uuid")) blobs.emplace_back(command["blob_uuid"].get<std::string>());
  }
  return blobs;
}

bool IsSymbolicMode(std::string_view text) {
  for (;;) {
    Skip(text, "ugoa");
    do {
      if (text.empty() || !std::string_view("+-=").contains(text.front())) {
        return false;
      }
      text.remove_prefix(1);
      Skip(text, "rwxXstugo");
    } while (!text.empty() && text.front() != ',');
    if (text.empty()) return true;
    text.remove_prefix(1);
  }
}

}  // namespace sf
