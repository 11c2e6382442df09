// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// Waits until the agent has added the key with which `instance` was taken out of its group.
/// It outlasts an outage of `least_patience`, also if the client has less patience.
Result<void> AwaitKey(ApiClient& client, const std::string& instance,
                      std::chrono::seconds least_patience = {});

/// Has the agent of an instance run `command` as root. An error unless its status is 0.
Result<void> ExecuteByAgent(ApiClient& client, const std::string& instance,
                            const std::string& command);

/// Has the agent add a public `key` for the login user.
Result<void> AddKeyByAgent(ApiClient& client, const std::string& instance, const std::string& key);

/// Verbs that use the agent in an instance. Each waits for its operation, and fails if that fails.
std::vector<Verb> AgentVerbs();

}  // namespace sf::cli
