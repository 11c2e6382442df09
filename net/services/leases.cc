// SPDX-License-Identifier: Apache-2.0
#include "net/services/leases.h"

#include <fmt/ranges.h>

#include <span>
#include <sstream>
#include <utility>

#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

/// "EXPIRY MAC ADDRESS NAME CLIENT_ID", or "EXPIRY IAID ADDRESS NAME DUID" for DHCPv6.
std::optional<DhcpLease> ParseLease(const std::string& line,
                                    const std::optional<Ipv6Netblock>& netblock6) {
  std::string expiry, holder, address, name, client;
  if (!(std::istringstream(line) >> expiry >> holder >> address >> name >> client)) return {};
  if (const auto ipv4 = IpAddress::Parse(address))
    return DhcpLease{.address = *ipv4, .client = holder};
  const auto ipv6 = Ipv6Address::Parse(address);
  const auto iaid = ToNumber<std::uint32_t>(holder);
  if (!ipv6 || !iaid || !netblock6) return {};
  IpAddress ipv4 = {0};
  for (const auto byte : std::span(ipv6->bytes).last(4)) ipv4.value = ipv4.value << 8 | byte;
  if (netblock6->AddressOf(ipv4) != *ipv6) return {};
  return DhcpLease{.address = ipv4, .ipv6 = true, .client = client, .iaid = *iaid};
}

}  // namespace

// A DUID-LL for Ethernet (RFC 8415, 11.4).
std::string ServerDuid() { return "00:03:00:01:" + GatewayMacText(); }

std::string EmptyLeaseFile() { return fmt::format("duid {}\n", ServerDuid()); }

void StaleLeases::SetGuests(const std::vector<DhcpHost>& guests) {
  const auto before = std::exchange(owners_, {});
  for (const DhcpHost& guest : guests) owners_[guest.address] = guest;
  for (const auto& [address, old] : before) {
    const DhcpHost& owner = owners_[address];
    if (owner.mac != old.mac || owner.instance != old.instance) changed_.insert(address);
  }
}

std::vector<DhcpLease> StaleLeases::Find(std::string_view lease_file,
                                         const std::optional<Ipv6Netblock>& netblock6) {
  if (!lease_file.ends_with('\n') || !lease_file.contains(EmptyLeaseFile())) return {};
  const auto changed = std::exchange(changed_, {});
  std::vector<DhcpLease> stale;
  for (const std::string& line : SplitAt(lease_file, '\n')) {
    const auto lease = ParseLease(line, netblock6);
    if (!lease || !owners_.contains(lease->address)) continue;
    const std::string& mac = owners_.at(lease->address).mac;
    const bool is_owners =
        lease->ipv6 ? !mac.empty() && !changed.contains(lease->address) : lease->client == mac;
    if (is_owners) continue;
    stale.push_back(*lease);
    if (lease->ipv6) changed_.insert(lease->address);
  }
  return stale;
}

}  // namespace sf::net
