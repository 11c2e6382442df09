// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/agent.h"

#include <algorithm>
#include <chrono>

#include "node/base/text.h"
#include "node/cli/client.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/cli/verbs/agent_execute.h"
#include "node/cli/verbs/agent_files.h"
#include "node/cli/verbs/agent_wait.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/instances.h"
#include "node/types/login.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kAgentOf = {"instance", "its name or UUID"};

/// Prints the password only when the guest has taken it.
Result<Outcome> SetPassword(ApiClient& client, const Arguments& given, Style style) {
  std::string answer;
  PasswordView made;
  const auto request = [&]() -> Result<AgentOperationView> {
    made =
        TRY(client.Call(endpoints::kSetPassword, {Text(given, "instance")}, {}, {.text = &answer}));
    return client.Call(endpoints::kGetAgentOperation, {made.operation_uuid});
  };
  const CommandResult result = TRY(RunOperation(client, request)).result;
  if (result.return_code.value_or(0) != 0)
    return Fail(Code::kConflict, "cannot set the password in the guest: {}", result.errors);
  json shown = json::parse(answer);
  if (const std::string user(Trimmed(result.output)); IsLoginUser(user)) {
    Hint("this is the password for user " + user);
    shown["user"] = user;
  }
  return Outcome{
      Render(Lines(), style, JsonText(style == Style::kJson ? shown : json(made.password)))};
}

Verb PasswordVerb() {
  Verb verb = MakeVerb("password", endpoints::kSetPassword,
                       "Reset the console password of the login user, and print it once.",
                       "password web1", Lines(), {{"instance", "its name or UUID"}});
  verb.run = &SetPassword;
  return verb;
}

Result<Outcome> AddLoginKey(ApiClient& client, const Arguments& given, Style /*style*/) {
  const SshKey key = TRY(Has(given, "file") ? ReadSshKey(Text(given, "file")) : EnsureOwnKey());
  // The base64 of every public key begins with the length of its type's name.
  if (!key.text.contains(" AAAA"))
    return Fail(Code::kInvalid, "{} does not contain an OpenSSH public key",
                Has(given, "file") ? Text(given, "file") : key.identity);
  TRY(AddKeyByAgent(client, Text(given, "instance"), key.text));
  return Outcome{};
}

Verb AddLoginKeyVerb() {
  Verb verb = MakeVerb(
      "add-key", endpoints::kExecuteInGuest,
      "Authorize an SSH key through the agent. It is stored on the disk, so a rebuild removes it.",
      "add-key web1", Nothing(), {kAgentOf, {"[file]", "public key file (default: your own key)"}});
  verb.run = &AddLoginKey;
  return verb;
}

Result<Outcome> Cancel(ApiClient& client, const Arguments& given, Style style) {
  const std::string& instance = Text(given, "instance");
  const auto queue = TRY(client.Call(endpoints::kListAgentOperations, {instance}));
  const bool is_named = Has(given, "operation");
  const auto found =
      is_named ? std::ranges::find(queue, Text(given, "operation"), &AgentOperationView::uuid)
               : queue.begin();
  if (found == queue.end()) {
    return Fail(Code::kNotFound, "{} has no unfinished agent operation{}", instance,
                is_named ? " " + Text(given, "operation") : "");
  }
  const std::string fate = TRY(CancelOperation(client, found->uuid));
  return Outcome{Render(Lines(), style, JsonText(json(fate)))};
}

Verb CancelVerb() {
  Verb verb = MakeVerb(
      "cancel", endpoints::kDeleteAgentOperation,
      "Cancel an agent operation, so that the next one can begin. A command that has begun goes "
      "on in the guest, unless it was started with --stdin or --timeout.",
      "cancel web1", Lines(),
      {kAgentOf, {"[operation]", "its UUID (default: the oldest unfinished one)"}});
  verb.run = &Cancel;
  return verb;
}

}  // namespace

Result<void> AwaitKey(ApiClient& client, const std::string& instance,
                      std::chrono::seconds least_patience) {
  const auto operations =
      TRY(client.Call(endpoints::kListAgentOperations, {instance}, {.all = true}));
  if (operations.empty()) return {};
  const CommandResult result =
      TRY(AwaitOperation(client, operations.back(), least_patience)).result;
  if (result.return_code.value_or(0) == 0) return {};
  return Fail(Code::kConflict, "instance {} is now yours, but adding the SSH key failed: {}",
              instance, result.errors);
}

Result<void> ExecuteByAgent(ApiClient& client, const std::string& instance,
                            const std::string& command) {
  const CommandResult result = TRY(ExecuteAndWait(client, instance, command)).result;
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
  return {PasswordVerb(),
          AddLoginKeyVerb(),
          AgentExecuteVerb(),
          AgentUploadVerb(),
          AgentDownloadVerb(),
          CancelVerb(),
          MakeVerb("operations", endpoints::kListAgentOperations, "List agent operations.",
                   "operations web1 --all",
                   Table({{"UUID", &AgentOperationView::uuid},
                          {"STATE", &AgentOperationView::state},
                          {"COMMAND", {&AgentOperationView::commands, 0, &AgentCommand::command}},
                          {"ERROR", &AgentOperationView::error_message}}),
                   {kAgentOf,
                    {"-a,--all", "include operations that finished within the last day",
                     &AgentOperationQuery::all, Type::kSwitch}})};
}

}  // namespace sf::cli
