// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

namespace sf::cli {

// Flags and lab files share these two readers.

/// Reads "NET" or "NET@ADDRESS". It also takes a colon, which other tools use in such words.
nlohmann::json InterfaceOfWord(const std::string& text);
/// Reads "SIZE", "SIZE@IMAGE", or "IMAGE" for a disk as large as its image.
Result<nlohmann::json> DiskOfWord(const std::string& text);

/// The body of POST /instances for the arguments of `sf instance create`. Reads the files that they
/// name. kInvalid: wrong arguments.
Result<nlohmann::json> InstanceRequest(const Arguments& given);

/// Unless CPUs and memory were given as words, adds the user's SSH key and the network `default` to
/// such a body, if it has none. Makes the key at its first use. In any case, uploads the images
/// that are local files.
Result<void> AddDefaults(ApiClient& client, const Arguments& given, nlohmann::json& body);

/// Sets `ssh_key` to the user's key, or warns.
Result<void> AddOwnKey(nlohmann::json& body);

/// Only the fields for which there are arguments.
Result<nlohmann::json> InstanceChange(const Arguments& given);

/// The parameters that both read.
std::vector<Parameter> InstanceParameters();

/// The same for POST /instances/{ref}/interfaces and `sf instance add-interface`.
Result<nlohmann::json> InterfaceRequest(const Arguments& given);
std::vector<Parameter> InterfaceParameters();

}  // namespace sf::cli
