// SPDX-License-Identifier: Apache-2.0
#include "node/base/address_block.h"

#include <arpa/inet.h>

#include <algorithm>

#include "node/base/number.h"

namespace sf {
namespace {

constexpr int kIpv6Bits = 128;

}  // namespace

std::optional<AnyAddress> ParseAnyAddress(std::string_view text) {
  if (text.contains('\0')) return std::nullopt;
  const std::string terminated(text);
  AnyAddress address = {};
  if (::inet_pton(AF_INET6, terminated.c_str(), address.data()) == 1) return address;
  address[10] = address[11] = 0xff;
  if (::inet_pton(AF_INET, terminated.c_str(), &address[12]) == 1) return address;
  return std::nullopt;
}

std::string IpAddressOf(const sockaddr& socket) {
  const void* bytes = &reinterpret_cast<const sockaddr_in*>(&socket)->sin_addr;
  if (socket.sa_family == AF_INET6)
    bytes = &reinterpret_cast<const sockaddr_in6*>(&socket)->sin6_addr;
  std::array<char, INET6_ADDRSTRLEN> text = {};
  return ::inet_ntop(socket.sa_family, bytes, text.data(), text.size()) ? text.data() : "";
}

Result<AddressBlock> AddressBlock::Parse(std::string_view text) {
  const std::size_t slash = std::min(text.find('/'), text.size());
  const auto address = ParseAnyAddress(text.substr(0, slash));
  if (!address) {
    return Fail(Code::kInvalid, "'{}' is not an address or a netblock like 10.0.0.0/8", text);
  }
  const bool ipv4 = !text.contains(':');
  const int longest = ipv4 ? kIpv6Bits - kMappedBits : kIpv6Bits;
  const int bits =
      slash == text.size() ? longest : ToNumber<int>(text.substr(slash + 1)).value_or(-1);
  if (bits < 0 || bits > longest) {
    return Fail(Code::kInvalid, "'{}' has an invalid prefix length: expected 0 to {}", text,
                longest);
  }
  return AddressBlock{*address, ipv4 ? bits + kMappedBits : bits};
}

AnyAddress AddressBlock::First() const {
  AnyAddress first = prefix;
  for (int left = bits; std::uint8_t& byte : first) {
    byte &= static_cast<std::uint8_t>(0xff00 >> std::clamp(left, 0, 8));
    left -= 8;
  }
  return first;
}

bool AddressBlock::Contains(const AnyAddress& address) const {
  return AddressBlock{address, bits}.First() == First();
}

}  // namespace sf
