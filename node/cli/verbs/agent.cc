// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/agent.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <filesystem>

#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/client.h"
#include "node/cli/files/download.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/login.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kAgentOf = {"instance", "its name or UUID"};

/// Describes an operation that is complete.
struct Completed {
  CommandResult result;  ///< This is that of its first command.
  std::string answer;
};

/// The node limits the time of an operation (AGENT_DEADLINE), so patience counts only while no node
/// answers.
Result<Completed> Await(ApiClient& client, AgentOperationView operation,
                        std::chrono::seconds least_patience = {}) {
  const auto patience = std::max(client.patience(), least_patience);
  using enum AgentOperationState;
  Completed completed;
  Elapsed answered{};
  Progress progress;
  const auto is_complete = [&](Elapsed waited) -> Result<bool> {
    const std::string state(ToString(operation.state));
    if (operation.state == kComplete) return true;
    if (operation.state == kError || operation.state == kDeleted) {
      return Fail(Code::kConflict, "agent operation {}: {}", operation.uuid,
                  operation.state == kError ? operation.error_message.value_or("") : state);
    }
    if (!std::exchange(completed.answer, "").empty()) answered = waited;
    if (waited - answered >= patience) {
      return Fail(Code::kNotReady, "agent operation {} is still {} after {} s; it continues",
                  operation.uuid, state, patience.count());
    }
    progress.Show("agent operation", state);
    return false;
  };
  TRY(Watch(client, endpoints::kGetAgentOperation, {operation.uuid}, operation, is_complete,
            &completed.answer));
  if (completed.answer.empty()) completed.answer = JsonText(ToApi(operation));
  completed.result = ReadAnswer<CommandResult>(operation.results["0"]).value_or(CommandResult());
  return completed;
}

Result<Completed> RunInGuest(ApiClient& client, const std::string& instance,
                             const std::string& command) {
  return Await(client, TRY(client.Call(endpoints::kExecuteInGuest, {instance}, {command})));
}

/// Long output is in a blob, and not in the result.
Result<std::string> Output(ApiClient& client, const std::string& text, const std::string& blob) {
  if (blob.empty()) return text;
  return client.Call(endpoints::kDownloadBlob, {blob});
}

/// Whether `test FLAG PATH` succeeds in the guest.
Result<bool> TestPath(ApiClient& client, const Arguments& given, const char* flag,
                      const std::string& path) {
  if (client.patience().count() == 0) return false;
  const std::string command = fmt::format("test {} {}", flag, ShellQuoted(path));
  return TRY(RunInGuest(client, Text(given, "instance"), command)).result.return_code == 0;
}

/// That of the file, unless --mode names another one. The API would read 755 as a decimal number.
json ModeOf(const Arguments& given) {
  std::error_code ignored;
  int mode = static_cast<int>(std::filesystem::status(Text(given, "file"), ignored).permissions() &
                              std::filesystem::perms::all);
  const std::string& text = Text(given, "mode");
  const char* const end = text.data() + text.size();
  return std::from_chars(text.data(), end, mode, 8).ptr == end ? json(mode) : json(text);
}

/// Prints the password only when the guest has taken it.
Result<Outcome> SetPassword(ApiClient& client, const Arguments& given, Style style) {
  std::string answer;
  const PasswordView made = TRY(client.Call(endpoints::kSetPassword, {Text(given, "instance")}, {},
                                            {.needs_newer_node = true, .text = &answer}));
  const auto operation = TRY(client.Call(endpoints::kGetAgentOperation, {made.operation_uuid}));
  const CommandResult result = TRY(Await(client, operation)).result;
  if (result.return_code.value_or(0) != 0)
    return Fail(Code::kConflict, "the guest has not taken the password: {}", result.errors);
  json shown = json::parse(answer);
  // The command of an older node does not name the user.
  if (const std::string user(Trimmed(result.output)); IsLoginUser(user)) {
    Hint("this is the password of the user " + user);
    shown["user"] = user;
  }
  return Outcome{
      Render(Lines(), style, JsonText(style == Style::kJson ? shown : json(made.password)))};
}

