// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/model/interface.h"

namespace sf::control {

/// `where` is the place of the port in its request, such as "ports[0]", or empty.
Result<PortSpec> ToPortSpec(const PortCreate& request, const std::string& where);

/// Adds the port of a whole request to `ports`. Returns kInvalid if it contradicts one of them.
Result<void> AddPortSpec(const PortCreate& request, const std::string& where,
                         std::vector<PortSpec>& ports);

/// Reads the request for a single port. If it has `from`, and the port is among `present`, the port
/// keeps the fields that the request omits.
Result<PortSpec> ReadPortChange(const PortCreate& request,
                                const std::vector<PublishedPort>& present);

}  // namespace sf::control
