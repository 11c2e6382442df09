// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "gossip/member.h"

namespace sf::gossip {

/// The members that may still answer (alive, suspect, unreachable), ordered by the hashes of their
/// names. This shuffled order is the same on every node.
///
/// Nodes derive three things from it without exchanging messages: who probes whom (SWIM's
/// round-robin, section 4.3, with one order for all nodes), who double-checks a suspicion, and
/// which members lie between two others, which divides the work of spreading news. While views
/// differ, the results are slightly off, but nothing breaks.
///
/// Thread: loop. Members are borrowed: each must outlive its entry here.
class Ring {
 public:
  void Add(const Member& member);
  void Remove(const Member& member);

  std::size_t size() const { return members_.size(); }
  const Member& at(std::size_t index) const { return *members_[index % members_.size()]; }

  /// The members that `self` probes in this round. In each round, every member is the target of
  /// exactly one other. `self` also takes the turns of silent members just before it, so that
  /// no probe is missing after the loss of a rack, or on the small side of a partition.
  std::vector<const Member*> Targets(const Member& self, std::uint64_t round) const;

  /// The first `count` live members after `member`, without those that have testified already.
  std::vector<const Member*> Confirmers(const Member& member, std::size_t count) const;

  /// Neighbours on the ring, as indices for at(). Valid until the ring changes.
  struct Arc {
    std::size_t first = 0;
    std::size_t size = 0;
  };
  /// All members, beginning with the first one at or after `place`.
  Arc All(std::uint64_t place) const;
  /// The members between two places; none if the places are equal.
  Arc Between(std::uint64_t after, std::uint64_t until) const;
  /// The members in one of `slices` equal slices of the ring; `slices` is a power of two.
  Arc Slice(std::size_t index, std::size_t slices) const;

 private:
  std::optional<std::size_t> IndexOf(const Member& member) const;
  std::size_t From(std::uint64_t place) const;

  std::vector<const Member*> members_;  // by (place, name)
};

}  // namespace sf::gossip
