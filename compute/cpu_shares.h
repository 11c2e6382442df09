// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

namespace sf::compute {

/// Returns libvirt's shares for a guest with this many CPUs, so that each CPU weighs as much as a
/// guest without shares. That weight depends on the version of the host's cgroups, which
/// `own_cgroups` shows. Returns 0 for one CPU, which needs no shares.
int CpuSharesFor(int cpus, const std::filesystem::path& own_cgroups = "/proc/self/cgroup");

/// Returns the shares in the XML of a domain, or 0 if it has none.
int CpuSharesIn(std::string xml);

std::string WithoutCpuShares(std::string xml);

}  // namespace sf::compute
