// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <iterator>
#include <map>
#include <optional>

#include "node/base/port_ranges.h"

namespace sf::net {

/// Maps ports to values. Its ranges never overlap, because nft refuses a set in which they do.
template <class Value>
class PortMap {
 public:
  /// Ports of `range` that have a value keep it.
  void Add(PortRange range, const Value& value) {
    while (Overlaps(range)) {
      const PortRange taken = FirstFrom(range.first)->first;
      if (range.first < taken.first)
        entries_.emplace(PortRange(range.first, taken.first - 1), value);
      if (range.last <= taken.last) return;
      range.first = taken.last + 1;
    }
    entries_.emplace(range, value);
  }

  void Erase(int port) {
    if (!Overlaps(port)) return;
    const auto entry = entries_.extract(FirstFrom(port));
    const PortRange range = entry.key();
    if (range.first < port) entries_.emplace(PortRange(range.first, port - 1), entry.mapped());
    if (port < range.last) entries_.emplace(PortRange(port + 1, range.last), entry.mapped());
  }

  bool Overlaps(PortRange range) const {
    const auto next = FirstFrom(range.first);
    return next != end() && next->first.Overlaps(range);
  }

  std::optional<Value> Find(int port) const {
    if (!Overlaps(port)) return std::nullopt;
    return FirstFrom(port)->second;
  }

  bool empty() const { return entries_.empty(); }
  auto begin() const { return entries_.begin(); }
  auto end() const { return entries_.end(); }

  bool operator==(const PortMap&) const = default;

 private:
  /// Returns the first entry that ends at `port` or later.
  std::map<PortRange, Value>::const_iterator FirstFrom(int port) const {
    const auto next = entries_.lower_bound(port);
    const bool is_in_previous = next != begin() && std::prev(next)->first.last >= port;
    return is_in_previous ? std::prev(next) : next;
  }

  std::map<PortRange, Value> entries_;
};

}  // namespace sf::net
