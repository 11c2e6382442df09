// SPDX-License-Identifier: Apache-2.0
#include "node/options/host_facts.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <fstream>
#include <memory>
#include <sstream>
#include <thread>

#include "net/netlink.h"
#include "node/base/address_block.h"
#include "node/base/file_descriptor.h"
#include "node/base/netblock.h"

namespace sf {
namespace {

using InterfaceAddresses = std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)>;

/// None if they cannot be read.
InterfaceAddresses ReadInterfaceAddresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) first = nullptr;
  return {first, &::freeifaddrs};
}

std::map<std::string, std::string> ReadNics() {
  const InterfaceAddresses addresses = ReadInterfaceAddresses();
  std::map<std::string, std::string> nics;
  for (const ifaddrs* entry = addresses.get(); entry != nullptr; entry = entry->ifa_next) {
    const bool loopback = (entry->ifa_flags & IFF_LOOPBACK) != 0;
    if (loopback || entry->ifa_addr == nullptr || entry->ifa_addr->sa_family != AF_INET) continue;
    nics[IpAddressOf(*entry->ifa_addr)] = entry->ifa_name;
  }
  return nics;
}

/// An address for documentation, which only the default route covers.
constexpr IpAddress kInternet = {0xc6336401};  // 198.51.100.1

/// The source address that the kernel would use for the Internet, unless it is a placeholder.
/// Connecting a UDP socket only looks up the route, and sends nothing.
std::string DefaultRouteSource() {
  const int probe = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(9);
  address.sin_addr.s_addr = htonl(kInternet.value);
  socklen_t size = sizeof address;
  const bool routed =
      ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
      ::getsockname(probe, reinterpret_cast<sockaddr*>(&address), &size) == 0;
  if (probe >= 0) ::close(probe);
  const std::string source = routed ? IpAddressOf(reinterpret_cast<const sockaddr&>(address)) : "";
  return source.starts_with("169.254.") || source == ToString(net::kDummyAddress) ? "" : source;
}

/// The files that name the DNS servers. resolv.conf may name only a resolver on this host; then
/// systemd-resolved and NetworkManager list the servers behind it in the other two.
const std::vector<std::filesystem::path> kResolvers = {"/etc/resolv.conf",
                                                       "/run/systemd/resolve/resolv.conf",
                                                       "/run/NetworkManager/no-stub-resolv.conf"};

bool IsLinkLocal(IpAddress address) { return address.value >> 16 == 0xa9fe; }
bool IsLoopback(IpAddress address) { return address.value >> 24 == 127; }

/// Whether `link` leads to other hosts. A bridge does only if one of its ports does.
bool LeadsOut(const net::Link& link, const std::vector<net::Link>& links) {
  const auto is_way_out = [&](const net::Link& port) {
    const bool hardware =
        port.kind.empty() || port.kind == "vlan" || port.kind == "bond" || port.kind == "team";
    return port.master == link.index && hardware;
  };
  return link.kind != "bridge" || std::ranges::any_of(links, is_way_out);
}

std::string ReadOnlyAddress() {
  auto netlink = net::Netlink::Open();
  if (!netlink) return "";
  const auto links = netlink->Links();
  const auto addresses = netlink->Addresses();
  return links && addresses ? OnlyAddress(*links, *addresses) : "";
}

}  // namespace

HostFacts ReadHostFacts() {
  HostFacts facts;
  std::array<char, HOST_NAME_MAX + 1> name{};
  if (::gethostname(name.data(), name.size() - 1) == 0) facts.name = name.data();
  facts.nic_by_address = ReadNics();
  facts.address = DefaultRouteSource();
  facts.egress_nic = DefaultRouteNic();
  if (facts.address.empty()) facts.address = ReadOnlyAddress();
  facts.dns_servers = HostDnsServers();
  facts.cores = std::max(1U, std::thread::hardware_concurrency());
  return facts;
}

std::string DefaultRouteNic() {
  auto netlink = net::Netlink::Open();
  if (!netlink || DefaultRouteSource().empty()) return "";
  return netlink->NicTowards(kInternet).value_or("");
}

bool NicHasAddress(const std::string& nic) {
  const FileDescriptor probe(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  nic.copy(std::data(request.ifr_name), IFNAMSIZ - 1);
  return ::ioctl(probe.get(), SIOCGIFADDR, &request) == 0;
}

std::vector<IpAddress> HostDnsServers() { return FindDnsServers(kResolvers); }

std::string OnlyAddress(const std::vector<net::Link>& links,
                        const std::vector<net::LinkAddress>& addresses) {
  std::set<IpAddress> found;
  for (const net::LinkAddress& own : addresses) {
    const auto link = std::ranges::find(links, own.link, &net::Link::index);
    if (link == links.end() || !LeadsOut(*link, links)) continue;
    if (!IsLoopback(own.address) && !IsLinkLocal(own.address) && own.address != net::kDummyAddress)
      found.insert(own.address);
  }
  return found.size() == 1 ? ToString(*found.begin()) : "";
}

std::vector<IpAddress> FindDnsServers(const std::vector<std::filesystem::path>& files) {
  std::vector<IpAddress> servers;
  for (const auto& path : files) {
    std::ifstream file(path);
    for (std::string line; std::getline(file, line);) {
      std::istringstream words(line);
      std::string keyword, server;
      if (!(words >> keyword >> server) || keyword != "nameserver") continue;
      const auto address = IpAddress::Parse(server);
      if (address && !IsLoopback(*address) && !IsLinkLocal(*address) && address->value != 0 &&
          !std::ranges::contains(servers, *address))
        servers.push_back(*address);
    }
    if (!servers.empty()) break;
  }
  return servers;
}

int MtuOf(const std::string& nic) {
  int mtu = 0;
  std::ifstream("/sys/class/net/" + nic + "/mtu") >> mtu;
  return mtu;
}

bool IsOwnAddress(const std::string& address) {
  const FileDescriptor probe(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_in own{};
  own.sin_family = AF_INET;
  return ::inet_pton(AF_INET, address.c_str(), &own.sin_addr) == 1 &&
         ::bind(probe.get(), reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0;
}

std::set<std::string> ReadOwnAddresses() {
  const InterfaceAddresses all = ReadInterfaceAddresses();
  std::set<std::string> own;
  for (const ifaddrs* entry = all.get(); entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr) continue;
    if (entry->ifa_addr->sa_family == AF_INET || entry->ifa_addr->sa_family == AF_INET6)
      own.insert(IpAddressOf(*entry->ifa_addr));
  }
  return own;
}

}  // namespace sf
