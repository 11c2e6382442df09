// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "gossip/config.h"
#include "gossip/event.h"
#include "gossip/member.h"
#include "gossip/members.h"
#include "gossip/messages.h"
#include "gossip/ring.h"

namespace sf::gossip {

/// This node's reaction to a received statement or item.
enum class Outcome : std::uint8_t {
  kNews,     ///< believed, and worth forwarding
  kKnown,    ///< nothing new
  kStale,    ///< older than what this node knows; the sender should be corrected
  kRefused,  ///< cannot be judged now, or exceeds a limit; may come again
};

/// The table of members, with their states and announcements. Statements can be applied in any
/// order and any number of times. Verdicts follow from witnesses and time.
///
/// Thread: loop. Invariants: a member's entry never goes back in the order of Compare() until the
/// member is forgotten; this node itself is always in the table, and alive until it leaves; view()
/// depends only on the living part of the table.
class Membership {
 public:
  Membership(const Config& config, Statement self);

  /// Not for statements about this node: Gossip answers those.
  Outcome Apply(const Statement& heard, Time now, std::vector<Event>& events);
  Outcome Apply(const Announced& heard, std::vector<Event>& events);
  void Apply(const Delta& heard, std::vector<Event>& events);

  /// Change this node's own statement and items.
  void SaySelf(Incarnation incarnation, MemberState state);
  Item Announce(std::uint32_t key, std::string payload);

  /// Passes the verdicts that are due, and forgets members that have been gone for long enough.
  void Judge(Time now, std::vector<Event>& events);
  Time next_judgement() const { return next_judgement_; }
  /// This node was stopped for `slept` and heard nobody, so this time does not count as silence.
  void Postpone(Duration slept);
  /// No member becomes unreachable or dead before this time.
  void WithholdVerdicts(Time until);
  /// Counts the other members that have raised their incarnation within `slow_for`.
  std::size_t CountSlow(Time now) const;

  void NoteRoundTrip(const NodeId& name, Duration round_trip);

  const Member& self() const { return *self_; }
  const Member* Find(const NodeId& name) const { return members_.Find(name); }
  const Members& members() const { return members_; }
  const Ring& ring() const { return ring_; }
  /// The members that are dead or have left, and since when.
  const std::set<std::pair<Time, NodeId>>& graves() const { return graves_; }

  /// A digest of everything that should be equal on all nodes: for each member that may still
  /// answer, its statement, whether it has enough witnesses, and how much of its items is known.
  std::uint64_t view() const { return view_; }
  /// The same for each slice of the ring, at the finest division.
  const std::array<std::uint32_t, kMaxBuckets>& slices() const { return slices_; }
  /// The contribution of one member to the digest; 0 for members that are dead or have left,
  /// because nodes need not agree on those.
  std::uint64_t Share(const Member& member) const;

 private:
  void Count(const Member& member, bool in);
  template <class Change>
  void Alter(Member& member, const Change& change);
  Outcome Admit(const Statement& heard, Time now, std::vector<Event>& events);
  Outcome AddWitnesses(Member& member, const Statement& heard, std::vector<Event>& events);
  void Replace(Member& member, const Statement& heard, Time now, std::vector<Event>& events);
  void Enter(Member& member, MemberState state, Time now);
  bool Keep(Member& owner, const Item& item, std::vector<Event>& events);
  bool JudgeOne(Member& member, Time now, std::vector<Event>& events);
  std::size_t WitnessesNeeded() const;
  Time UnreachabilityOf(const Member& member) const;
  Time DeathOf(const Member& member) const;
  Time JudgementOf(const Member& member) const;
  void PlanJudgement();
  void PlanJudgement(const Member& changed);

  const Config& config_;
  Members members_;
  Member* self_;
  Ring ring_;
  std::uint64_t view_ = 0;
  std::array<std::uint32_t, kMaxBuckets> slices_ = {};
  std::size_t alive_ = 0;              // this node is one of them
  std::map<NodeId, Member*> accused_;  // suspect or unreachable
  std::set<std::pair<Time, NodeId>> graves_;
  Time next_judgement_ = Time::max();
  Time withheld_until_ = Time::min();
};

}  // namespace sf::gossip
