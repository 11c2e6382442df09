// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/agent_operations.h"

#include <algorithm>
#include <charconv>

#include "node/base/text.h"
#include "node/control/access/added_ssh_keys.h"
#include "node/control/images/disk_bases.h"
#include "node/control/instances/password.h"
#include "node/store/access/leftovers.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::control {
namespace {

constexpr std::size_t kMaxGuestPath = 4096;
constexpr std::size_t kMaxCommandLine = 64 << 10;
constexpr int kMostMode = 0177777;

Result<void> CheckGuestArgument(const std::string& text, const char* field, std::size_t most) {
  if (text.size() <= most && !text.contains('\0')) return {};
  return Fail(Code::kInvalid, "{} must be 1 to {} bytes long, without NUL bytes", field, most);
}

/// Digits are octal, as for chmod(1). But the original's clients send a whole st_mode in decimal,
/// like "33188", which has more than four digits and no leading zero.
std::optional<int> ModeInDigits(const std::string& text) {
  constexpr std::size_t kMaxOctalDigits = 4;
  const int base = text.size() <= kMaxOctalDigits || text.starts_with('0') ? 8 : 10;
  const char* const end = text.data() + text.size();
  int mode = 0;
  const auto [stop, error] = std::from_chars(text.data(), end, mode, base);
  return error == std::errc() && stop == end ? std::optional(mode) : std::nullopt;
}

/// Reads a number, a string of digits, or a symbolic mode of chmod(1).
Result<nlohmann::json> ReadFileMode(const nlohmann::json& mode) {
  std::optional<std::int64_t> number = ToWholeNumber(mode);
  if (mode.is_string()) {
    const auto& text = mode.get_ref<const std::string&>();
    if (text.size() <= kMaxGuestPath && IsSymbolicMode(text)) return mode;
    number = ModeInDigits(text);
  }
  if (number && *number >= 0 && *number <= kMostMode) return nlohmann::json(*number);
  return WrongField("mode", R"(must be octal like "0644", or symbolic like "u+x,go=r")");
}

Result<std::string> ReadInlineBytes(const std::string& text, const std::string& field) {
  auto bytes = DecodeBase64(text);
  if (!bytes) return WrongField(field, "is not valid base64");
  if (bytes->size() <= kMaxInlineBytes) return bytes;
  return InField(field,
                 Fail(Code::kTooLarge,
                      "{} is larger than {} KiB; upload it, then put it into a file in the guest",
                      field, kMaxInlineBytes >> 10));
}

Result<AgentOperation> AskAgent(Context& context, const Instance& instance,
                                const std::vector<nlohmann::json>& commands,
                                std::string_view input = {}) {
  AgentOperation made = TRY(context.store.agent_operations.Create(instance.uuid, commands, input));
  context.wake(instance.node);
  return made;
}

}  // namespace

Result<void> CheckAgentIsReady(const Instance& instance) {
  // The agent's state follows a pause only after a while.
  const bool is_just_paused = instance.power_state == PowerState::kPaused && instance.agent.ready();
  if (instance.state == InstanceState::kCreated && instance.agent.ready() && !is_just_paused)
    return {};
  const std::string state = is_just_paused ? "not ready (instance paused)" : instance.agent.state;
  const char* why = "";
  if (!instance.spec.has_agent)
    why = "; its config drive does not install an agent, so its image must include one";
  if (instance.login.boot == BootState::kSilent) why = "; this boot has printed nothing";
  if (instance.login.boot == BootState::kPanicked) why = "; its console shows a kernel panic";
  return Because(Reason::kAgentNotReady, Fail(Code::kInvalid, "the agent in instance {} is {}{}",
                                              instance.uuid, state, why));
}

