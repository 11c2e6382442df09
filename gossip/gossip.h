// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/backoff.h"
#include "gossip/broadcasts.h"
#include "gossip/config.h"
#include "gossip/event.h"
#include "gossip/health.h"
#include "gossip/member.h"
#include "gossip/membership.h"
#include "gossip/messages.h"
#include "gossip/outbox.h"
#include "gossip/probe.h"
#include "gossip/random.h"

namespace sf::gossip {

/// A member that did not answer by UDP and should be tried by TCP. Report the result of connecting
/// to OnKernelAnswers or OnUnreachableEvidence. Send `ping` over it; an answer goes to Receive.
struct KernelCheck {
  NodeId name;
  Datagram ping;
};

/// The caller must send the datagrams, pass on the events, and make the kernel checks.
struct Output {
  std::vector<Datagram> sends;
  std::vector<Event> events;
  std::vector<KernelCheck> kernel_checks;
};

struct Counters {
  std::uint64_t received = 0;
  std::uint64_t malformed = 0;
  std::uint64_t sent = 0;
  std::uint64_t bytes_sent = 0;
  std::uint64_t probes = 0;
  std::uint64_t probes_failed = 0;
  std::uint64_t refutations = 0;
  std::uint64_t syncs = 0;
  std::uint64_t overslept = 0;
};

/// One node's view of the cluster: SWIM (Das, Gupta, Motivala 2002) with Lifeguard (Dadgar,
/// Phillips, Currey 2018). News runs along a tree, and comparing digests repairs the rest.
///
/// Pure: it opens no socket, reads no clock, starts no thread, and uses its own seeded random
/// generator. The caller passes in datagrams and the time, and carries out the returned Output. The
/// libuv transport and the simulator are the two callers. All datagrams must come from members,
/// which seal.h ensures.
///
/// Thread: loop. Invariant: an event is reported once per change, after members() shows it.
class Gossip {
 public:
  /// `boot` and `seed` are random and new at each start.
  Gossip(Config config, NodeId name, Address address, BootId boot, std::uint64_t seed, Time now);
  Gossip(const Gossip&) = delete;
  Gossip& operator=(const Gossip&) = delete;

  /// Asks `seeds` for the other members, and retries until one answers. Seeds are also contacted
  /// later, in case a partition has healed. Without seeds, this node starts a new cluster.
  [[nodiscard]] Output Join(std::span<const Address> seeds, Time now);
  [[nodiscard]] Output Receive(const Address& from, std::string_view datagram, Time now);
  [[nodiscard]] Output Tick(Time now);
  /// Announces `payload` (at most kMaxPayload bytes) under `key` to all members, in place of the
  /// previous one.
  [[nodiscard]] Output Announce(std::uint32_t key, std::string payload, Time now);
  /// Contacts a node as a joiner does, in case a partition has healed: members that are believed
  /// dead get no other messages.
  [[nodiscard]] Output Greet(const Address& to, Time now);
  /// Tells a member that database rows which concern it have changed, if the member is known.
  [[nodiscard]] Output SendNudge(const NodeId& to, Time now);
  /// Announces that this node leaves. Continue to pass in ticks and datagrams until settled(), or
  /// as long as there is time.
  [[nodiscard]] Output Leave(Time now);

  /// The kernel of `peer` reports that no process listens there any more, by a reset or an ICMP
  /// error. Packet loss, pauses and partitions cannot cause that, so this node testifies at once.
  [[nodiscard]] Output OnUnreachableEvidence(const NodeId& peer, Time now);
  /// The peer's kernel accepts connections, but the process is silent: stopped or starved.
  void OnKernelAnswers(const NodeId& peer) { prober_.OnKernelAnswers(peer); }

  /// When Tick() is next due. Each call above may change it, so read it again.
  Time NextTick() const { return next_tick_; }
  const Members& members() const { return membership_.members(); }
  const Member& self() const { return membership_.self(); }
  std::uint64_t view() const { return membership_.view(); }
  const Counters& counters() const { return counters_; }
  int health_score() const { return health_.score(); }
  std::size_t rumours() const { return broadcasts_.size(); }
  bool settled() const { return broadcasts_.size() == 0; }

