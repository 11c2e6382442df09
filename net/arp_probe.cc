// SPDX-License-Identifier: Apache-2.0
#include "net/arp_probe.h"

#include <arpa/inet.h>
#include <linux/if_packet.h>
#include <netinet/if_ether.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <cstring>

#include "node/base/file.h"
#include "node/base/file_descriptor.h"

namespace sf::net {
namespace {

using ArpAnswers = std::map<IpAddress, std::set<Mac>>;

constexpr int kArpRounds = 3;
constexpr std::chrono::milliseconds kArpRoundTime{300};

ether_arp ArpProbeFor(IpAddress address, const Mac& mac, IpAddress sender) {
  ether_arp probe = {};
  probe.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
                  .ar_pro = htons(ETHERTYPE_IP),
                  .ar_hln = sizeof probe.arp_sha,
                  .ar_pln = sizeof probe.arp_spa,
                  .ar_op = htons(ARPOP_REQUEST)};
  std::ranges::copy(mac, std::begin(probe.arp_sha));
  const std::uint32_t source = htonl(sender.value);
  std::memcpy(std::data(probe.arp_spa), &source, sizeof source);
  const std::uint32_t target = htonl(address.value);
  std::memcpy(std::data(probe.arp_tpa), &target, sizeof target);
  return probe;
}

/// Any ARP packet shows that its sender has the address, also a request.
void ListenForArp(int socket, const std::set<IpAddress>& addresses, ArpAnswers& answers) {
  using Clock = std::chrono::steady_clock;
  const auto end = Clock::now() + kArpRoundTime;
  for (auto now = Clock::now(); now < end; now = Clock::now()) {
    pollfd readable = {.fd = socket, .events = POLLIN, .revents = 0};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - now);
    ::poll(&readable, 1, static_cast<int>(left.count()));
    ether_arp packet = {};
    if (::recv(socket, &packet, sizeof packet, MSG_DONTWAIT) != sizeof packet) continue;
    std::uint32_t sender = 0;
    std::memcpy(&sender, std::data(packet.arp_spa), sizeof sender);
    const IpAddress address{ntohl(sender)};
    Mac mac = {};
    std::ranges::copy(packet.arp_sha, mac.begin());
    if (addresses.contains(address)) answers[address].insert(mac);
  }
}

}  // namespace

Result<ArpAnswers> ProbeByArp(const Link& link, const std::set<IpAddress>& addresses,
                              IpAddress sender) {
  // With no protocol, the socket gets no packets of other links before it is bound.
  const FileDescriptor socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_ll everybody = {};
  everybody.sll_family = AF_PACKET;
  everybody.sll_protocol = htons(ETHERTYPE_ARP);
  everybody.sll_ifindex = link.index;
  everybody.sll_halen = ETHER_ADDR_LEN;
  std::fill_n(std::begin(everybody.sll_addr), ETHER_ADDR_LEN, 0xff);
  const auto* const to = reinterpret_cast<const sockaddr*>(&everybody);
  if (socket.get() < 0 || ::bind(socket.get(), to, sizeof everybody) != 0)
    return FailErrno("listen for ARP on", link.name);
  ArpAnswers answers;
  for (int round = 0; round < kArpRounds; ++round) {
    for (const IpAddress address : addresses) {
      const ether_arp probe = ArpProbeFor(address, link.mac, sender);
      if (::sendto(socket.get(), &probe, sizeof probe, 0, to, sizeof everybody) < 0)
        return FailErrno("send an ARP probe on", link.name);
    }
    ListenForArp(socket.get(), addresses, answers);
  }
  return answers;
}

}  // namespace sf::net
