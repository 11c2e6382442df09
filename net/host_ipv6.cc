// SPDX-License-Identifier: Apache-2.0
#include "net/host_ipv6.h"

#include <linux/if_addr.h>

#include <algorithm>
#include <fstream>
#include <tuple>
#include <vector>

#include "net/sysctl.h"
#include "node/base/number.h"

namespace sf::net {
namespace {

struct GlobalAddress {
  Ipv6Address address;
  unsigned flags = 0;
  std::string link;
};

std::vector<GlobalAddress> ReadGlobalAddresses() {
  constexpr unsigned kHostOrLinkScope = 0x30;
  std::vector<GlobalAddress> all;
  std::ifstream file("/proc/thread-self/net/if_inet6");
  std::string digits, index, length;
  unsigned scope = 0;
  for (GlobalAddress one;
       file >> digits >> index >> length >> std::hex >> scope >> one.flags >> one.link;) {
    for (std::size_t i = 0; i < one.address.bytes.size(); ++i)
      one.address.bytes.at(i) = ToNumber<std::uint8_t>(digits.substr(2 * i, 2), 16).value_or(0);
    if ((scope & kHostOrLinkScope) == 0) all.push_back(one);
  }
  return all;
}

bool HasDefaultIpv6Route(const std::string& nic) {
  std::ifstream file("/proc/thread-self/net/ipv6_route");
  const std::string everything = std::string(32, '0') + " 00 ";
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(everything) && line.ends_with(' ' + nic)) return true;
  }
  return false;
}

}  // namespace

bool KernelHasIpv6() { return !ReadSysctl(Ipv6Sysctl("all", "forwarding")).empty(); }

std::set<Ipv6Address> OwnIpv6Addresses() {
  std::set<Ipv6Address> addresses;
  for (const GlobalAddress& one : ReadGlobalAddresses()) addresses.insert(one.address);
  return addresses;
}

std::optional<Ipv6Address> PublicIpv6Address(const std::string& nic) {
  std::vector<GlobalAddress> usable = ReadGlobalAddresses();
  std::erase_if(usable, [&](const GlobalAddress& one) {
    return one.link != nic || (one.flags & IFA_F_DADFAILED) != 0;
  });
  if (usable.empty() || !HasDefaultIpv6Route(nic)) return std::nullopt;
  // Public addresses (2000::/3) are lower than private ones (fc00::/7).
  const auto rank = [](const GlobalAddress& one) {
    return std::tuple(one.flags & (IFA_F_DEPRECATED | IFA_F_TEMPORARY), one.address);
  };
  return std::ranges::min_element(usable, {}, rank)->address;
}

}  // namespace sf::net
