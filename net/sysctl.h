// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"

// Reads and writes the settings below /proc/sys/net that netlink cannot change. They are those of
// the calling thread's network namespace.
namespace sf::net {

inline constexpr char kSysctls[] = "/proc/sys/net";
/// Docker makes /proc/sys read-only, so the container of sf-services has the folder here as well.
inline constexpr char kSysctlsInContainer[] = "/net-sysctls";

/// `name` is like "ipv4/ip_forward". The result is empty if there is no such setting.
std::string ReadSysctl(const std::string& name);
/// Writes only if the value differs.
Result<void> SetSysctl(const std::string& name, const std::string& value);

/// Returns the name of an IPv6 setting of `link`, which may also be "all" or "default".
std::string Ipv6Sysctl(const std::string& link, const std::string& setting);

}  // namespace sf::net
