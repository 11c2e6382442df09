// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "node/api/auth/auth.h"
#include "node/base/result.h"
#include "node/model/instance.h"

namespace sf::api {

/// Converts the body of POST /instances to an instance without node, ports and UUID. Checks all
/// that is possible without the database, so the networks of its interfaces are only names.
/// kInvalid names the field. kNotFound: the caller may not use the namespace.
Result<Instance> ParseInstanceRequest(const nlohmann::json& body, const Caller& caller);

/// The seconds in `delete_after`; 0 if it is null or absent: the instance is kept.
Result<std::int64_t> ReadDeleteAfter(const nlohmann::json& body);

/// Checks an entry of an instance's metadata: `tags` and `affinity` have a fixed format.
Result<void> CheckInstanceMetadata(const std::string& key, const nlohmann::json& value);

/// Checks an entry of the metadata of any object.
Result<void> CheckMetadata(const std::string& key, const nlohmann::json& value);

/// A command for the shell of a guest that adds the keys in `ssh_key`.
Result<std::string> CommandToAddKeys(const std::string& ssh_key);

/// Adds a warning for each part of a request that its guest will not get, or will ignore.
void WarnOfIgnored(const InstanceSpec& spec, std::vector<std::string>& warnings);

/// Reads `metadata` in the body of a request that creates an object.
Result<nlohmann::json> ParseMetadata(const nlohmann::json& body);

}  // namespace sf::api
