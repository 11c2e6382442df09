// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "node/base/result.h"
#include "node/model/caller.h"
#include "node/model/network.h"

namespace sf::control {

/// Converts the body of POST /networks to a network without UUID, VNI and floating gateway.
/// kInvalid names the field. kUnauthorized: a namespace of others.
Result<Network> ParseNetworkRequest(const nlohmann::json& body, const Caller& caller);

/// Reads `name` and `value`. The API requires kNotReady if the name is no host name. kInvalid for
/// all other errors.
Result<DnsRecord> ParseDnsRecord(const nlohmann::json& body);
/// The same for `name` alone.
Result<std::string> ParseDnsName(const nlohmann::json& body);

}  // namespace sf::control
