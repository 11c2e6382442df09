// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf {

/// The ports from `first` to `last`. A single port converts to a range.
struct PortRange {
  PortRange(int port = 0) : first(port), last(port) {}
  PortRange(int low, int high) : first(low), last(high) {}

  /// Reads "22" or "60000-61000".
  static std::optional<PortRange> Parse(std::string_view text);

  bool is_single() const { return first == last; }
  bool Contains(PortRange other) const { return first <= other.first && other.last <= last; }
  bool Overlaps(PortRange other) const { return first <= other.last && other.first <= last; }
  /// The ranges must overlap.
  PortRange Intersection(PortRange other) const {
    return {std::max(first, other.first), std::min(last, other.last)};
  }

  auto operator<=>(const PortRange&) const = default;

  int first;
  int last;
};

inline constexpr int kLastPort = 65535;

std::string ToString(PortRange range);

/// Holds a set of ports, which people write as "80,443,20000-29999".
class PortRanges {
 public:
  /// Commas or spaces separate the entries. "none" and the empty text have no port.
  static Result<PortRanges> Parse(std::string_view text);

  bool empty() const { return ranges_.empty(); }
  bool Contains(PortRange ports) const;
  /// Returns the lowest port of the set from `first` to `last`.
  std::optional<int> FirstIn(int first, int last) const;
  /// Returns the shortest text for the set. It is empty for an empty set.
  std::string Text() const;

 private:
  std::vector<PortRange> ranges_;  ///< They are sorted, and do not touch each other.
};

}  // namespace sf
