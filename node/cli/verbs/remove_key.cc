// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/remove_key.h"

#include <set>
#include <sstream>
#include <string>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/cli/verbs/agent_wait.h"
#include "node/client/wait.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/ssh_keys.h"

namespace sf::cli {
namespace {

Result<std::string> KeysToRemove(const std::string& typed) {
  // The base64 of every public key begins with the length of its type's name.
  if (typed.find(" AAAA") != std::string::npos) return typed;
  return TRY(ReadSshKey(typed)).text;
}

/// Returns the files that the agent has changed.
Result<std::set<std::string>> AwaitChangedFiles(ApiClient& client, const std::string& uuid) {
  const auto operation = TRY(client.Call(endpoints::kGetAgentOperation, {uuid}));
  const auto done = AwaitOperation(client, operation, client::kMaxRestart);
  if (!done) {
    // The wait times out only while no node answers, and scripts expect that exit status.
    const Code code = done.error().code == Code::kNotReady ? Code::kUnavailable : done.error().code;
    return Fail(code, "the guest may still have the key: {}", done.error().message);
  }
  const CommandResult& result = done->result;
  if (result.return_code != 0) {
    return Fail(Code::kConflict, "the guest may still have the key, because its agent failed: {}",
                Trimmed(result.errors));
  }
  std::set<std::string> files;
  std::istringstream lines(result.output);
  for (std::string line; std::getline(lines, line);) files.insert(line);
  return files;
}

Result<Outcome> RemoveKey(ApiClient& client, const Arguments& given, Style style) {
  const std::string& instance = Text(given, "instance");
  const KeyRemovalView removal = TRY(client.Call(
      endpoints::kRemoveSshKey, {instance}, {TRY(KeysToRemove(Text(given, "key")))}, kAtNewerNode));
  if (!removal.operation_uuid) {
    return Fail(Code::kConflict,
                "the key is {} the settings of {}, but the guest may still have it, because its "
                "agent is not ready; retry when the guest is running, or rebuild it",
                removal.was_in_settings ? "removed from" : "not in", instance);
  }
  nlohmann::json said = nlohmann::json::array();
  if (removal.was_in_settings) said.push_back("Removed from the settings");
  const auto files = TRY(AwaitChangedFiles(client, *removal.operation_uuid));
  for (const std::string& file : files) said.push_back("Removed from " + file);
  if (said.empty()) Warn(fmt::format("{} does not have this key", instance));
  const nlohmann::json shown = {{"was_in_settings", removal.was_in_settings}, {"files", files}};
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
