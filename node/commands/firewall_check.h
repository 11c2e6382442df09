// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/commands/host_check.h"
#include "node/options/command.h"

namespace sf {

/// Checks that this host's packet filters let other nodes in, and guests out: the rules of
/// nftables, including those of firewalld and iptables, and of legacy iptables. Names the rule that
/// does not, and the command that opens the ports.
std::vector<Finding> CheckFirewall(const Config& config);

/// Runs the commands that open the closed ports, and prints them.
Result<void> OpenPorts(const Config& config);
Command OpenPortsCommand();

}  // namespace sf
