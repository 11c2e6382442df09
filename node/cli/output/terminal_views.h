// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/output/output.h"
#include "node/types/instance_view.h"

namespace sf::cli {

// These views show objects on a terminal, with the words of the web page and with units.

Result<std::string> InstancesOnTerminal(ApiClient& client, const std::string& answer, Style style);

Result<std::string> InstanceOnTerminal(ApiClient& client, const std::string& answer, Style style);

/// It is short, and ends with how to log in.
Result<std::string> NewInstanceOnTerminal(ApiClient& client, const std::string& answer,
                                          Style style);

Result<std::string> UsageOnTerminal(ApiClient& client, const std::string& answer, Style style);

Result<std::string> GroupOnTerminal(ApiClient& client, const std::string& answer, Style style);

Result<std::string> NetworksOnTerminal(ApiClient& client, const std::string& answer, Style style);

Result<std::string> NetworkOnTerminal(ApiClient& client, const std::string& answer, Style style);

Result<std::string> NetworkInstancesOnTerminal(ApiClient& client, const std::string& answer,
                                               Style style);
Result<std::string> AddressesOnTerminal(ApiClient& client, const std::string& answer, Style style);

Result<std::string> NamespacesOnTerminal(ApiClient& client, const std::string& answer, Style style);
Result<std::string> NamespaceOnTerminal(ApiClient& client, const std::string& answer, Style style);

Result<std::string> KeysOnTerminal(ApiClient& client, const std::string& answer, Style style);

/// Describes the schedule of an instance's snapshots, if it has one.
Cells ScheduleCells(const InstanceView& instance);

}  // namespace sf::cli
