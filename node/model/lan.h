// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf {

/// Both ends belong to the range.
struct AddressRange {
  IpAddress first = {};
  IpAddress last = {};

  /// Accepts "192.168.1.200-192.168.1.239". kInvalid otherwise.
  static Result<AddressRange> Parse(std::string_view text);

  bool Contains(IpAddress address) const { return first <= address && address <= last; }
  bool Overlaps(AddressRange other) const { return first <= other.last && other.first <= last; }
  bool operator==(const AddressRange&) const = default;
};

/// The settings of a network whose guests join a bridge of the operator instead of a mesh.
struct Lan {
  std::string bridge = {};
  AddressRange range = {};  ///< All other addresses of the netblock belong to other hosts.
  IpAddress router = {};
  IpAddress dns_server = {};

  /// The network node connects to guests from this address, for streams and health checks.
  IpAddress service_address() const { return range.last; }
  AddressRange ForInstances() const { return {range.first, {range.last.value - 1}}; }
  bool operator==(const Lan&) const = default;
};

/// kInvalid unless a network may use a bridge of this name.
Result<void> CheckBridgeName(const std::string& name);

std::string ToString(AddressRange range);

// A Lan is stored as four words in one column.
std::string ToString(const Lan& lan);
Result<void> FromText(std::string_view text, Lan& lan);

}  // namespace sf
