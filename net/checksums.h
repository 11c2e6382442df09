// SPDX-License-Identifier: Apache-2.0
// A virtual link leaves checksums to a NIC, but on the way to a guest there may be none. Most DHCP
// clients read raw frames, and some of them (FreeBSD's until 14.3) drop such packets. Both
// functions act in the calling thread's network namespace.
#pragma once

#include "node/base/result.h"

namespace sf::net {

/// Makes the kernel complete all checksums on `link`. The link then cannot pass large TCP segments,
/// which costs five times the processor time.
Result<void> FinishChecksums(const char* link);

/// Makes the kernel complete the checksums of UDP packets that enter the chain "fill" of the table
/// "ip mangle", with the iptables target CHECKSUM. Setting them to zero would not work: a NIC that
/// completes such a checksum later computes a wrong one.
Result<void> AddChecksumRule();

}  // namespace sf::net
