// SPDX-License-Identifier: Apache-2.0
// Calls by the owner, and timers. gossip_receive.cc handles messages from other nodes.
#include "gossip/gossip.h"

#include <algorithm>
#include <utility>

#include "gossip/sync.h"
#include "node/base/check.h"

namespace sf::gossip {
namespace {

constexpr std::size_t kSeedsPerTry = 5;
constexpr int kRivalTries = 3;
// A clock that is ahead of this (35,000 years) is wrong and is ignored.
constexpr std::uint64_t kMaxClock = std::uint64_t{1} << 50;

}  // namespace

Gossip::Gossip(Config config, NodeId name, Address address, BootId boot, std::uint64_t seed,
               Time now)
    : config_(config),
      random_(seed),
      health_(config_.max_health_score),
      backoff_(config_),
      membership_(config_, {.name = std::move(name), .address = address, .boot = boot}),
      prober_(config_, health_, static_cast<std::uint32_t>(random_.Next() >> 40)),
      broadcasts_(config_, backoff_, random_),
      clock_zero_(now),
      next_reconnect_(now + config_.reconnect) {}

Output Gossip::Join(std::span<const Address> seeds, Time now) {
  Wake(now);
  seeds_.assign(seeds.begin(), seeds.end());
  std::erase(seeds_, self().said.address);
  next_join_ = now;
  TickJoin(now);
  return Finish(now);
}

Output Gossip::Announce(std::uint32_t key, std::string payload, Time now) {
  SF_CHECK(payload.size() <= kMaxPayload);
  Wake(now);
  const Item item = membership_.Announce(key, std::move(payload));
  last_change_ = now;
  broadcasts_.Spread(Announced{self().said.name, self().said.boot, item, {}}, {}, now);
  return Finish(now);
}

Output Gossip::Greet(const Address& to, Time now) {
  Wake(now);
  if (!Departed()) {
    outbox_.Add(to, Tell{self().said, self().said.name});
    outbox_.Add(to, Summarise(membership_));
  }
  return Finish(now);
}

Output Gossip::SendNudge(const NodeId& to, Time now) {
  Wake(now);
  const Member* const peer = membership_.Find(to);
  if (peer != nullptr && peer != &self() && !Departed()) {
    outbox_.Add(peer->said.address, Nudge{});
  }
  return Finish(now);
}

Output Gossip::Leave(Time now) {
  Wake(now);
  membership_.SaySelf(self().said.incarnation, MemberState::kLeft);
  prober_.AbandonAll();
  broadcasts_.Spread(self().said, {}, {}, now);
  return Finish(now);
}

Output Gossip::OnUnreachableEvidence(const NodeId& peer, Time now) {
  Wake(now);
  prober_.Abandon(peer);
  Accuse(peer, Evidence::kGone, now);
  return Finish(now);
}

Output Gossip::Tick(Time now) {
  Wake(now);
  if (!name_taken_ && !Departed()) {
    TickJoin(now);
    TickRival(now);
    TickProbe(now);
    TickReconnect(now);
    TickPursuit(now);
  }
  return Finish(now);
}

// A node that was stopped has not heard anybody, and all its timers expire at once. That says
// nothing about the others, so it accuses nobody, and extends suspicions by that time. Its socket
// holds old accusations in front of their refutations, so it reads them all before any verdict.
void Gossip::Wake(Time now) {
  if (next_tick_ == Time::max() || now <= next_tick_ + config_.oversleep) return;
  ++counters_.overslept;
  prober_.AbandonAll();
  membership_.Postpone(now - next_tick_);
  membership_.WithholdVerdicts(now + config_.oversleep);
  health_.Worsen(1);
  backoff_.NoteLateness(now);
  AdmitLateness(now - next_tick_, now);
}

// A node that was late enough to fail a probe raises its incarnation even if no probe came, so the
// others know that it is slow before a longer wait. After a longer wait, they have suspected it.
// A node whose name may be taken must not do this: it would displace the node that has the name.
void Gossip::AdmitLateness(Duration late, Time now) {
  if (late < config_.ping_timeout + config_.indirect_timeout) return;
  if (late >= config_.frozen_unreachable_after || now < next_admission_) return;
  if (rival_ || name_taken_ || Departed() || membership_.ring().size() == 1) return;
  if (membership_.CountSlow(now) >= config_.most_slow) return;
  RaiseIncarnation(self().said.incarnation, now);
  answered_ahead_ = true;
}

Output Gossip::Finish(Time now) {
  membership_.Judge(now, events_);
  if (!name_taken_) {
    broadcasts_.Tick(now, TreeStart(now), membership_.ring(), membership_.members(), self(),
                     outbox_);
  }
  Output output = {
      .sends = outbox_.Flush(now, self().said.name, self().said.boot, config_.max_datagram),
      .events = std::exchange(events_, {}),
      .kernel_checks = std::exchange(kernel_checks_, {})};
  next_tick_ =
      std::min({membership_.next_judgement(), broadcasts_.next_tick(), outbox_.next_flush()});
  if (name_taken_) next_tick_ = Time::max();
  if (!name_taken_ && !Departed()) {
    const bool alone = membership_.ring().size() == 1 && !seeds_.empty();
    if (!alone) next_join_ = Time::max();
    if (alone && next_join_ == Time::max()) next_join_ = now + config_.join_retry;
    next_tick_ =
        std::min({next_tick_, next_join_, next_reconnect_, next_pursuit_, prober_.next_tick(),
                  NextTurn().due, rival_ ? rival_->due : Time::max()});
  }
  // A change of the ring can make something due in the past. It is due now: see Wake().
  next_tick_ = std::max(next_tick_, now);
  counters_.sent += output.sends.size();
  for (const Datagram& datagram : output.sends) counters_.bytes_sent += datagram.bytes.size();
  return output;
}

void Gossip::TickJoin(Time now) {
  if (now < next_join_ || seeds_.empty()) return;
  next_join_ = now + backoff_.Stretch(config_.join_retry, now);
  const std::size_t first = random_.Below(seeds_.size());
  for (std::size_t i = 0; i < std::min(seeds_.size(), kSeedsPerTry); ++i) {
    const Address& seed = seeds_[(first + i) % seeds_.size()];
    outbox_.Add(seed, Tell{self().said, self().said.name});
    outbox_.Add(seed, Summarise(membership_));
  }
  BeginPursuit(config_.settle_in);
  next_pursuit_ = now + backoff_.Stretch(pursuit_gap_, now);
}

// No other function contacts dead members, or seeds that are not members. Without this one, no node
// would notice that a partition has healed, or that a cluster was started as two halves.
void Gossip::TickReconnect(Time now) {
  if (now < next_reconnect_) return;
  const auto period = static_cast<std::size_t>(config_.reconnect.count());
  next_reconnect_ = now + config_.reconnect + Duration(random_.Below(period / 4 + 1));
  std::set<Address> candidates(seeds_.begin(), seeds_.end());
  for (const auto& [since, name] : membership_.graves()) {
    const Member& gone = *membership_.Find(name);
    if (gone.said.state == MemberState::kDead) candidates.insert(gone.said.address);
  }
  const Ring& living = membership_.ring();
  for (std::size_t i = 0; i < living.size() && !candidates.empty(); ++i) {
    candidates.erase(living.at(i).said.address);
  }
  if (candidates.empty()) return;
  const auto choice =
      std::next(candidates.begin(), static_cast<std::ptrdiff_t>(random_.Below(candidates.size())));
  outbox_.Add(*choice, Ping{0, view(), ClusterMilliseconds(now)});
}

// ---- probing --------------------------------------------------------------------------------

// All nodes share one clock for the periods: each node uses its own, and sets it forward to any
// later time that it receives (as with Lamport's clocks). It is accurate to a message delay, which
// is enough: in each round, every member is probed once, by the member that the ring names, at a
// moment that depends only on the target. So every member is probed within a period. If nodes chose
// random targets, that time would have an exponential tail (SWIM, section 4.3).

std::uint64_t Gossip::ClusterMilliseconds(Time now) const {
  return static_cast<std::uint64_t>((now - clock_zero_) / milliseconds(1));
}

void Gossip::FollowClock(std::uint64_t shown, Time now) {
  if (shown > ClusterMilliseconds(now) && shown < kMaxClock)
    clock_zero_ = now - milliseconds(shown);
}

Gossip::Turn Gossip::NextTurn() const {
  Turn next;
  const auto first = static_cast<std::uint64_t>(probed_until_ / config_.period);
  for (const std::uint64_t round : {first, first + 1}) {
    for (const Member* target : membership_.ring().Targets(self(), round)) {
      const Duration moment(target->place % static_cast<std::uint64_t>(config_.period.count()));
      const Duration due = config_.period * static_cast<std::int64_t>(round) + moment;
      if (due > probed_until_ && clock_zero_ + due < next.due) next = {clock_zero_ + due, target};
    }
  }
  return next;
}

void Gossip::TickProbe(Time now) {
  // The clock may have been set forward by years. Rounds that were skipped are not made up for.
  probed_until_ = std::max(probed_until_, now - clock_zero_ - config_.period);
  for (Turn turn = NextTurn(); turn.due <= now; turn = NextTurn()) {
    probed_until_ = turn.due - clock_zero_;
    if (!prober_.IsProbing(turn.target->said.name)) SendPing(*turn.target, now);
  }
  Prober::Due due = prober_.Tick(now);
  for (const std::uint32_t sequence : due.repeat) RepeatPing(sequence, now);
  for (const std::uint32_t sequence : due.need_help) AskHelpers(sequence, now);
  for (const Prober::Favour& favour : due.fruitless) {
    outbox_.Add(favour.asker, Vouch{favour.asker_sequence, false});
  }
  for (const Prober::Probe& probe : due.failed) {
    ++counters_.probes_failed;
    const Member* const target = membership_.Find(probe.target);
    // A member that has restarted or refuted a suspicion meanwhile was not silent.
    if (target == nullptr || target->said.boot != probe.boot ||
        target->said.incarnation != probe.incarnation) {
      continue;
    }
    Accuse(probe.target, probe.frozen ? Evidence::kFrozen : Evidence::kSilent, now);
  }
}

void Gossip::SendPing(const Member& target, Time now) {
  ++counters_.probes;
  const std::uint32_t sequence = prober_.Begin(target, now);
  outbox_.Add(target.said.address, Ping{sequence, view(), ClusterMilliseconds(now)});
  // Lifeguard's buddy system (section IV-C): a node that pings a suspect also informs it.
  if (target.said.state != MemberState::kAlive) {
    outbox_.Add(target.said.address, Tell{target.said, target.said.name});
  }
}

void Gossip::RepeatPing(std::uint32_t sequence, Time now) {
  outbox_.Add(prober_.at(sequence).address, Ping{sequence, view(), ClusterMilliseconds(now)});
}

void Gossip::AskHelpers(std::uint32_t sequence, Time now) {
  const Prober::Probe& probe = prober_.at(sequence);
  RepeatPing(sequence, now);
  // Ask the kernel as well: it can distinguish a stopped process from a silent host.
  const std::string ping = EncodePart(Ping{sequence, view(), ClusterMilliseconds(now)});
  for (std::string& bytes :
       Assemble(self().said.name, self().said.boot, {&ping, 1}, config_.max_datagram)) {
    kernel_checks_.push_back({probe.target, {probe.address, std::move(bytes)}});
  }
  const Ring& ring = membership_.ring();
  const auto patience = static_cast<std::uint32_t>(probe.patience / milliseconds(1));
  std::set<NodeId> helpers;
  const std::size_t first = random_.Below(ring.size());
  for (std::size_t i = 0; i < ring.size() && helpers.size() < config_.helpers; ++i) {
    const Member& helper = ring.at(first + i);
    if (&helper == &self() || helper.said.name == probe.target ||
        helper.said.state != MemberState::kAlive) {
      continue;
    }
    helpers.insert(helper.said.name);
    outbox_.Add(helper.said.address, PingReq{sequence, probe.target, probe.address, patience});
  }
  prober_.NoteAsked(sequence, helpers.size());
}

// ---- accusing -------------------------------------------------------------------------------

Statement Gossip::OwnTestimony(const Member& accused, Evidence evidence) const {
  Statement testimony = accused.said;
  testimony.state = MemberState::kSuspect;
  testimony.witnesses = {{self().said.name, evidence}};
  return testimony;
}

void Gossip::Accuse(const NodeId& name, Evidence evidence, Time now) {
  const Member* const accused = membership_.Find(name);
  if (accused == nullptr || accused == &self() || accused->said.state >= MemberState::kDead) return;
  // The end of a frozen process is news, however many witnesses there are.
  const bool ended = evidence == Evidence::kGone && IsFrozen(accused->said);
  if (accused->said.witnesses.size() >= kEnoughWitnesses && !ended) return;
  const Statement testimony = OwnTestimony(*accused, evidence);
  if (Believe(testimony, now) != Outcome::kNews) return;
  outbox_.Add(accused->said.address, Tell{testimony, accused->said.name});
  broadcasts_.Spread(testimony, {}, {}, now);
}

/// A few members probe the suspect at once, instead of waiting for its next regular probe.
void Gossip::Confirm(const NodeId& name, Time now) {
  const Member& accused = *membership_.Find(name);
  if (accused.said.witnesses.size() >= kEnoughWitnesses || prober_.IsProbing(name)) return;
  const auto confirmers = membership_.ring().Confirmers(accused, config_.confirmers);
  if (std::ranges::contains(confirmers, &self())) SendPing(accused, now);
}

// ---- one name, two nodes --------------------------------------------------------------------

void Gossip::TickRival(Time now) {
  if (!rival_ || now < rival_->due) return;
  if (rival_->tries == kRivalTries) {
    // Nobody answers there: it was this node itself, before it restarted at another address.
    const Incarnation old_life = rival_->said.incarnation;
    rival_.reset();
    Refute(old_life, now);
    return;
  }
  ++rival_->tries;
  rival_->due = now + config_.ping_timeout;
  outbox_.Add(rival_->said.address, Ping{rival_->sequence, view(), ClusterMilliseconds(now)});
}

void Gossip::OnRivalAck(const Ack& ack, BootId boot) {
  if (!rival_ || ack.sequence != rival_->sequence || boot != rival_->said.boot) return;
  name_taken_ = true;
  events_.push_back({Event::Kind::kNameTaken, rival_->said});
}

}  // namespace sf::gossip
