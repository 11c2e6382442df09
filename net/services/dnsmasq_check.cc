// SPDX-License-Identifier: Apache-2.0
#include "net/services/dnsmasq_check.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "net/services/dnsmasq_client.h"
#include "node/base/file.h"

namespace sf::net {
namespace {

constexpr std::chrono::seconds kBetweenChecks{10};
// Steps count instead of time, so that a starved machine gives dnsmasq more time.
constexpr int kMaxSteps = 15;
// More might not fit into dnsmasq's socket buffer.
constexpr std::size_t kMaxReleases = 100;
constexpr std::size_t kMaxLeaseFile = 32 << 20;

}  // namespace

void DnsmasqCheck::SetGuests(const std::vector<DhcpHost>& guests) {
  leases_.SetGuests(guests);
  running_ = true;
  next_step_ = {};
}

void DnsmasqCheck::Repeat(BootTime now) {
  if (now >= next_step_ + kBetweenChecks) running_ = true;
}

Result<DnsmasqCheck::Verdict> DnsmasqCheck::Step(const WantedNetwork& network,
                                                 const std::filesystem::path& lease_file,
                                                 BootTime now) {
  next_step_ = now + std::chrono::seconds(1);
  const std::uint64_t datagrams = TRY(CountDatagramsRead());
  const bool reads = std::exchange(datagrams_, datagrams).value_or(datagrams) != datagrams;
  silent_steps_ = reads ? 0 : silent_steps_ + 1;
  if (silent_steps_ > kMaxSteps) return Verdict::kHangs;

  auto stale = leases_.Find(TRY(ReadWhole(lease_file, kMaxLeaseFile)), network.netblock6);
  stale.resize(std::min(stale.size(), kMaxReleases));
  stale_steps_ = !stale.empty() && stale == stale_ ? stale_steps_ + 1 : 0;
  stale_ = std::move(stale);
  if (stale_steps_ > kMaxSteps) return Verdict::kKeepsStaleLease;
  for (const DhcpLease& lease : stale_) TRY(ReleaseLease(network, lease));

  if (reads && stale_.empty()) {
    running_ = false;
    datagrams_.reset();
    return Verdict::kWorks;
  }
  TRY(SendDnsmasqProbe(network));
  return Verdict::kNone;
}

}  // namespace sf::net
