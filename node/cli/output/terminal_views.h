// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/output/output.h"

// These views show objects on a terminal, with the words of the web page and with units.
namespace sf::cli {

TerminalView InstancesOnTerminal();
TerminalView InstanceOnTerminal();
/// It is short, and ends with how to log in.
TerminalView NewInstanceOnTerminal();
TerminalView UsageOnTerminal();
TerminalView GroupOnTerminal();
TerminalView NetworksOnTerminal();
TerminalView NetworkOnTerminal();
TerminalView NamespaceOnTerminal();
TerminalView ArtifactOnTerminal();

}  // namespace sf::cli