 private:
  /// Another node that claims this node's name, while this node checks whether it exists.
  struct Rival {
    Statement said;
    std::uint32_t sequence = 0;
    int tries = 0;
    Time due = {};
  };
  /// The next probe of this node, and its target.
  struct Turn {
    Time due = Time::max();
    const Member* target = nullptr;
  };
  struct Sender {
    NodeId name;
    BootId boot = 0;
    Address address;
  };

  void Wake(Time now);
  void AdmitLateness(Duration late, Time now);
  Output Finish(Time now);
  bool Departed() const { return self().said.state == MemberState::kLeft; }

  void On(const Ping& ping, const Sender& from, Time now);
  void On(const Ack& ack, const Sender& from, Time now);
  void On(const PingReq& request, const Sender& from, Time now);
  void On(const Vouch& vouch, const Sender& from, Time now);
  void On(const Tell& tell, const Sender& from, Time now);
  void On(const Announced& announced, const Sender& from, Time now);
  void On(const Heard& heard, const Sender& from, Time now);
  void On(const Buckets& buckets, const Sender& from, Time now);
  void On(const Entries& entries, const Sender& from, Time now);
  void On(const Want& want, const Sender& from, Time now);
  void On(const Delta& delta, const Sender& from, Time now);
  void On(const Nudge& nudge, const Sender& from, Time now);

  Outcome Believe(const Statement& heard, Time now);
  Outcome AnswerTo(const Statement& about_self, Time now);
  void Refute(Incarnation accused_at, Time now);
  void RaiseIncarnation(Incarnation above, Time now);
  void ReportRefutation();
  void TickRival(Time now);
  void OnRivalAck(const Ack& ack, BootId boot);
  void Accuse(const NodeId& name, Evidence evidence, Time now);
  void Confirm(const NodeId& name, Time now);
  void Correct(const Sender& from);
  void CompareViews(std::uint64_t view, const Address& with, Time now);
  void BeginPursuit(Duration gap);
  void Pursue(const Address& with, Time now);
  bool MayCompare();
  void Reply(const Address& to, const std::vector<Part>& parts);
  std::uint64_t TreeStart(Time now) const;
  void FollowClock(std::uint64_t milliseconds, Time now);

  void TickJoin(Time now);
  void TickProbe(Time now);
  void TickReconnect(Time now);
  void TickPursuit(Time now);
  void RepeatPing(std::uint32_t sequence, Time now);
  void AskHelpers(std::uint32_t sequence, Time now);
  void SendPing(const Member& target, Time now);
  std::uint64_t ClusterMilliseconds(Time now) const;
  Turn NextTurn() const;
  Statement OwnTestimony(const Member& accused, Evidence evidence) const;

  const Config config_;
  Random random_;
  Health health_;
  Backoff backoff_;
  Membership membership_;
  Prober prober_;
  Broadcasts broadcasts_;
  Outbox outbox_;
  std::vector<Event> events_;
  std::vector<KernelCheck> kernel_checks_;
  std::vector<Address> seeds_;
  std::optional<Rival> rival_;
  bool name_taken_ = false;
  bool answered_ahead_ = false;  // AdmitLateness() has answered suspicions that are still unread.
  Time next_admission_ = Time::min();
  Time clock_zero_;             // local time at which the cluster's clock was 0
  Duration probed_until_ = {};  // time of the cluster's clock
  Time next_join_ = Time::max();
  Time next_reconnect_;
  Time next_sync_ = Time::min();
  Time next_pursuit_ = Time::max();
  int compared_ = 0;          // comparisons for the current datagram
  std::size_t answered_ = 0;  // bytes sent in answer to it
  int pursuits_left_ = 0;
  Duration pursuit_gap_ = {};
  Time last_change_ = Time::min();
  Time next_tick_ = Time::max();
  Counters counters_;
};

}  // namespace sf::gossip
