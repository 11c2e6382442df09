// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "node/cli/ssh/guest_login.h"

// sf inventory and sf ssh-config share these functions.
namespace sf::cli {

/// Returns the instances of the namespace that have a network, by name. A second one of a name gets
/// the beginning of its UUID appended. It waits for those that boot, and warns of missing host
/// keys.
Result<std::map<std::string, Guest>> ListSshHosts(ApiClient& client);

/// Returns `text` as one word of a setting in which ssh replaces tokens such as %h.
std::string ProxyWord(const std::string& text);

}  // namespace sf::cli
