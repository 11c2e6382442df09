// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/agent.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <charconv>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <thread>

#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/client/api_client.h"
#include "node/cli/files/download.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/types/login.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr auto kAgentInterval = std::chrono::milliseconds(30);
const Parameter kAgentOf = {"instance", "its name or UUID"};

/// The operation when it is complete. The node limits its time (AGENT_DEADLINE), so patience counts
/// only while the server does not answer.
Result<json> Await(ApiClient& client, json operation) {
  auto deadline = std::chrono::steady_clock::now() + client.patience();
  const std::string uuid = TextAt(operation, "uuid");
  Progress progress(client);
  for (;;) {
    const std::string state = TextAt(operation, "state");
    if (state == "complete") return operation;
    if (state == "error" || state == "deleted") {
      return Fail(Code::kConflict, "agent operation {}: {}", uuid,
                  state == "error" ? TextAt(operation, "error_message") : state);
    }
    if (std::chrono::steady_clock::now() >= deadline) {
      return Fail(Code::kNotReady, "agent operation {} is still {} after {} s; it continues", uuid,
                  state, client.patience().count());
    }
    operation["name"] = "agent operation";
    progress.Show(operation);
    std::this_thread::sleep_for(kAgentInterval);
    auto next = client.Ask("GET", "/agentoperations/" + uuid);
    if (next) deadline = std::chrono::steady_clock::now() + client.patience();
    if (next) operation = *std::move(next);
    if (!next && next.error().code != Code::kUnavailable) return tl::unexpected(next.error());
  }
}

Result<json> Do(ApiClient& client, const Arguments& given, const char* what, const json& body) {
  const std::string path = PathOf({"POST", "/instances/{instance}/agent/"}, given) + what;
  return Await(client, TRY(client.Ask("POST", path, body)));
}

/// The result of its first command; an empty object if there is none.
json FirstResult(const json& operation) {
  const json::json_pointer place("/results/0");
  return operation.contains(place) ? operation[place] : json::object();
}

/// The output `stream` of a command, which may be in the result or in a blob.
Result<std::string> Output(ApiClient& client, const json& result, const std::string& stream) {
  const std::string blob = TextAt(result, (stream + "_blob").c_str());
  if (blob.empty()) return TextAt(result, stream.c_str());
  return client.Call("GET", fmt::format("/blobs/{}/data", blob));
}

/// The operation for --json, otherwise nothing.
Outcome AsJson(const json& operation, Style style) {
  return style == Style::kJson ? Outcome{Render(Nothing(), style, ToText(operation))} : Outcome{};
}

/// Whether `test FLAG PATH` succeeds in the guest.
Result<bool> TestPath(ApiClient& client, const Arguments& given, const char* flag,
                      const std::string& path) {
  if (client.patience().count() == 0) return false;
  const json body = {{"command_line", fmt::format("test {} {}", flag, ShellQuoted(path))}};
  return FirstResult(TRY(Do(client, given, "execute", body))).value("return-code", json()) == 0;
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
  json made = TRY(client.AskNewerNode(
      "POST", PathOf({"POST", "/instances/{instance}/password"}, given), json::object()));
  const json operation =
      TRY(client.Ask("GET", "/agentoperations/" + TextAt(made, "operation_uuid")));
  const json result = FirstResult(TRY(Await(client, operation)));
  if (result.value("return-code", json(0)) != 0)
    return Fail(Code::kConflict, "the guest has not taken the password: {}",
                TextAt(result, "stderr"));
  // The command of an older node does not name the user.
  if (const std::string user(Trimmed(TextAt(result, "stdout"))); IsLoginUser(user)) {
    Hint("this is the password of the user " + user);
    made["user"] = user;
  }
  return Outcome{
      Render(Lines(), style, ToText(style == Style::kJson ? made : made.at("password")))};
}

Verb PasswordVerb() {
  Verb verb = MakeVerb("password", "POST", "/instances/{instance}/password",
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
      "add-key", "POST", "/instances/{instance}/agent/execute",
      "Let an SSH key log in, by the agent. The key is on the disk, so a rebuild removes it.",
      "add-key web1", Nothing(), {kAgentOf, {"[file]", "with a public key (default: yours)"}});
  verb.run = &AddLoginKey;
  return verb;
}

/// Copies both streams, and returns the exit status of the command.
Result<Outcome> Execute(ApiClient& client, const Arguments& given, Style style) {
  const json done = TRY(Do(client, given, "execute", {{"command_line", Text(given, "command")}}));
  if (int waiting = 0; ::isatty(STDIN_FILENO) == 0 &&
                       ::ioctl(STDIN_FILENO, FIONREAD, &waiting) == 0 && waiting > 0) {
    Warn("the agent passes no standard input to its command; sf ssh does");
  }
  if (style == Style::kJson) return AsJson(done, style);
  const json result = FirstResult(done);
  const std::string errors = TRY(Output(client, result, "stderr"));
  std::fwrite(errors.data(), 1, errors.size(), stderr);
  Outcome outcome;
  outcome.text = TRY(Output(client, result, "stdout"));
  if (outcome.text.find("\uFFFD") != std::string::npos)
    Warn("the agent passes only text, and has replaced other bytes; sf ssh passes all");
  const json status = result.value("return-code", json(0));
  if (status.is_number_integer()) outcome.status = status.get<int>() & 0xff;
  return outcome;
}