Verb PasswordVerb() {
  Verb verb = MakeVerb("password", endpoints::kSetPassword,
                       "Give the login user a new password for the console, and print it once.",
                       "password web1", Lines(), {{"instance", "its name or UUID"}});
  verb.run = &SetPassword;
  return verb;
}

Result<Outcome> AddLoginKey(ApiClient& client, const Arguments& given, Style /*style*/) {
  const SshKey key = TRY(Has(given, "file") ? ReadSshKey(Text(given, "file")) : EnsureOwnKey());
  // The base64 of every public key begins with the length of its type's name.
  if (key.text.find(" AAAA") == std::string::npos)
    return Fail(Code::kInvalid, "{} has no public key in the format of OpenSSH",
                Has(given, "file") ? Text(given, "file") : key.identity);
  TRY(AddKeyByAgent(client, Text(given, "instance"), key.text));
  return Outcome{};
}

Verb AddLoginKeyVerb() {
  Verb verb = MakeVerb(
      "add-key", endpoints::kExecuteInGuest,
      "Let an SSH key log in, by the agent. The key is on the disk, so a rebuild removes it.",
      "add-key web1", Nothing(), {kAgentOf, {"[file]", "with a public key (default: yours)"}});
  verb.run = &AddLoginKey;
  return verb;
}

/// Copies both streams, and returns the exit status of the command.
Result<Outcome> Execute(ApiClient& client, const Arguments& given, Style style) {
  const Completed done = TRY(RunInGuest(client, Text(given, "instance"), Text(given, "command")));
  if (int waiting = 0; ::isatty(STDIN_FILENO) == 0 &&
                       ::ioctl(STDIN_FILENO, FIONREAD, &waiting) == 0 && waiting > 0) {
    Warn("the agent passes no standard input to its command; sf ssh does");
  }
  if (style == Style::kJson) return Outcome{Render(Nothing(), style, done.answer)};
  const CommandResult& result = done.result;
  const std::string errors = TRY(Output(client, result.errors, result.errors_blob));
  std::fwrite(errors.data(), 1, errors.size(), stderr);
  Outcome outcome;
  outcome.text = TRY(Output(client, result.output, result.output_blob));
  if (outcome.text.find("\uFFFD") != std::string::npos)
    Warn("the agent passes only text, and has replaced other bytes; sf ssh passes all");
  outcome.status = static_cast<int>(result.return_code.value_or(0) & 0xff);
  return outcome;
}

Result<Outcome> Download(ApiClient& client, const Arguments& given, Style style) {
  const auto asked = TRY(
      client.Call(endpoints::kGetGuestFile, {Text(given, "instance")}, {Text(given, "source")}));
  const Completed done = TRY(Await(client, asked));
  namespace fs = std::filesystem;
  std::error_code ignored;
  fs::path path = Text(given, "destination");
  if (fs::is_directory(path, ignored)) path /= fs::path(Text(given, "source")).filename();
  TRY(WriteBlob(client, done.result.content_blob, path));
  if (path == "-") return Outcome{};
  if (TRY(TestPath(client, given, "-x", Text(given, "source"))))
    fs::permissions(path, fs::perms::owner_exec, fs::perm_options::add, ignored);
  return Outcome{Render(Nothing(), style, done.answer)};
}