Result<AgentOperation> PutGuestFile(Context& context, const Request& request,
                                    const Instance& instance, const PutFileRequest& wanted) {
  TRY(CheckAgentIsReady(instance));
  TRY(CheckGuestArgument(wanted.path, "path", kMaxGuestPath));
  auto read = ReadFileMode(wanted.mode);
  if (!read) read.error().code = Code::kNotReady;  // The original's API answers 406.
  const nlohmann::json mode = TRY(std::move(read));
  const Blob blob = TRY(FindBlob(context.store.blobs, request.caller, wanted.blob_uuid)).blob;
  if (!blob.stored) {
    return Fail(
        Code::kInvalid,
        "blob {} is an image from a URL, which cannot be sent to a guest: upload the file instead",
        blob.uuid);
  }
  TRY(store::CheckRoomForAgentFile(context.store.database, instance.spec.name_space, blob.size));
  return AskAgent(context, instance,
                  {PutBlobCommand(blob.uuid, wanted.path), ChmodCommand(wanted.path, mode)});
}

Result<AgentOperation> GetGuestFile(Context& context, const Instance& instance,
                                    const std::string& path) {
  TRY(CheckAgentIsReady(instance));
  TRY(store::CheckRoomForAgentFile(context.store.database, instance.spec.name_space, 1));
  TRY(CheckGuestArgument(path, "path", kMaxGuestPath));
  return AskAgent(context, instance, {GetFileCommand(path)});
}

Result<AgentOperation> ExecuteInGuest(Context& context, const Instance& instance,
                                      const std::string& command_line,
                                      const nlohmann::json& notes) {
  TRY(CheckAgentIsReady(instance));
  TRY(CheckGuestArgument(command_line, "command_line", kMaxCommandLine));
  TRY(NoteSshKeysInCommand(context, instance, command_line));
  nlohmann::json command = ExecuteCommand(command_line);
  command.update(notes);
  return AskAgent(context, instance, {std::move(command)});
}

Result<AgentOperation> WriteGuestFile(Context& context, const Instance& instance,
                                      const WriteFileRequest& wanted) {
  TRY(CheckGuestArgument(wanted.path, "path", kMaxGuestPath));
  // JSON has no octal numbers, so nobody can tell what 400 means.
  if (wanted.mode.is_number()) return WrongField("mode", R"(must be a string, like "0644")");
  const nlohmann::json mode = TRY(ReadFileMode(wanted.mode));
  const std::string content = TRY(ReadInlineBytes(wanted.content.value_or(""), "content"));
  TRY(CheckAgentIsReady(instance));
  return AskAgent(context, instance,
                  {WriteFileCommand(wanted.path, content.size()), ChmodCommand(wanted.path, mode)},
                  content);
}

Result<AgentOperation> ReadGuestFile(Context& context, const Instance& instance,
                                     const std::string& path) {
  TRY(CheckGuestArgument(path, "path", kMaxGuestPath));
  TRY(CheckAgentIsReady(instance));
  return AskAgent(context, instance, {ReadFileCommand(path)});
}

Result<AgentOperation> RunInGuest(Context& context, const Instance& instance,
                                  const RunCommandRequest& wanted) {
  TRY(CheckGuestArgument(wanted.command_line, "command_line", kMaxCommandLine));
  const std::string input = TRY(ReadInlineBytes(wanted.input, "stdin"));
  TRY(CheckAgentIsReady(instance));
  TRY(NoteSshKeysInCommand(context, instance, wanted.command_line));
  return AskAgent(context, instance,
                  {RunLimitedCommand(wanted.command_line, input.size(), wanted.timeout_s)}, input);
}

Result<PasswordView> SetGuestPassword(Context& context, const Instance& instance) {
  TRY(CheckAgentIsReady(instance));
  const Password password = TRY(MakePassword());
  const AgentOperation made =
      TRY(AskAgent(context, instance, {SetPasswordCommand(instance.login.user, password.hash)}));
  return PasswordView{password.text, made.uuid.value};
}

Result<AgentOperation> DeleteAgentOperation(Context& context, const AgentOperation& operation) {
  TRY(context.store.agent_operations.Delete(operation.uuid));
  if (const auto instance = context.store.instances.Find(operation.instance))
    context.wake(instance->node);
  return context.store.agent_operations.Find(operation.uuid);
}

}  // namespace sf::control
