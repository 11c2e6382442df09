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

}  // namespace

Result<Ipv6Address> Ipv6Address::Parse(std::string_view text) {
  const auto bytes = ParseAnyAddress(text);
  if (bytes && text.contains(':')) return Ipv6Address{*bytes};
  return Fail(Code::kInvalid, "'{:.60}' is not an IPv6 address", text);
}

Result<Ipv6Netblock> Ipv6Netblock::Parse(std::string_view text) {
  const auto block = AddressBlock::Parse(text);
  if (!block || !text.contains(':') || !text.contains('/') || block->First() != block->prefix)
    return Fail(Code::kInvalid, "'{:.60}' is not a netblock like 2001:db8::/32", text);
  return Ipv6Netblock{{block->prefix}, block->bits};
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
  return AddressBlock{network.bytes, prefix_length}.Contains(address.bytes);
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
