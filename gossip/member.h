// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/base/id.h"

namespace sf::gossip {

using Duration = std::chrono::microseconds;
/// A moment of the caller's monotonic clock. Clocks of different nodes are never compared.
using Time = std::chrono::time_point<std::chrono::steady_clock, Duration>;

/// Counts how often a member has refuted what others say about it (SWIM, section 4.2), or has
/// admitted that it was late. Only the member itself raises it.
using Incarnation = std::uint64_t;

/// New at each start: tells a member that restarted without memory from one that was only silent.
/// The wall clock's seconds above 32 random bits, so the earlier of two lives has the smaller id.
using BootId = std::uint64_t;

/// IPv4, like the rest of the node, in host byte order.
struct Address {
  std::uint32_t ip = 0;
  std::uint16_t port = 0;
  auto operator<=>(const Address&) const = default;
};

/// In order of precedence: within one incarnation, a later state overrides an earlier one.
enum class MemberState : std::uint8_t {
  kAlive,
  kSuspect,      ///< A member found it silent, and it has not refuted that yet.
  kUnreachable,  ///< Two members found it silent. No new instances go there.
  kDead,         ///< It stayed silent. Slow: another node may take over its duties.
  kLeft,         ///< It announced that it left.
};

/// The observation of a witness. The kernel of a silent member's host tells a dead process (a reset
/// or an ICMP error) and a frozen one (it accepts connections) from a silent host.
enum class Evidence : std::uint8_t { kSilent, kFrozen, kGone };

struct Witness {
  NodeId name;
  Evidence evidence = Evidence::kSilent;
  auto operator<=>(const Witness&) const = default;
};

/// More witnesses than kEnoughWitnesses add no certainty, only bytes (Lifeguard, section IV-B: K
/// = 3). If some testify at the same moment, a few more are kept, up to kMaxWitnesses.
constexpr std::size_t kEnoughWitnesses = 3;
constexpr std::size_t kMaxWitnesses = 6;

/// A statement about one member: the unit of information that nodes exchange.
///
/// Verdicts are not sent: on the wire, a member is alive, suspect, or has left. Each node decides
/// on `unreachable` and `dead` by itself, from witnesses and its own clock. So a single faulty node
/// cannot impose its verdicts, and after a partition the two halves do not declare each other dead
/// because of old ones.
struct Statement {
  NodeId name;
  Address address;
  BootId boot = 0;
  Incarnation incarnation = 0;
  MemberState state = MemberState::kAlive;
  std::vector<Witness> witnesses = {};  ///< of a suspicion; at most kMaxWitnesses, all different
  bool operator==(const Statement&) const = default;
};

/// Returns whether two members have found it silent. Unlike `unreachable`, this holds at once for a
/// frozen member, so that no duty waits for it.
inline bool IsSilent(const Statement& said) {
  return said.state == MemberState::kUnreachable ||
         (said.state == MemberState::kSuspect && said.witnesses.size() >= 2);
}

/// Returns whether the process exists but does not answer. It may have ended since a witness found
/// it frozen, so one refused connection outweighs all accepted ones.
inline bool IsFrozen(const Statement& said) {
  const auto found = [&said](Evidence evidence) {
    return std::ranges::contains(said.witnesses, evidence, &Witness::evidence);
  };
  return found(Evidence::kFrozen) && !found(Evidence::kGone);
}

/// The state as it is sent to other nodes.
constexpr MemberState OnWire(MemberState state) {
  return state == MemberState::kUnreachable || state == MemberState::kDead ? MemberState::kSuspect
                                                                           : state;
}

/// Orders two statements about one member. The greater one is believed, on every node and in
/// whatever order they arrive. Equal ones differ at most in their witnesses, which are merged.
///
/// Two lives of a process can have the same incarnation (a restart without memory, or two nodes
/// with one name). Then the boot id decides, in the same way on all nodes. The earlier life wins,
/// so that a newcomer cannot displace an existing member. If the earlier one is gone, the newcomer
/// hears of the conflict, checks that, and raises its incarnation.
inline std::strong_ordering Compare(const Statement& a, const Statement& b) {
  if (const auto order = a.incarnation <=> b.incarnation; order != 0) return order;
  if (const auto order = b.boot <=> a.boot; order != 0) return order;
  return OnWire(a.state) <=> OnWire(b.state);
}

/// A piece of data that a node announces about itself: the newest payload under a key of its
/// choice. An empty payload deletes the item.
struct Item {
  std::uint32_t key = 0;
  std::uint64_t version = 0;  ///< counts all items of this owner in this boot, from 1
  std::string payload;
  bool operator==(const Item&) const = default;
};

/// This node's record of one member's announcements.
struct Announcements {
  std::map<std::uint32_t, Item> items;  ///< by key
  std::set<std::uint64_t> beyond;       ///< versions received above the first missing one
};

/// This node's record of one member. Every node has one for each of up to ten thousand members.
struct Member {
  Statement said;                 ///< its state is this node's own verdict
  std::uint64_t place = 0;        ///< Hash(name): its position on the ring and its bucket
  Time since = {};                ///< when it entered this state
  Time suspected = {};            ///< when this node first heard of the current suspicion
  Time slow_until = Time::min();  ///< A suspicion before this time is judged with more patience.
  Duration round_trip = {};       ///< of the last answered probe; 0: none yet
  std::uint64_t complete = 0;     ///< all versions of its items up to this one are known
  std::unique_ptr<Announcements> announced = nullptr;  ///< null: nothing announced

  const std::map<std::uint32_t, Item>& items() const {
    static const std::map<std::uint32_t, Item> kNone;
    return announced == nullptr ? kNone : announced->items;
  }
};

}  // namespace sf::gossip
