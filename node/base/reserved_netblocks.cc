// SPDX-License-Identifier: Apache-2.0
#include "node/base/reserved_netblocks.h"

namespace sf {
namespace {

constexpr ReservedNetblock kReserved[] = {{"0.0.0.0/8", "this host"},
                                          {"127.0.0.0/8", "loopback"},
                                          {"169.254.0.0/16", "link-local"},
                                          {"224.0.0.0/4", "multicast"},
                                          {"240.0.0.0/4", "reserved"}};

}  // namespace

std::span<const ReservedNetblock> ReservedNetblocks() { return kReserved; }

Result<void> CheckNotReserved(const Netblock& block) {
  for (const auto& [netblock, what] : kReserved) {
    if (!Netblock::Parse(netblock).value().Overlaps(block)) continue;
    return Fail(Code::kInvalid, "{} overlaps the reserved range {} ({})", ToString(block), netblock,
                what);
  }
  return {};
}

}  // namespace sf
