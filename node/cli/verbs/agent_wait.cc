// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/agent_wait.h"

#include <algorithm>
#include <utility>

#include "node/cli/output/progress.h"
#include "node/types/endpoints/agent.h"

namespace sf::cli {

Result<CompletedOperation> AwaitOperation(ApiClient& client, AgentOperationView operation,
                                          std::chrono::seconds least_patience) {
  const auto patience = std::max(client.patience(), least_patience);
  using enum AgentOperationState;
  CompletedOperation completed;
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
      return Fail(Code::kNotReady,
                  "agent operation {} is still {} after {} s; it continues in the background",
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

Result<CompletedOperation> ExecuteAndWait(ApiClient& client, const std::string& instance,
                                          const std::string& command) {
  return AwaitOperation(client,
                        TRY(client.Call(endpoints::kExecuteInGuest, {instance}, {command})));
}

}  // namespace sf::cli
