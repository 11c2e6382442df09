// SPDX-License-Identifier: Apache-2.0
#include "node/base/ipv6.h"

#include <arpa/inet.h>

#include <array>
#include <cstddef>

#include "node/base/number.h"
#include "node/base/text.h"

namespace sf {
namespace {

/// Writes the low bytes of `value` from `begin` up to `end`, in network order.
void PutNumber(Ipv6Address& address, std::size_t begin, std::size_t end, std::uint32_t value) {
  for (; end > begin; value >>= 8) address.bytes.at(--end) = static_cast<std::uint8_t>(value);
}

Ipv6Address FirstBitsOf(Ipv6Address address, int count) {
  for (auto bit = static_cast<std::size_t>(count); bit < 8 * address.bytes.size(); ++bit)
    address.bytes.at(bit / 8) &= static_cast<std::uint8_t>(~(0x80U >> bit % 8));
  return address;
}

}  // namespace

Result<Ipv6Address> Ipv6Address::Parse(std::string_view text) {
  Ipv6Address address;
  if (text.find('\0') == text.npos &&
      ::inet_pton(AF_INET6, std::string(text).c_str(), address.bytes.data()) == 1)
    return address;
  return Fail(Code::kInvalid, "'{:.60}' is not an IPv6 address", text);
}

Result<Ipv6Netblock> Ipv6Netblock::Parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const auto address = Ipv6Address::Parse(text.substr(0, slash));
  const int length = slash == text.npos ? -1 : ToNumber<int>(text.substr(slash + 1)).value_or(-1);
  if (!address || length < 0 || length > 128 || FirstBitsOf(*address, length) != *address)
    return Fail(Code::kInvalid, "'{:.60}' is not a netblock like 2001:db8::/32", text);
  return Ipv6Netblock{*address, length};
}

Ipv6Netblock Ipv6Netblock::OfCluster(const std::string& cluster_id) {
  Ipv6Netblock block{.network = {{0xfd}}, .prefix_length = 40};
  const std::string digits = HexDigest(cluster_id, 16).substr(0, 8);
  PutNumber(block.network, 1, 5, ToNumber<std::uint32_t>(digits, 16).value_or(0));
  return block;
}

Ipv6Netblock Ipv6Netblock::OfNetwork(const std::string& cluster_id, std::uint32_t vni) {
  Ipv6Netblock block{.network = OfCluster(cluster_id).network, .prefix_length = 64};
  PutNumber(block.network, 5, 8, vni);
  return block;
}

bool Ipv6Netblock::Contains(const Ipv6Address& address) const {
  return FirstBitsOf(address, prefix_length) == network;
}

Ipv6Address Ipv6Netblock::AddressOf(IpAddress ipv4) const {
  Ipv6Address address = network;
  PutNumber(address, 12, 16, ipv4.value);
  return address;
}

std::string ToString(const Ipv6Address& address) {
  std::array<char, INET6_ADDRSTRLEN> text = {};
  ::inet_ntop(AF_INET6, address.bytes.data(), text.data(), text.size());
  return text.data();
}

std::string ToString(const Ipv6Netblock& netblock) {
  return fmt::format("{}/{}", ToString(netblock.network), netblock.prefix_length);
}

Result<void> FromText(std::string_view text, Ipv6Netblock& netblock) {
  netblock = TRY(Ipv6Netblock::Parse(text));
  return {};
}

}  // namespace sf