// Uploads the file as a temporary artifact with a unique name. The operation keeps the data that it
// needs, so the artifact is deleted as soon as the operation exists.
Result<Outcome> PutFile(ApiClient& client, const Arguments& given, Style style) {
  std::filesystem::path path = Text(given, "destination");
  const auto file = std::filesystem::path(Text(given, "file")).filename();
  if (!path.has_filename() || TRY(TestPath(client, given, "-d", path))) path /= file;
  const std::string name = "for-instance-" + RandomHex(8);
  const ArtifactView artifact =
      TRY(UploadFile(client, Text(given, "file"), name, {.artifact_type = "other"}));
  auto asked = client.Call(endpoints::kPutGuestFile, {Text(given, "instance")},
                           {artifact.blob_uuid.value_or(""), path.string(), ModeOf(given)});
  const auto deleted = client.Call(endpoints::kDeleteArtifact, {artifact.uuid});
  if (!asked) return tl::unexpected(asked.error());
  if (!deleted) return tl::unexpected(deleted.error());
  const Completed done = TRY(Await(client, *std::move(asked)));
  return Outcome{Render(Nothing(), style, done.answer)};
}

}  // namespace

Result<void> AwaitKey(ApiClient& client, const std::string& instance,
                      std::chrono::seconds least_patience) {
  const auto operations =
      TRY(client.Call(endpoints::kListAgentOperations, {instance}, {.all = true}));
  if (operations.empty()) return {};
  const CommandResult result = TRY(Await(client, operations.back(), least_patience)).result;
  if (result.return_code.value_or(0) == 0) return {};
  return Fail(Code::kConflict, "the instance {} is yours, but has not taken the key: {}", instance,
              result.errors);
}

Result<void> ExecuteByAgent(ApiClient& client, const std::string& instance,
                            const std::string& command) {
  const CommandResult result = TRY(RunInGuest(client, instance, command)).result;
  if (result.return_code == 0) return {};
  return Fail(Code::kConflict, "{}", result.errors);
}

Result<void> AddKeyByAgent(ApiClient& client, const std::string& instance, const std::string& key) {
  std::string lines = key;
  std::erase(lines, '\r');
  // The guest may name its user only at the end of its boot, and a command waits for that.
  TRY(ExecuteByAgent(client, instance, "true"));
  const InstanceView shown = TRY(client.Call(endpoints::kGetInstance, {instance}));
  const std::string user = shown.login.value_or(LoginView()).user.value_or("");
  return ExecuteByAgent(client, instance, ForLoginUser(user, CommandToAddKeys({lines})));
}

std::vector<Verb> AgentVerbs() {
  Verb execute = MakeVerb(
      "execute", endpoints::kExecuteInGuest,
      "Run a command in an instance by its agent. sf exits with the status of the "
      "command, as ssh does.",
      "execute web1 uname -a", RawText(), {kAgentOf, {"command", "a line for the guest's shell"}});
  execute.run = &Execute;
  Verb upload = MakeVerb(
      "upload", endpoints::kPutGuestFile, "Copy a file into an instance, by its agent.",
      "upload web1 motd /etc/motd", Nothing(),
      {kAgentOf,
       {"file", "local file to read"},
       {"destination", "file or directory in the instance"},
       {"--mode", "file mode, as for chmod (default: that of the file)", &PutFileRequest::mode}});
  upload.run = &PutFile;
  Verb download = MakeVerb("download", endpoints::kGetGuestFile,
                           "Copy a file out of an instance, by its agent.",
                           "download web1 /etc/motd motd", Nothing(),
                           {kAgentOf,
                            {"source", "path in the instance"},
                            {"destination", "local file or directory; - for standard output"}});
  download.run = &Download;
  return {PasswordVerb(),
          AddLoginKeyVerb(),
          execute,
          upload,
          download,
          MakeVerb("operations", endpoints::kListAgentOperations,
                   "List the operations of the agent.", "operations web1 --all",
                   Table({{"UUID", &AgentOperationView::uuid},
                          {"STATE", &AgentOperationView::state},
                          {"COMMAND", {&AgentOperationView::commands, 0, &AgentCommand::command}},
                          {"ERROR", &AgentOperationView::error_message}}),
                   {kAgentOf,
                    {"-a,--all", "with operations that ended within the last day",
                     &AgentOperationQuery::all, Type::kSwitch}})};
}

}  // namespace sf::cli
