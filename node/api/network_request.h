// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/api/auth/auth.h"
#include "node/base/result.h"
#include "node/model/interface.h"
#include "node/model/network.h"

namespace sf::api {

/// Converts the body of POST /networks to a network without UUID, VNI and floating gateway.
/// kInvalid names the field. kUnauthorized: a namespace of others.
Result<Network> ParseNetworkRequest(const nlohmann::json& body, const Caller& caller);

/// Reads one interface, which errors call `where`. Does not look up its network.
Result<InterfaceSpec> ParseInterfaceSpec(const nlohmann::json& entry, const std::string& where);

/// Reads `network` in the body of POST /instances. Does not look up the networks.
Result<std::vector<InterfaceSpec>> ParseInterfaceSpecs(const nlohmann::json& body);

/// Reads `name` and `value`. The API requires kNotReady if the name is no host name. kInvalid for
/// all other errors.
Result<DnsRecord> ParseDnsRecord(const nlohmann::json& body);
/// The same for `name` alone.
Result<std::string> ParseDnsName(const nlohmann::json& body);

}  // namespace sf::api
