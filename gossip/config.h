// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>

#include "gossip/member.h"

namespace sf::gossip {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

/// Every constant of the protocol, with its trade-off and the range in which it was measured. All
/// nodes of a cluster should use the same values.
struct Config {
  // ---- probing (SWIM, sections 3.1 and 4.3) -------------------------------------------------

  /// Each member is probed once per period. A shorter period finds a dead member sooner (after half
  /// a period on average, a whole one at worst), at 2 packets per probe. 200 ms - 5 s.
  Duration period = seconds(1);
  /// After `ping_timeout` without an answer, helpers probe the member as well, for up to
  /// `indirect_timeout`. Values below a loaded host's scheduling delay cause false suspicions.
  /// 50 ms - 1 s each; the sum must be below the period.
  Duration ping_timeout = milliseconds(200);
  Duration indirect_timeout = milliseconds(200);
  /// Helpers per failed ping. More of them tolerate more packet loss, at 4 packets each. 1 - 5.
  std::size_t helpers = 3;
  /// Maximum of Lifeguard's local health score. Probe timeouts are multiplied by the score + 1.
  int max_health_score = 8;

  // ---- verdicts (Lifeguard, section IV) ------------------------------------------------------

  /// Members that probe a suspect at once instead of waiting for their turn. At least 2, because
  /// one of them may be dead too. 1 - 5.
  std::size_t confirmers = 3;
  /// Distinct members that must have found a member silent before it is `unreachable` or `dead`
  /// (fewer if fewer are alive). With 1, any single faulty node is believed.
  std::size_t witnesses = 2;
  /// Time from the first suspicion to `dead`: the minimum with all possible witnesses, the maximum
  /// with only the required ones. A member that pauses for longer than the minimum may be declared
  /// dead. 2 s - 60 s.
  Duration dead_after_min = milliseconds(2800);
  Duration dead_after_max = milliseconds(4200);
  /// A member whose kernel still answers is frozen: its process is stopped or starved. It stays
  /// suspect for the first time, because most such processes run again soon, and is dead after the
  /// second, which must not be below dead_after_max.
  Duration frozen_unreachable_after = seconds(3);
  Duration frozen_after = milliseconds(6500);
  /// These times replace them if the member has raised its incarnation within `slow_for`, which
  /// shows that it is slow and not stopped. The network services must leave a frozen node within 14
  /// s, so the second time must not be above 10 s.
  Duration slow_unreachable_after = seconds(9);
  Duration slow_dead_after = seconds(10);
  Duration slow_for = minutes(1);
  /// While this many members are slow, no other one says that it was late. They probably share
  /// their processors, and the broadcasts of all would keep all of them late.
  std::size_t most_slow = 32;
  /// A tick that is later than this means that this node itself was stopped. It then accuses nobody
  /// of silence, and gives no verdict until it has run for this long. Must be below the ping
  /// timeout. 20 - 200 ms.
  Duration oversleep = milliseconds(100);
  /// Each such tick adds 1 to the factor by which a node stretches `push_retry`, `random_gap`,
  /// `sync_gap` and `join_retry`, up to `max_backoff`. The factor falls by 1 per `backoff_step`.
  int max_backoff = 16;
  Duration backoff_step = seconds(1);

  // ---- dissemination --------------------------------------------------------------------------

  /// Children per node of the tree that spreads news: ceil(log4 n) hops, n - 1 packets. More
  /// children mean fewer hops and larger bursts. 2 - 8.
  std::size_t fan_out = 4;
  /// News is forwarded immediately up to `at_once` times in a row, and then once per `gather`, so
  /// that in a storm many rumours share a datagram. A longer `gather` saves datagrams and delays
  /// each hop, but only in storms. 5 - 50 ms.
  int at_once = 3;
  Duration gather = milliseconds(20);
  /// How long an acknowledgement waits for other parts to the same node. Together with the round
  /// trip, it must stay below push_retry. 0 - 20 ms.
  Duration ack_wait = milliseconds(10);
  /// Delay before an unacknowledged push is repeated; it doubles three times. Must be above the
  /// usual round trip, or everything is sent twice. 10 - 500 ms.
  Duration push_retry = milliseconds(30);
  /// Attempts per push. At 30 % loss, one push in 15,000 needs more. All of them are wasted on a
  /// member that died unnoticed. If nobody answers, this node itself is probably cut off, and it
  /// makes only `orphaned_at` attempts.
  int push_tries = 8;
  /// At this attempt to reach a silent member, the node also informs that member's children in the
  /// tree. With 1 and heavy loss, soon every node would inform every other. 2 - 4.
  int orphaned_at = 3;
  /// Besides the tree, each node tells random members until `settled_at` of them knew the news
  /// already (Demers et al. 1987, section 1.4: feedback and counter), but at most log2(n) *
  /// `retransmit_mult` times.
  int settled_at = 1;
  int retransmit_mult = 2;
  /// Time between two such random pushes, whatever the rumour. All rumours that are due go to the
  /// same member. Longer saves datagrams, shorter repairs differing views sooner. 30 - 200 ms.
  Duration random_gap = milliseconds(60);

  // ---- anti-entropy ---------------------------------------------------------------------------

  /// Minimum time between comparisons of views whose digests differ, so that changes still in
  /// transit do not cause comparisons. 50 ms - 1 s.
  Duration sync_gap = milliseconds(200);
  /// A joiner misses news that is in transit before all members know it. So it compares views again
  /// after this delay, then after twice as long each time. More than a few `gather`. 30 - 200 ms.
  Duration settle_in = milliseconds(50);
  /// Maximum number of comparisons in a row until another node's view is the same. 1 - 10.
  int sync_tries = 6;
  /// How often a node contacts one seed or dead member, in case a partition has healed. Shorter
  /// heals small clusters sooner, longer sends less to hosts that are gone. 1 s - 60 s.
  Duration reconnect = seconds(5);
  /// Retry interval until the first member answers. 200 ms - 5 s.
  Duration join_retry = milliseconds(500);
  /// How long a dead or left member is remembered, so that old news about it is not believed. Must
  /// be longer than any partition from which nodes return with old views. 1 min - 24 h.
  Duration tombstone = minutes(60);

  // ---- limits ---------------------------------------------------------------------------------

  /// Bytes before encryption. 1200 + 32 for the seal + 28 for IPv4 and UDP fit a path MTU of 1280.
  std::size_t max_datagram = 1200;
  std::size_t max_members = 10000;
  std::size_t max_items = 4096;  ///< per owner
  /// Maximum bytes sent in answer to one datagram of a view comparison. The next comparison fetches
  /// the rest. Without this limit, one datagram could request the whole table a hundred times.
  std::size_t max_answer = 256 << 10;
  /// Queued for sending. Above that, one is dropped, and comparing views repairs the loss.
  std::size_t max_rumours = 4096;
};

}  // namespace sf::gossip
