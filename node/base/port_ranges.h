// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf {

/// Holds a set of ports, which people write as "80,443,20000-29999".
class PortRanges {
 public:
  /// Commas or spaces separate the entries. "none" and the empty text have no port.
  static Result<PortRanges> Parse(std::string_view text);

  bool empty() const { return ranges_.empty(); }
  bool Contains(int port) const { return FirstIn(port, port).has_value(); }
  /// Returns the lowest port of the set from `first` to `last`.
  std::optional<int> FirstIn(int first, int last) const;
  /// Returns the shortest text for the set. It is empty for an empty set.
  std::string Text() const;

 private:
  struct Range {
    int first = 0;
    int last = 0;
  };

  std::vector<Range> ranges_;  ///< They are sorted, and do not touch each other.
};

}  // namespace sf
