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

/// If `port` is among `present`, it keeps the fields that its `request` omits.
PortSpec KeepOmitted(PortSpec port, const PortCreate& request,
                     const std::vector<PublishedPort>& present);

}  // namespace sf::control
