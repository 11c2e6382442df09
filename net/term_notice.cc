// SPDX-License-Identifier: Apache-2.0
#include "net/term_notice.h"

#include <sodium.h>

#include <arpa/inet.h>

#include <linux/if_packet.h>

#include <net/ethernet.h>

#include <sys/socket.h>

#include <algorithm>

#include <array>

#include <cerrno>

#include <system_error>

#include "node/base/check.h"
#include "node/base/number.h"

namespace sf::net {
namespace {

constexpr std::string_view kMagic = "sf-term1";
constexpr std::string_view kNewGateway = "sf-gate1";
constexpr int kLoopbackLink = 1;
constexpr std::size_t kTermBytes = 8;
constexpr std::size_t kMacBytes = crypto_generichash_BYTES;

const unsigned char* Raw(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string TagOf(std::string_view bytes, const TermKey& key) {
  std::string mac(kMacBytes, '\0');
  crypto_generichash(reinterpret_cast<unsigned char*>(mac.data()), mac.size(), Raw(bytes),
                     bytes.size(), key.data(), key.size());
  return mac;
}

// More than arrive between two calls: guests cannot send such frames (guest.nft).
constexpr int kMostAtOnce = 4096;
// After a takeover, all networks send their notices at once.
constexpr int kNoticeBufferBytes = 2 << 20;

}  // namespace

TermKey MakeTermKey(std::string_view secret) {
  // The secret is also used as another key. This text makes the derived key valid for notices only.
  const std::string text = "network services term " + std::string(secret);
  TermKey key;
  crypto_generichash(key.data(), key.size(), Raw(text), text.size(), nullptr, 0);
  return key;
}

std::string TermNotice(std::uint64_t term, const TermKey& key) {
  std::string notice(kMagic);
  for (int shift = 56; shift >= 0; shift -= 8) notice += static_cast<char>(term >> shift);
  return notice + TagOf(notice, key);
}

std::optional<std::uint64_t> ReadTermNotice(std::string_view bytes, const TermKey& key) {
  constexpr std::size_t kSaid = kMagic.size() + kTermBytes;
  if (bytes.size() != kSaid + kMacBytes || !bytes.starts_with(kMagic)) return std::nullopt;
  const std::string mac = TagOf(bytes.substr(0, kSaid), key);
  if (sodium_memcmp(mac.data(), bytes.data() + kSaid, kMacBytes) != 0) return std::nullopt;
  std::uint64_t term = 0;
  for (const char c : bytes.substr(kMagic.size(), kTermBytes)) {
    term = term << 8 | static_cast<unsigned char>(c);
  }
  return term;
}

Result<TermSocket> TermSocket::Open() {
  SF_CHECK(sodium_init() >= 0);
  FileDescriptor socket(
      ::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, htons(kTermNoticeType)));
  if (socket.get() < 0) {
    return Fail(Code::kInternal, "no socket for notices of the term: {}",
                std::generic_category().message(errno));
  }
  (void)::setsockopt(socket.get(), SOL_SOCKET, SO_RCVBUFFORCE, &kNoticeBufferBytes, sizeof(int));
  return TermSocket(std::move(socket));
}

void TermSocket::Tell(int bridge, std::uint64_t term, const TermKey& key) const {
  Broadcast(bridge, TermNotice(term, key));
}

// A host does not receive what it sends into a bridge.
void TermSocket::TellNewGateway(int bridge) const {
  Broadcast(bridge, kNewGateway);
  Broadcast(kLoopbackLink, fmt::format("{}{}", kNewGateway, bridge));
}

std::set<int> TermSocket::HeardNewGateways() const {
  std::set<int> bridges;
  std::array<char, 256> bytes;
  for (int i = 0; i < kMostAtOnce; ++i) {
    sockaddr_ll from = {};
    socklen_t from_size = sizeof(from);
    const ssize_t size = ::recvfrom(socket_.get(), bytes.data(), bytes.size(), 0,
                                    reinterpret_cast<sockaddr*>(&from), &from_size);
    if (size < 0) break;
    const std::string_view notice(bytes.data(), static_cast<std::size_t>(size));
    if (!notice.starts_with(kNewGateway)) continue;
    const int named = ToNumber<int>(notice.substr(kNewGateway.size())).value_or(0);
    bridges.insert(from.sll_ifindex == kLoopbackLink ? named : from.sll_ifindex);
  }
  return bridges;
}

void TermSocket::Broadcast(int link, std::string_view notice) const {
  sockaddr_ll to = {};
  to.sll_family = AF_PACKET;
  to.sll_protocol = htons(kTermNoticeType);
  to.sll_ifindex = link;
  to.sll_halen = ETH_ALEN;
  std::fill_n(to.sll_addr, ETH_ALEN, 0xff);
  (void)::sendto(socket_.get(), notice.data(), notice.size(), 0,
                 reinterpret_cast<const sockaddr*>(&to), sizeof(to));
}

std::uint64_t TermSocket::Heard(const TermKey& key) const {
  std::uint64_t highest = 0;
  std::array<char, 256> bytes;
  for (int i = 0; i < kMostAtOnce; ++i) {
    const ssize_t size = ::recv(socket_.get(), bytes.data(), bytes.size(), 0);
    if (size < 0) break;
    const std::string_view notice(bytes.data(), static_cast<std::size_t>(size));
    highest = std::max(highest, ReadTermNotice(notice, key).value_or(0));
  }
  return highest;
}

}  // namespace sf::net
