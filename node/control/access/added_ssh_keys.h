// SPDX-License-Identifier: Apache-2.0
// An SSH key works without the API, so it outlives the removal of the person who has added it.
// These functions record her keys, and find them again.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/types/key_history.h"

namespace sf::control {

/// If the present actor is a person, records the keys in each `ssh_key` and `user_data` of the
/// request's `body`. Call it after the request has succeeded.
Result<void> NoteSshKeysInRequest(Context& context, const nlohmann::json& body);
/// Does the same for the keys in a command for the agent of `instance`.
Result<void> NoteSshKeysInCommand(Context& context, const Instance& instance, std::string command);

/// Returns the digests under which the keys in `text` are recorded.
std::vector<std::string> DigestsOfSshKeys(std::string text);

/// Returns the instances and groups of `reader` that have a key that this person has added.
Result<std::vector<GrantedSshKeyView>> FindAddedSshKeys(Context& context, const Caller& reader,
                                                        const std::string& email);

}  // namespace sf::control
