// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "node/cli/client.h"
#include "node/types/agent_operation.h"

namespace sf::cli {

struct CompletedOperation {
  CommandResult result;  ///< This is that of its first command.
  std::string answer;
};

/// Fails unless the operation becomes complete, and at once if its guest cannot begin it. The node
/// limits its time (AGENT_DEADLINE), so patience counts only while no node answers. The operation
/// stays, whatever ends the wait.
Result<CompletedOperation> AwaitOperation(ApiClient& client, AgentOperationView operation,
                                          std::chrono::seconds least_patience = {});

/// Has `request` make an operation, and waits for it. Cancels it after a signal, or if its guest
/// cannot begin it: it would block later operations, or run unseen.
Result<CompletedOperation> RunOperation(ApiClient& client,
                                        const std::function<Result<AgentOperationView>()>& request);

/// Does the same for an operation that executes `command`.
Result<CompletedOperation> ExecuteAndWait(ApiClient& client, const std::string& instance,
                                          const std::string& command);

/// Deletes an operation, unless it has ended. Returns a sentence about how far it had come.
Result<std::string> CancelOperation(ApiClient& client, const std::string& uuid);

}  // namespace sf::cli
