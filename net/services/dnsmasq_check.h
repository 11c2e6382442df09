// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "net/services/leases.h"
#include "net/services_spec.h"
#include "node/base/result.h"

namespace sf::net {

/// Checks that one run of dnsmasq reads its requests, and releases its stale leases. A check has a
/// step each second, until both are confirmed.
///
/// The kernel's count of datagrams shows that dnsmasq reads. A reply would not do, because a guest
/// that floods its own network could make the node look sick.
class DnsmasqCheck {
 public:
  enum class Verdict : std::uint8_t { kNone, kWorks, kHangs, kKeepsStaleLease };

  /// Also begins a check.
  void SetGuests(const std::vector<DhcpHost>& guests);
  /// Begins a check, unless the last one is recent.
  void Repeat(BootTime now);

  bool IsDue(BootTime now) const { return running_ && now >= next_step_; }
  /// Call it in the network's namespace.
  Result<Verdict> Step(const WantedNetwork& network, const std::filesystem::path& lease_file,
                       BootTime now);

 private:
  StaleLeases leases_;
  bool running_ = false;
  BootTime next_step_ = {};
  std::optional<std::uint64_t> datagrams_;  ///< before the last probe of this check
  int silent_steps_ = 0;
  std::vector<DhcpLease> stale_;  ///< at the last step
  int stale_steps_ = 0;
};

}  // namespace sf::net
