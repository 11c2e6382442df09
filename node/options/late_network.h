// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "net/uplink.h"
#include "node/base/result.h"
#include "node/options/config.h"

// At a boot, the daemon may start before all NICs have their addresses.
namespace sf {

/// Returns the options once this host has the address NODE_IP. After a power cut, DHCP may answer
/// long after the daemon was started. Meanwhile, logs what it waits for, and calls `read` once a
/// second, because other options depend on the address.
///
/// If NODE_IP is detected, first waits up to two minutes for the remembered address, because that
/// of another NIC may be there earlier.
Result<Invocation> AwaitAddress(Invocation first, const std::function<Result<Invocation>()>& read);

/// Stores NODE_IP in STORAGE_PATH, for AwaitAddress().
Result<void> RememberAddress(const Config& config);

/// Detects NODE_EGRESS_NIC and DNS_SERVER again, unless they are set. If the host has none at the
/// moment, the value of `last` stays, so that a short outage of a link changes nothing for guests.
net::Uplink DetectUplink(const Config& config, net::Uplink last);

}  // namespace sf
