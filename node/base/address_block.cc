// SPDX-License-Identifier: Apache-2.0
#include "node/base/address_block.h"

#include <arpa/inet.h>

#include <algorithm>
#include <string_view>

#include "node/base/number.h"

namespace sf {
namespace {

constexpr int kIpv6Bits = 128;
constexpr int kMappedBits = 96;  ///< ::ffff:0:0/96 holds IPv4

}  // namespace

std::optional<AnyAddress> ParseAnyAddress(const std::string& text) {
  AnyAddress address = {};
  if (::inet_pton(AF_INET6, text.c_str(), address.data()) == 1) return address;
  address[10] = address[11] = 0xff;
  if (::inet_pton(AF_INET, text.c_str(), &address[12]) == 1) return address;
  return std::nullopt;
}

Result<AddressBlock> AddressBlock::Parse(const std::string& text) {
  const std::size_t slash = std::min(text.find('/'), text.size());
  const auto address = ParseAnyAddress(text.substr(0, slash));
  if (!address) {
    return Fail(Code::kInvalid, "'{}' is not an address or a netblock like 10.0.0.0/8", text);
  }
  const bool ipv4 = text.find(':') == std::string::npos;
  const int longest = ipv4 ? kIpv6Bits - kMappedBits : kIpv6Bits;
  const int bits = slash == text.size()
                       ? longest
                       : ToNumber<int>(std::string_view(text).substr(slash + 1)).value_or(-1);
  if (bits < 0 || bits > longest) {
    return Fail(Code::kInvalid, "'{}' has an invalid prefix length: expected 0 to {}", text,
                longest);
  }
  return AddressBlock{*address, ipv4 ? bits + kMappedBits : bits};
}

bool AddressBlock::Contains(const AnyAddress& address) const {
  for (int i = 0; i < bits; ++i) {
    const auto byte = static_cast<std::size_t>(i / 8);
    if (((address[byte] ^ prefix[byte]) & 0x80 >> i % 8) != 0) return false;
  }
  return true;
}

}  // namespace sf
