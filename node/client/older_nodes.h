// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "node/base/result.h"
#include "node/types/login.h"

// These functions make up for what nodes of release 0.2.0 or older lack.
namespace sf::cli {

class ApiClient;

/// Derives the reason for an error that has none. This is the only place where sf reads a node's
/// English.
Reason ReasonOfOlderNode(int status, std::string_view message);

/// Makes the network kDefaultNetwork in `name_space` unless it is there, or the node will do it.
Result<void> MakeDefaultNetworkOnOlderNode(ApiClient& client, const std::string& name_space);

/// Reads the login from the console, for an instance whose node reports none.
LoginView LoginOnOlderNode(ApiClient& client, const std::string& instance);

}  // namespace sf::cli
