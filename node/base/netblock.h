// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf {

/// An IPv4 address, as a number in host byte order, so that addresses can be counted.
struct IpAddress {
  std::uint32_t value = 0;

  /// Accepts four decimal numbers with dots: no leading zeros, names or spaces.
  static Result<IpAddress> Parse(std::string_view text);
  auto operator<=>(const IpAddress&) const = default;
};

/// A block of IPv4 addresses that share a prefix: "192.168.10.0/24".
class Netblock {
 public:
  Netblock() = default;  ///< 0.0.0.0/32, which no network has

  /// kInvalid if it is not a netblock, also if bits after the prefix are set.
  static Result<Netblock> Parse(std::string_view text);
  /// Returns the block of this size that contains the address.
  static Netblock Of(IpAddress address, int prefix_length = 32);

  IpAddress network() const { return network_; }
  int prefix_length() const { return prefix_length_; }
  IpAddress netmask() const;
  IpAddress broadcast() const;
  std::uint64_t size() const { return std::uint64_t{1} << (32 - prefix_length_); }
  /// The first address that a host could have. It always belongs to the router.
  IpAddress gateway() const { return {network_.value + 1}; }

  bool Contains(IpAddress address) const;
  bool Overlaps(const Netblock& other) const;
  /// Returns the fewest blocks that have its addresses, except those in `others`.
  std::vector<Netblock> Without(const std::vector<Netblock>& others) const;
  /// The n-th address, counted from 0, the network's own. n must be less than size().
  IpAddress At(std::uint64_t n) const;
  /// Whether an instance may have it: it is in the block, and is not the address of the network,
  /// the router or broadcast.
  bool IsForInstances(IpAddress address) const;
  /// The lowest address for instances that is not in `taken`.
  std::optional<IpAddress> FirstFree(const std::set<IpAddress>& taken) const;

  auto operator<=>(const Netblock&) const = default;

 private:
  IpAddress network_;
  int prefix_length_ = 32;
};

/// Whether the internet does not route it (RFC 1918 and RFC 6598).
bool IsPrivate(IpAddress address);

std::string ToString(IpAddress address);
std::string ToString(const std::vector<IpAddress>& addresses);  ///< separated by commas
std::string ToString(const Netblock& netblock);

}  // namespace sf
