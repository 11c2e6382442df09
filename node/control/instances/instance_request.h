// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/model/caller.h"
#include "node/model/instance.h"

namespace sf::control {

/// Converts the body of POST /instances to the instance that it asks for. Checks all
/// that is possible without the database, so the networks of its interfaces are only names.
/// kInvalid names the field of the long form. kNotFound: the caller may not use the namespace.
Result<WantedInstance> ParseInstanceRequest(const nlohmann::json& body, const Caller& caller);

/// Makes the checks that earlier releases lacked, but only for the values in which `wanted` differs
/// from `before`. So an instance or a group keeps what it has.
Result<void> CheckNewValues(const WantedInstance& before, const WantedInstance& wanted);

/// Checks the `devices` of a request, and sorts them, so that equal requests get equal lists.
Result<std::vector<std::string>> ReadDeviceModels(const std::vector<std::string>& typed);

/// Checks one interface, which errors call `where`. Does not look up its network.
Result<InterfaceSpec> ToInterfaceSpec(const InterfaceCreate& request, const std::string& where);

/// A command for the shell of a guest that adds the keys in `ssh_key`.
Result<std::string> CommandToAddKeys(const std::string& ssh_key);

/// Adds a warning for each part of a request that its guest will not get, or will ignore.
void WarnOfIgnored(Architecture architecture, const InstanceSpec& spec,
                   std::vector<std::string>& warnings);

}  // namespace sf::control
