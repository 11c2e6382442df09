// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "net/services/leases.h"
#include "net/services_spec.h"
#include "node/base/result.h"

// Datagrams to the dnsmasq in the calling thread's network namespace. None is acknowledged.
namespace sf::net {

/// Releases a lease on behalf of its holder.
Result<void> ReleaseLease(const WantedNetwork& network, const DhcpLease& lease);

/// Gives dnsmasq something to read. It drops that without a line in its log.
Result<void> SendDnsmasqProbe(const WantedNetwork& network);
/// How many datagrams programs have read in this namespace.
Result<std::uint64_t> CountDatagramsRead();

}  // namespace sf::net
