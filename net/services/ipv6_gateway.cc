// SPDX-License-Identifier: Apache-2.0
#include "net/services/ipv6_gateway.h"

#include <vector>

#include "net/sysctl.h"

namespace sf::net {

Result<void> StartIpv6Gateway(Netlink& inside, const WantedNetwork& network) {
  if (!network.netblock6) return {};
  TRY(SetSysctl(Ipv6Sysctl("all", "disable_ipv6"), "0"));
  const int eth0 = TRY(inside.FindLink(kInside)).index;
  std::vector<Change> changes = {
      AddIpv6Address{eth0, kLinkRouter},
      AddIpv6Address{eth0, network.netblock6->AddressOf(network.gateway)}};
  if (network.floating_gateway) {
    const int out0 = TRY(inside.FindLink(kOutside)).index;
    changes.insert(changes.end(), {RequireMark{.in = kInside, .bit = kFilteredMark, .ipv6 = true},
                                   RequireMark{.in = kOutside, .bit = kFilteredMark, .ipv6 = true},
                                   AddIpv6Address{out0, kLinkPeer},
                                   AddIpv6Route{.link = out0, .via = kLinkRouter}});
  }
  TRY(inside.Do(changes));
  return SetSysctl(Ipv6Sysctl("all", "forwarding"), "1");
}

Result<void> OpenIpv6WayOut(Netlink& host, const std::string& way_out,
                            const Ipv6Netblock& netblock) {
  TRY(SetSysctl(Ipv6Sysctl(way_out, "accept_ra"), "0"));
  TRY(SetSysctl(Ipv6Sysctl(way_out, "disable_ipv6"), "0"));
  const int link = TRY(host.FindLink(way_out)).index;
  const Change changes[] = {AddIpv6Address{link, kLinkRouter},
                            AddIpv6Route{.to = netblock, .link = link, .via = kLinkPeer}};
  return host.Do(changes);
}

}  // namespace sf::net
