// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "node/cli/client.h"
#include "node/types/agent_operation.h"

namespace sf::cli {

struct CompletedOperation {
  CommandResult result;  ///< This is that of its first command.
  std::string answer;
};

/// Fails unless the operation becomes complete. The node limits its time (AGENT_DEADLINE), so
/// patience counts only while no node answers.
Result<CompletedOperation> AwaitOperation(ApiClient& client, AgentOperationView operation,
                                          std::chrono::seconds least_patience = {});

/// Has the agent execute `command`, and waits for it.
Result<CompletedOperation> ExecuteAndWait(ApiClient& client, const std::string& instance,
                                          const std::string& command);

}  // namespace sf::cli