Result<Outcome> Download(ApiClient& client, const Arguments& given, Style style) {
  const json done = TRY(Do(client, given, "get", {{"path", Text(given, "source")}}));
  const std::string blob = TextAt(FirstResult(done), "content_blob");
  namespace fs = std::filesystem;
  std::error_code ignored;
  fs::path path = Text(given, "destination");
  if (fs::is_directory(path, ignored)) path /= fs::path(Text(given, "source")).filename();
  TRY(WriteBlob(client, blob, path));
  if (path == "-") return Outcome{};
  if (TRY(TestPath(client, given, "-x", Text(given, "source"))))
    fs::permissions(path, fs::perms::owner_exec, fs::perm_options::add, ignored);
  return AsJson(done, style);
}

// Uploads the file as a temporary artifact with a unique name. The operation keeps the data that it
// needs, so the artifact is deleted as soon as the operation exists.
Result<Outcome> PutFile(ApiClient& client, const Arguments& given, Style style) {
  std::filesystem::path path = Text(given, "destination");
  const auto file = std::filesystem::path(Text(given, "file")).filename();
  if (!path.has_filename() || TRY(TestPath(client, given, "-d", path))) path /= file;
  const std::string name = "for-instance-" + RandomHex(8);
  const json artifact = json::parse(
      TRY(UploadFile(client, Text(given, "file"), name, {{"artifact_type", "other"}})), nullptr,
      /*allow_exceptions=*/false);
  json ask = {{"blob_uuid", TextAt(artifact, "blob_uuid")}, {"path", path.string()}};
  ask["mode"] = ModeOf(given);
  auto asked = client.Ask("POST", PathOf({"POST", "/instances/{instance}/agent/put"}, given), ask);
  const auto deleted = client.Call("DELETE", "/artifacts/" + TextAt(artifact, "uuid"));
  if (!asked) return tl::unexpected(asked.error());
  if (!deleted) return tl::unexpected(deleted.error());
  const json done = TRY(Await(client, *std::move(asked)));
  return AsJson(done, style);
}

}  // namespace

Result<void> AwaitKey(ApiClient& client, const Arguments& given, const std::string& answer) {
  if (!Has(given, "sshkey") && !Has(given, "sshkeydata")) return {};
  const std::string uuid = TextAt(json::parse(answer, nullptr, false), "uuid");
  const json operations =
      TRY(client.Ask("GET", fmt::format("/instances/{}/agentoperations?all=true", uuid)));
  if (!operations.is_array() || operations.empty()) return {};
  const json result = FirstResult(TRY(Await(client, operations.back())));
  if (result.value("return-code", json(0)) == 0) return {};
  return Fail(Code::kConflict, "the instance {} is yours, but has not taken the key: {}", uuid,
              TextAt(result, "stderr"));
}

Result<void> ExecuteByAgent(ApiClient& client, const std::string& instance,
                            const std::string& command) {
  const json result = FirstResult(
      TRY(Do(client, {{"instance", {instance}}}, "execute", {{"command_line", command}})));
  if (result.value("return-code", json()) == 0) return {};
  return Fail(Code::kConflict, "{}", TextAt(result, "stderr"));
}

Result<void> AddKeyByAgent(ApiClient& client, const std::string& instance, const std::string& key) {
  std::string lines = key;
  std::erase(lines, '\r');
  return ExecuteByAgent(client, instance, CommandToAddKeys({lines}));
}

std::vector<Verb> AgentVerbs() {
  Verb execute =
      MakeVerb("execute", "POST", "/instances/{instance}/agent/execute",
               "Run a command in an instance by its agent. sf exits with the status of the "
               "command, as ssh does.",
               "execute web1 uname -a", RawText(), {kAgentOf, {"command", "for its shell"}});
  execute.run = &Execute;
  Verb upload = MakeVerb(
      "upload", "POST", "/instances/{instance}/agent/put",
      "Copy a file into an instance, by its agent.", "upload web1 motd /etc/motd", Nothing(),
      {kAgentOf,
       {"file", "local file to read"},
       {"destination", "file or folder in the instance"},
       {"--mode", "file mode, as for chmod (default: that of the file)", "mode"}});
  upload.run = &PutFile;
  Verb download = MakeVerb("download", "POST", "/instances/{instance}/agent/get",
                           "Copy a file out of an instance, by its agent.",
                           "download web1 /etc/motd motd", Nothing(),
                           {kAgentOf,
                            {"source", "path in the instance"},
                            {"destination", "local file or folder; - for standard output"}});
  download.run = &Download;
  return {PasswordVerb(),
          AddLoginKeyVerb(),
          execute,
          upload,
          download,
          MakeVerb("operations", "GET", "/instances/{instance}/agentoperations",
                   "List the operations of the agent.", "operations web1 --all",
                   Table({{"UUID", "/uuid"},
                          {"STATE", "/state"},
                          {"COMMAND", "/commands/0/command"},
                          {"ERROR", "/error_message"}}),
                   {kAgentOf,
                    {"-a,--all", "with operations that ended within the last day", "all",
                     Type::kSwitch}})};
}

}  // namespace sf::cli
