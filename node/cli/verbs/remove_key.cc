// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/remove_key.h"

#include <optional>
#include <set>
#include <sstream>
#include <string>

#include "node/base/fixed_texts.h"
#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/cli/verbs/agent_wait.h"
#include "node/client/wait.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/ssh_keys.h"
#include "node/types/error.h"
#include "node/types/side_channels.h"

namespace sf::cli {
namespace {

Result<std::string> KeysToRemove(const std::string& typed) {
  // The base64 of every public key begins with the length of its type's name.
  if (typed.contains(" AAAA")) return typed;
  return TRY(ReadSshKey(typed)).text;
}

struct Removed {
  bool from_settings = false;
  std::set<std::string> files = {};
  std::set<std::string> keys = {};
};

/// Whether an agent that is not ready may become so by itself.
bool MayGetAgent(const InstanceView& instance) {
  if (!HasAgentChannel(instance.side_channels)) return false;
  if (IsUnderConstruction(instance.state)) return true;
  if (instance.state != InstanceState::kCreated || instance.power_state != PowerState::kOn)
    return false;
  if (!ExplainBoot(instance).empty()) return false;
  return instance.has_agent || instance.login.value_or(LoginView()).boot != BootState::kComplete;
}

/// Repeats the request while the guest boots. Returns the agent's operation.
Result<std::string> RequestRemoval(ApiClient& client, const std::string& ref,
                                   const KeyRemovalRequest& request, Removed& removed) {
  std::optional<std::string> operation;
  const auto ask = [&]() -> Result<bool> {
    const auto removal = TRY(client.Call(endpoints::kRemoveSshKey, {ref}, request));
    removed.from_settings = removed.from_settings || removal.was_in_settings;
    removed.keys.insert(removal.removed_keys.begin(), removal.removed_keys.end());
    operation = removal.operation_uuid;
    return operation.has_value();
  };
  if (!TRY(ask())) {
    Progress progress("the guest may still have the key, so repeat the command");
    TRY(WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
      const InstanceView instance = TRY(client.Call(endpoints::kGetInstance, {ref}));
      if (waited >= client.patience() || !MayGetAgent(instance)) return true;
      progress.Show(instance.name, "waiting for its agent");
      return instance.agent_state.starts_with(kAgentReady) && TRY(ask());
    }));
  }
  if (operation) return *operation;
  return Fail(Code::kConflict,
              "the key is {} the settings of {}, but the guest may still have it, because its "
              "agent is not ready; retry when the guest is running, or rebuild it",
              removed.from_settings ? "removed from" : "not in", ref);
}

/// A signal does not cancel this operation, because the settings have already lost the key.
Result<void> AwaitRemoval(ApiClient& client, const std::string& uuid, Removed& removed) {
  const auto operation = TRY(client.Call(endpoints::kGetAgentOperation, {uuid}));
  const auto done = AwaitOperation(client, operation, client::kMaxRestart);
  if (!done) {
    // The wait times out only while no node answers, and scripts expect that exit status.
    const Error& error = done.error();
    const bool is_outage = error.code == Code::kNotReady && error.reason != Reason::kAgentNotReady;
    return Fail(is_outage ? Code::kUnavailable : error.code, "the guest may still have the key: {}",
                error.message);
  }
  const CommandResult& result = done->result;
  std::istringstream files(result.output);
  for (std::string line; std::getline(files, line);) removed.files.insert(line);
  std::string errors;
  std::istringstream lines(result.errors);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(kRemovedKey)) {
      removed.keys.insert(line.substr(kRemovedKey.size()));
    } else {
      errors += line + '\n';
    }
  }
  if (result.return_code == 0) return {};
  return Fail(Code::kConflict, "the guest may still have the key, because its agent failed: {}",
              Trimmed(errors));
}

Result<Outcome> RemoveKey(ApiClient& client, const Arguments& given, Style style) {
  const std::string& instance = Text(given, "instance");
  const KeyRemovalRequest request{TRY(KeysToRemove(Text(given, "key")))};
  Removed removed;
  const std::string operation = TRY(RequestRemoval(client, instance, request, removed));
  TRY(AwaitRemoval(client, operation, removed));
  nlohmann::json said = nlohmann::json::array();
  if (removed.from_settings) said.push_back("Removed from the settings");
  for (const std::string& file : removed.files) said.push_back("Removed from " + file);
  for (const std::string& key : removed.keys) said.push_back("Removed key: " + key);
  if (said.empty()) said.push_back(instance + " does not have this key");
  const nlohmann::json shown = {
      {"was_in_settings", removed.from_settings}, {"files", removed.files}, {"keys", removed.keys}};
  return Outcome{Render(Lines(), style, JsonText(style == Style::kJson ? shown : said))};
}

}  // namespace

Verb RemoveKeyVerb() {
  Verb verb = MakeVerb(
      "remove-key", endpoints::kRemoveSshKey,
      "Remove an SSH key from the guest's accounts and from the settings, and report where it "
      "remains.",
      "remove-key web1 ann.pub", Lines(),
      {{"instance", "its name or UUID"}, {"key", "a file with the public key, or the key itself"}});
  verb.run = &RemoveKey;
  return verb;
}

}  // namespace sf::cli
