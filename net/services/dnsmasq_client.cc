// SPDX-License-Identifier: Apache-2.0
#include "net/services/dnsmasq_client.h"

#include <arpa/inet.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <charconv>
#include <cstring>
#include <sstream>

#include "net/services/ipv6_gateway.h"
#include "node/base/file.h"
#include "node/base/file_descriptor.h"
#include "node/protocols/big_endian.h"

namespace sf::net {
namespace {

constexpr std::uint16_t kDnsPort = 53, kDhcpPort = 67, kDhcp6Port = 547;
constexpr std::size_t kHardwareBytes = 6;

/// A DHCPRELEASE message (RFC 2131, 2; options: RFC 2132).
struct DhcpMessage {
  std::uint8_t operation = 1;  // BOOTREQUEST
  std::uint8_t hardware_type = ARPHRD_ETHER;
  std::uint8_t hardware_size = kHardwareBytes;
  std::uint8_t hops = 0;
  std::uint32_t transaction = 0;
  std::uint16_t seconds = 0;
  std::uint16_t flags = 0;
  in_addr client = {};
  std::array<in_addr, 3> others = {};
  std::array<char, 16> hardware = {};
  std::array<std::uint8_t, 64 + 128> names = {};
  std::array<std::uint8_t, 4> cookie = {99, 130, 83, 99};
  std::array<std::uint8_t, 3> type = {53, 1, 7};  // DHCPRELEASE
  std::array<std::uint8_t, 2> server_identifier = {54, 4};
  std::array<std::uint8_t, 4> server = {};
  std::uint8_t end = 255;
  std::array<std::uint8_t, 50> padding = {};  // BOOTP messages have at least 300 bytes.
};
static_assert(sizeof(DhcpMessage) == 300);

/// The bytes of a text like "02:00:5e".
std::string FromColonHex(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i + 2 <= text.size(); i += 3) {
    std::uint8_t byte = 0;
    std::from_chars(&text[i], &text[i] + 2, byte, 16);
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

std::string Ipv4Release(const DhcpLease& lease, IpAddress server) {
  DhcpMessage message;
  message.client.s_addr = htonl(lease.address.value);
  FromColonHex(lease.client).copy(message.hardware.data(), kHardwareBytes);
  const in_addr_t address = htonl(server.value);
  std::memcpy(message.server.data(), &address, sizeof(address));
  return {reinterpret_cast<const char*>(&message), sizeof(message)};
}

/// A Release inside a Relay-forward (RFC 8415). For a direct one, dnsmasq would look for the
/// sender's MAC address for half a second, and answer nobody meanwhile.
std::string Ipv6Release(const DhcpLease& lease, const Ipv6Address& leased) {
  constexpr std::uint64_t kRelease = 8, kRelayForward = 12;
  constexpr std::uint64_t kClientId = 1, kServerId = 2, kIaNa = 3, kIaAddress = 5, kRelayed = 9;
  const auto option = [](std::uint64_t code, const std::string& value) {
    return ToBigEndian(code, 2) + ToBigEndian(value.size(), 2) + value;
  };
  const std::string address(leased.bytes.begin(), leased.bytes.end());
  const std::string transaction(3, '\0'), times(8, '\0'), hops(1, '\0');
  const std::string release =
      ToBigEndian(kRelease, 1) + transaction + option(kClientId, FromColonHex(lease.client)) +
      option(kServerId, FromColonHex(ServerDuid())) +
      option(kIaNa, ToBigEndian(lease.iaid, 4) + times + option(kIaAddress, address + times));
  return ToBigEndian(kRelayForward, 1) + hops + /*link*/ address + /*peer*/ address +
         option(kRelayed, release);
}

Result<void> SendByIpv4(IpAddress server, std::uint16_t port, std::string_view message) {
  const FileDescriptor socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_in to = {};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  to.sin_addr.s_addr = htonl(server.value);
  // dnsmasq reads only packets that arrive by this link. The kernel delivers packets to the host's
  // own addresses in this way only if the socket is bound to the link.
  if (socket.get() < 0 ||
      ::setsockopt(socket.get(), SOL_SOCKET, SO_BINDTODEVICE, kInside, sizeof(kInside)) != 0 ||
      ::sendto(socket.get(), message.data(), message.size(), 0,
               reinterpret_cast<const sockaddr*>(&to), sizeof(to)) < 0) {
    return FailErrno("send to", "dnsmasq");
  }
  return {};
}

Result<void> SendByIpv6(const Ipv6Address& server, std::string_view message) {
  const FileDescriptor socket(::socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_in6 from = {}, to = {};
  from.sin6_family = to.sin6_family = AF_INET6;
  from.sin6_addr = in6addr_loopback;  // Otherwise dnsmasq would get its own reply.
  to.sin6_port = htons(kDhcp6Port);
  std::memcpy(&to.sin6_addr, server.bytes.data(), sizeof(to.sin6_addr));
  if (socket.get() < 0 ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&from), sizeof(from)) != 0 ||
      ::sendto(socket.get(), message.data(), message.size(), 0,
               reinterpret_cast<const sockaddr*>(&to), sizeof(to)) < 0) {
    return FailErrno("send to", "dnsmasq");
  }
  return {};
}

}  // namespace

Result<void> ReleaseLease(const WantedNetwork& network, const DhcpLease& lease) {
  const auto& netblock6 = network.netblock6;
  if (lease.ipv6 && netblock6) {
    return SendByIpv6(netblock6->AddressOf(network.gateway),
                      Ipv6Release(lease, netblock6->AddressOf(lease.address)));
  }
  return SendByIpv4(network.gateway, kDhcpPort, Ipv4Release(lease, network.gateway));
}

Result<void> SendDnsmasqProbe(const WantedNetwork& network) {
  return SendByIpv4(network.gateway, network.dhcp ? kDhcpPort : kDnsPort, "?");
}

// The file has two lines for UDP: the names of the counters, and their values.
Result<std::uint64_t> CountDatagramsRead() {
  const std::string text = TRY(ReadWhole("/proc/thread-self/net/snmp"));
  std::string label;
  std::uint64_t count = 0;
  if (std::istringstream(text.substr(text.rfind("\nUdp: ") + 1)) >> label >> count) return count;
  return Fail(Code::kInternal, "the kernel does not count datagrams");
}

}  // namespace sf::net
