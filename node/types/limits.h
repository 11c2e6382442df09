// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace sf {

/// Holds amounts by resource: cpus, memory in MB, disk in GB, instances, addresses (floating and
/// routed ones), networks and devices.
using Limits = std::map<std::string, std::int64_t, std::less<>>;

}  // namespace sf
