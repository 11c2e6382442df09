// SPDX-License-Identifier: Apache-2.0
#include "net/probe_socket.h"

#include <arpa/inet.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <sys/socket.h>

#include <algorithm>
#include <string>

#include "net/node_link.h"
#include "node/base/file.h"

namespace sf::net {
namespace {

/// This is the second EtherType that IEEE 802 reserves for local use. Notices of the term use the
/// first.
constexpr std::uint16_t kProbeType = 0x88b6;
/// The first byte of a frame is one of these, and the others are zero.
constexpr char kQuestion = '?';
constexpr char kAnswer = '!';

}  // namespace

Result<ProbeSocket> ProbeSocket::Open(int link) {
  FileDescriptor socket(
      ::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, htons(kProbeType)));
  if (socket.get() < 0) return FailErrno("open", "a socket for probes of the mesh");
  return ProbeSocket(std::move(socket), link);
}

void ProbeSocket::Ask(IpAddress node, int size) const { Send(node, kQuestion, size); }

void ProbeSocket::Send(IpAddress node, char kind, int size) const {
  std::string frame(static_cast<std::size_t>(size), '\0');
  frame.front() = kind;
  sockaddr_ll to = {};
  to.sll_family = AF_PACKET;
  to.sll_protocol = htons(kProbeType);
  to.sll_ifindex = link_;
  to.sll_halen = ETH_ALEN;
  std::ranges::copy(MacOfNode(node), std::begin(to.sll_addr));
  (void)::sendto(socket_.get(), frame.data(), frame.size(), 0,
                 reinterpret_cast<const sockaddr*>(&to), sizeof(to));
}

std::vector<ProbeSocket::Heard> ProbeSocket::Read() const {
  constexpr int kMostFrames = 256;
  std::vector<Heard> heard;
  for (int i = 0; i < kMostFrames; ++i) {
    char kind = 0;
    sockaddr_ll from = {};
    socklen_t from_size = sizeof(from);
    const auto size = static_cast<int>(::recvfrom(socket_.get(), &kind, 1, MSG_TRUNC,
                                                  reinterpret_cast<sockaddr*>(&from), &from_size));
    if (size < 0) break;
    if (from.sll_ifindex != link_ || (kind != kQuestion && kind != kAnswer)) continue;
    Mac mac = {};
    std::copy_n(std::begin(from.sll_addr), mac.size(), mac.begin());
    heard.push_back({NodeOfMac(mac), kind == kAnswer, size});
    if (kind == kQuestion) Send(NodeOfMac(mac), kAnswer, size);
  }
  return heard;
}

}  // namespace sf::net
