// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/control/context.h"
#include "node/model/agent_operation.h"
#include "node/model/instance.h"

namespace sf::control {

/// Returns kInvalid unless the guest runs, and its agent accepts operations.
Result<void> CheckAgentIsReady(const Instance& instance);

// A request for the agent of an instance becomes a row, which the instance's node carries out.
// These functions return kInvalid while the agent is not ready.

Result<AgentOperation> PutGuestFile(Context& context, const Request& request,
                                    const Instance& instance, const PutFileRequest& wanted);

Result<AgentOperation> GetGuestFile(Context& context, const Instance& instance,
                                    const std::string& path);

/// For a command that the node has written, `notes` has further fields: its `purpose`, for people
/// who see the operation, and what its end needs.
Result<AgentOperation> ExecuteInGuest(Context& context, const Instance& instance,
                                      const std::string& command_line,
                                      const nlohmann::json& notes = nlohmann::json::object());

Result<AgentOperation> WriteGuestFile(Context& context, const Instance& instance,
                                      const WriteFileRequest& wanted);

Result<AgentOperation> ReadGuestFile(Context& context, const Instance& instance,
                                     const std::string& path);

Result<AgentOperation> RunInGuest(Context& context, const Instance& instance,
                                  const RunCommandRequest& wanted);

Result<PasswordView> SetGuestPassword(Context& context, const Instance& instance);

/// Also ends an operation in progress. The guest may have run a part of it.
Result<AgentOperation> DeleteAgentOperation(Context& context, const AgentOperation& operation);

}  // namespace sf::control
