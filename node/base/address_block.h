// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/result.h"

struct sockaddr;

namespace sf {

/// An IPv6 address, or an IPv4 one in the form ::ffff:192.0.2.1.
using AnyAddress = std::array<std::uint8_t, 16>;
inline constexpr int kMappedBits = 96;  ///< before an IPv4 address in that form

/// Nothing if `text` is not an address.
std::optional<AnyAddress> ParseAnyAddress(std::string_view text);

/// Returns the IP address of a socket. Empty for other families.
std::string IpAddressOf(const sockaddr& socket);

/// The addresses of either family that share a prefix.
struct AddressBlock {
  AnyAddress prefix = {};
  int bits = 128;

  /// "10.0.0.0/8", "fd00::/8", or a single address. kInvalid says what is wrong.
  static Result<AddressBlock> Parse(std::string_view text);
  /// Returns the prefix without the bits after it.
  AnyAddress First() const;
  bool Contains(const AnyAddress& address) const;
};

}  // namespace sf
