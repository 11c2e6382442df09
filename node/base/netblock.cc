// SPDX-License-Identifier: Apache-2.0
#include "node/base/netblock.h"

#include <algorithm>

#include "node/base/address_block.h"
#include "node/base/check.h"

namespace sf {
namespace {

constexpr int kBits = 32;

std::uint32_t Mask(int prefix_length) {
  return prefix_length == 0 ? 0 : ~std::uint32_t{0} << (kBits - prefix_length);
}

IpAddress LastBitsOf(const AnyAddress& bytes) {
  IpAddress address;
  for (const std::uint8_t byte : bytes) address.value = address.value << 8 | byte;
  return address;
}

}  // namespace

Result<IpAddress> IpAddress::Parse(std::string_view text) {
  const auto bytes = ParseAnyAddress(text);
  if (bytes && !text.contains(':')) return LastBitsOf(*bytes);
  return Fail(Code::kInvalid, "'{}' is not an IPv4 address", text);
}

Result<Netblock> Netblock::Parse(std::string_view text) {
  if (!text.contains('/')) {
    return Fail(Code::kInvalid, "'{}' is not a network: the prefix length is missing, as in /24",
                text);
  }
  const auto block = AddressBlock::Parse(text);
  // Some programs read a number with a leading zero as octal, so it is refused.
  if (!block || text.contains(':') ||
      !text.ends_with(fmt::format("/{}", block->bits - kMappedBits))) {
    return Fail(Code::kInvalid,
                "'{}' is not a network: expected CIDR notation, like 192.168.10.0/24", text);
  }
  Netblock netblock = Of(LastBitsOf(block->First()));
  netblock.prefix_length_ = block->bits - kMappedBits;
  if (block->First() != block->prefix) {
    return Fail(Code::kInvalid, "'{}' is not a network: host bits are set; did you mean {}?", text,
                ToString(netblock));
  }
  return netblock;
}

Netblock Netblock::Of(IpAddress address, int prefix_length) {
  Netblock netblock;
  netblock.network_ = {address.value & Mask(prefix_length)};
  netblock.prefix_length_ = prefix_length;
  return netblock;
}

std::vector<Netblock> Netblock::Without(const std::vector<Netblock>& others) const {
  std::vector<Netblock> left, pending = {*this};
  while (!pending.empty()) {
    const Netblock block = pending.back();
    pending.pop_back();
    const auto other =
        std::ranges::find_if(others, [&block](const Netblock& one) { return one.Overlaps(block); });
    if (other == others.end()) {
      left.push_back(block);
    } else if (other->size() < block.size()) {
      pending.push_back(Of(block.broadcast(), block.prefix_length_ + 1));
      pending.push_back(Of(block.network_, block.prefix_length_ + 1));
    }
  }
  return left;
}

IpAddress Netblock::netmask() const { return {Mask(prefix_length_)}; }

IpAddress Netblock::broadcast() const { return {network_.value | ~Mask(prefix_length_)}; }

bool Netblock::Contains(IpAddress address) const {
  return (address.value & Mask(prefix_length_)) == network_.value;
}

bool Netblock::Overlaps(const Netblock& other) const {
  return Contains(other.network_) || other.Contains(network_);
}

IpAddress Netblock::At(std::uint64_t n) const {
  SF_CHECK(n < size());
  return {network_.value + static_cast<std::uint32_t>(n)};
}

bool Netblock::IsForInstances(IpAddress address) const {
  return Contains(address) && address.value > network_.value + 1 && address < broadcast();
}

std::optional<IpAddress> Netblock::FirstFree(const std::set<IpAddress>& taken) const {
  for (IpAddress address = {network_.value + 2}; IsForInstances(address); ++address.value) {
    if (!taken.contains(address)) return address;
  }
  return std::nullopt;
}

bool IsPrivate(IpAddress address) {
  for (const char* const netblock :
       {"10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16"}) {
    if (Netblock::Parse(netblock)->Contains(address)) return true;
  }
  return false;
}

std::string ToString(IpAddress address) {
  return fmt::format("{}.{}.{}.{}", address.value >> 24, address.value >> 16 & 0xff,
                     address.value >> 8 & 0xff, address.value & 0xff);
}

std::string ToString(const std::vector<IpAddress>& addresses) {
  std::string text;
  for (const IpAddress address : addresses) text += (text.empty() ? "" : ",") + ToString(address);
  return text;
}

std::string ToString(const Netblock& netblock) {
  return fmt::format("{}/{}", ToString(netblock.network()), netblock.prefix_length());
}

}  // namespace sf
