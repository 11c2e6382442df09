// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/port_ranges.h"
#include "node/options/config.h"
#include "node/store/store.h"

namespace sf {

/// Reads the value of `setup --publish`. It must have no port that a node needs for itself.
Result<PortRanges> ReadPublicPorts(const Config& config, const std::string& typed);

/// Makes these the ports that the nodes offer, and names the public ports that close or open.
Result<void> OfferPublicPorts(store::Store& store, const PortRanges& ports);

/// Returns lines that list the ports of this host that strangers can reach.
std::string DescribeOpenPorts(const Config& config, store::Store& store);

}  // namespace sf
