// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/types/key_history.h"

// These verbs of `sf namespace` concern its keys.
namespace sf::cli {

/// Appends --with-added and --keep-added.
std::vector<Parameter> WithFlagsForAdded(std::vector<Parameter> parameters);

/// Deletes a key or a person, and returns the response. If the node needs one of these flags, a
/// terminal is asked.
Result<std::string> SendKeyDeletion(ApiClient& client, const Arguments& given,
                                    const endpoints::Operation& endpoint,
                                    const client::Names& names);

/// Returns a line for each access that went with the key or person `deleted`, and one with a remedy
/// for each that is left.
std::vector<std::string> DescribeGrants(const KeyDeletionView& grants, const std::string& deleted);

Verb ListKeysVerb();
Verb AddKeyVerb();
Verb UpdateKeyVerb();
Verb DeleteKeyVerb();

}  // namespace sf::cli
