// SPDX-License-Identifier: Apache-2.0
#include "node/model/interface.h"

#include <algorithm>
#include <cctype>

namespace sf {

std::optional<Ipv6Address> Ipv6Of(const Interface& interface) {
  if (!interface.netblock6) return std::nullopt;
  const auto ipv4 = IpAddress::Parse(interface.ipv4);
  return ipv4 ? std::optional(interface.netblock6->AddressOf(*ipv4)) : std::nullopt;
}

std::vector<const Interface*> MatchInterfaces(const std::vector<Interface>& old,
                                              const std::vector<InterfaceSpec>& wanted) {
  std::vector<const Interface*> matches(wanted.size(), nullptr);
  // An interface that is named by its address or MAC address is matched before any other.
  for (const bool by_address : {true, false}) {
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      const InterfaceSpec& spec = wanted[i];
      const auto fits = [&](const Interface& nic) {
        const bool is_named =
            spec.mac == nic.mac || (spec.with_address && spec.address == nic.ipv4);
        return nic.network == spec.network && spec.with_address != nic.ipv4.empty() &&
               (is_named || !by_address) && std::ranges::count(matches, &nic) == 0;
      };
      const auto found = std::ranges::find_if(old, fits);
      if (matches[i] == nullptr && found != old.end()) matches[i] = &*found;
    }
  }
  return matches;
}

std::string CanonicalMac(std::string_view text) {
  constexpr std::size_t kLength = 17;
  if (text.size() != kLength) return {};
  std::string mac;
  for (std::size_t i = 0; i < kLength; ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (i % 3 == 2 ? c != ':' : std::isxdigit(c) == 0) return {};
    mac += static_cast<char>(std::tolower(c));
  }
  // The lowest bit of the first byte marks a group address, which no NIC has.
  const bool group = std::string_view("13579bdf").find(mac[1]) != std::string_view::npos;
  return group || mac == "00:00:00:00:00:00" ? std::string() : mac;
}

}  // namespace sf
