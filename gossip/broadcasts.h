// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gossip/backoff.h"
#include "gossip/config.h"
#include "gossip/members.h"
#include "gossip/messages.h"
#include "gossip/outbox.h"
#include "gossip/random.h"
#include "gossip/ring.h"

namespace sf::gossip {

/// News that is still to be sent, and to whom.
///
/// A node forwards news when it first receives it, along a tree. It cuts the ring into `fan_out`
/// arcs and tells the first member of each, which does the same with the rest of its arc. All
/// members have the news after ceil(log4 n) hops and n - 1 datagrams. SWIM's piggybacking waits for
/// probes, and pushing on a timer takes 2 ln n / rate. If views differ, only members that are not
/// known yet are left out. All trees of one period begin at the same place, so news of one moment
/// takes the same edges, and in a storm many rumours share a datagram.
///
/// Each push is repeated until it is acknowledged. If a member stays silent, the sender informs the
/// members of its arc, so a dead inner node causes a short delay and no loss. Besides the tree,
/// each node tells random members until one of them knew the news already. A member that is still
/// missed finds a different view digest at the next ping, and fetches the difference. So nothing
/// depends on a sufficient number of copies.
///
/// There is one rumour per subject: a newer one replaces the older, so the queue cannot outgrow the
/// table. Each testimony is a subject of its own and is never merged with others. Otherwise a node
/// could learn of a testimony along one tree, not forward it along the other, and leave the members
/// below it waiting.
///
/// Thread: loop.
class Broadcasts {
 public:
  /// A member, and 0 for its statement, 1 + key for an item, or a witness's hash for a testimony.
  using Subject = std::pair<NodeId, std::uint64_t>;

  Broadcasts(const Config& config, const Backoff& backoff, Random& random)
      : config_(config), backoff_(backoff), random_(random) {}

  /// Tells the members between this node and `until`, or all if `until` is empty, but not `source`,
  /// from which this node has it.
  void Spread(const Statement& statement, const NodeId& until, const NodeId& source, Time now);
  void Spread(const Announced& announced, const NodeId& source, Time now);

  /// Notes a rumour that this node learned by comparing views, or from a random push, and did not
  /// forward: for a joiner, half of the cluster could be new. If the rumour also arrives along the
  /// tree, the members below this node still wait for it. WasUntold() then returns true, once.
  void NoteUntold(const Statement& statement);
  void NoteUntold(const Announced& announced) { NoteUntold(IdOf(announced)); }
  bool WasUntold(std::uint32_t rumour) { return untold_.erase(rumour) != 0; }
  /// The rumour arrived again, by another view of the ring: tells the members up to `until`, too.
  void AlsoTell(std::uint32_t rumour, const NodeId& until, Time now);

  void OnHeard(const Heard& heard, const NodeId& from);
  /// `member` has shown that it knows this rumour, but not that it knows whom to tell.
  void OnKnownBy(std::uint32_t rumour, const NodeId& member);

  /// `start` is the place on the ring at which new trees begin.
  void Tick(Time now, std::uint64_t start, const Ring& ring, const Members& members,
            const Member& self, Outbox& outbox);
  Time next_tick() const {
    return due_.empty() ? Time::max() : std::max(due_.begin()->first, next_flush_);
  }
  std::size_t size() const { return rumours_.size(); }

  /// Identifies a rumour in an acknowledgement. A collision can lose a push, which the next
  /// comparison of digests repairs.
  static std::uint32_t IdOf(const Statement& statement);
  static std::uint32_t IdOf(const Announced& announced);

 private:
  struct Debt {
    Time due = {};
    int tries = 0;
    NodeId until = {};  ///< how far the member must forward it; its own name: not at all
  };
  struct Rumour {
    std::uint32_t id = 0;
    Part part;  ///< a Tell or an Announced
    NodeId source;
    std::vector<NodeId> arcs = {};  ///< ends of the arcs that are still to be shared out
    std::set<NodeId> shared = {};   ///< ends of all arcs so far
    std::map<NodeId, Debt> debts = {};
    std::set<NodeId> settled = {};  ///< acknowledged or given up
    bool answered = false;          ///< by anybody
    Time next_random = {};
    int random_pushes = 0;
    int known_already = 0;
    Time due = {};
  };
  struct Round;  // state of one Tick()

  void NoteUntold(std::uint32_t rumour);
  void Begin(Subject subject, std::uint32_t id, Part part, const NodeId& until,
             const NodeId& source, Time now);
  void Erase(const Subject& subject);
  void Settle(Subject subject, const NodeId& member);
  void Reschedule(const Subject& subject, Rumour& rumour, Time due);
  void ShareOut(Ring::Arc arc, const NodeId& until, const NodeId& about, Rumour& rumour,
                const Round& round) const;
  void PayDebts(const NodeId& about, Rumour& rumour, Round& round) const;
  int TriesFor(const Rumour& rumour, const Member& member) const;
  void PushAtRandom(Rumour& rumour, Round& round);
  Time RetryAfter(int tries, Time now) const;
  Time NextOf(const Rumour& rumour) const;

  const Config& config_;
  const Backoff& backoff_;
  Random& random_;
  std::map<Subject, Rumour> rumours_;
  std::set<std::pair<Time, Subject>> due_;
  std::map<std::uint32_t, Subject> by_id_;
  std::set<std::uint32_t> untold_;
  Time next_flush_ = Time::min();
  Time paid_until_ = Time::min();  // advances by one `gather` per flush
  Time next_random_ = Time::min();
};

}  // namespace sf::gossip
