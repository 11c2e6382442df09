// SPDX-License-Identifier: Apache-2.0
#include "gossip/election.h"

#include <algorithm>
#include <utility>

#include "gossip/random.h"

namespace sf::gossip {
namespace {

using std::chrono::milliseconds;

// Maximum time between ticks. After a longer gap, this node must have been stopped.
constexpr Duration kIdle = milliseconds(1000);
// If a tick is later than this, this node was stopped, and its view of the others is outdated.
constexpr Duration kLate = milliseconds(500);
// Maximum gap between datagrams while members are reachable: each is probed once a second.
constexpr Duration kInTouch = milliseconds(1500);
constexpr std::size_t kMaxGreeted = 8;

bool Lives(const Member& member) {
  return member.said.state <= MemberState::kSuspect && !IsSilent(member.said);
}
bool IsGone(const Member& member) { return member.said.state >= MemberState::kDead; }

}  // namespace

std::uint64_t RankOf(const NodeId& node) {
  return Mix(Hash("network-services") ^ Hash(node.value));
}

Election::Election(ElectionConfig config, NodeId self, const Members& members,
                   const Directory& directory, Tenure remembered, Time now)
    : config_(config),
      self_(std::move(self)),
      members_(members),
      directory_(directory),
      known_(std::move(remembered)),
      known_since_(now),
      remembered_(known_),
      doubted_(now),
      last_call_(now),
      next_tick_(now) {}

Wishes Election::Tick(Time now) {
  Wake(now);
  return Finish(now);
}

Wishes Election::SetCapable(bool capable, Time now) {
  Wake(now);
  if (capable_ != capable || !capable_since_) capable_since_ = now;
  capable_ = capable;
  return Finish(now);
}

Wishes Election::SetFailed(bool failed, Time now) {
  Wake(now);
  if (Serving()) failed_term_ = failed ? known_.term : 0;
  return Finish(now);
}

Wishes Election::SetDrained(std::set<NodeId> drained, Time now) {
  Wake(now);
  drained_ = std::move(drained);
  return Finish(now);
}

Wishes Election::SetAlone(bool alone, Time now) {
  Wake(now);
  alone_ = alone;
  return Finish(now);
}

Wishes Election::OnRow(const Tenure& row, Time now) {
  Wake(now);
  const Time asked = asked_.value_or(now);
  asked_.reset();
  row_ = row;
  row_state_ = Row::kAnswers;
  // The row also decides between two nodes that claim the same term: a database that was restored
  // to an older state may have given it to both.
  if (!Learn(row, now) && row.term == known_.term && row.holder != known_.holder) {
    known_ = row;
    confirmed_ = false;
  }
  // An answer to a request from before the doubt does not settle it.
  if (row == known_ && Holds() && asked >= doubted_) confirmed_ = true;
  return Finish(now);
}

Wishes Election::OnRowAway(Time now) {
  Wake(now);
  asked_.reset();
  row_state_ = Row::kAway;
  return Finish(now);
}

void Election::NoteContact(Time now) {
  if (contact_began_ == Time::max() || now > last_contact_ + kInTouch) contact_began_ = now;
  last_contact_ = now;
}

Wishes Election::Leave(Time now) {
  Wake(now);
  leaving_ = true;
  return Finish(now);
}

bool Election::settled() const {
  return leaving_ && (!Holds() || row_state_ == Row::kAway || !Successor());
}

bool Election::Serving() const { return confirmed_ && Holds(); }

bool Election::Unsure() const {
  return !confirmed_ && (Holds() || (known_.term == 0 && row_state_ == Row::kUnknown));
}

// ---- known tenure ---------------------------------------------------------------------------

void Election::Wake(Time now) {
  if (now > last_call_ + config_.orphan_limit) Doubt(now);
  if (now > next_tick_ + kLate) next_claim_ = std::max(next_claim_, now + config_.claim_delay);
  last_call_ = now;
}

/// After such a long sleep, another node may serve, and this node's services have stopped by
/// themselves. So it must confirm its tenure before it continues.
void Election::Doubt(Time now) {
  confirmed_ = false;
  doubted_ = now;
  contact_began_ = Time::max();
  row_state_ = Row::kUnknown;
}

/// True if the term is higher than the known one.
bool Election::Learn(const Tenure& tenure, Time now) {
  if (tenure.term <= known_.term) return false;
  if (known_.holder != tenure.holder && known_.holder != self_) previous_holder_ = known_.holder;
  known_ = tenure;
  known_since_ = now;
  confirmed_ = false;
  return true;
}

/// While the database is away, nobody can claim the row, but somebody may have done so before. That
/// node announces it in its advert, which reaches this node through the others. A node that is
/// alone has nobody to hear from, and nobody who could have replaced it.
void Election::ConfirmWithoutRow(Time now) {
  if (!Holds() || confirmed_ || row_state_ != Row::kAway) return;
  const bool in_touch = contact_began_ != Time::max() && now <= last_contact_ + kInTouch;
  confirmed_ =
      alone_ || (in_touch && now >= std::max(contact_began_, known_since_) + config_.touch);
}

Wishes Election::Finish(Time now) {
  Learn(directory_.highest(), now);
  if (asked_ && now >= *asked_ + config_.row_patience) row_state_ = Row::kAway;
  ConfirmWithoutRow(now);
  if (!HolderHasFailed() && now >= known_since_ + config_.forget_failure_after) failed_term_ = 0;
  Wishes wishes;
  if (!asked_) wishes.row = NextRequest(now);
  if (wishes.row) asked_ = now;
  if (remembered_ != known_) wishes.remember = remembered_ = known_;
  if (Serving() && now >= next_greeting_) {
    next_greeting_ = now + config_.greet_every;
    wishes.greet = WhomToGreet();
  }
  PlanNextTick(now);
  return wishes;
}

// ---- the row --------------------------------------------------------------------------------

std::optional<RowRequest> Election::NextRequest(Time now) {
  if (now >= HandOverDue()) {
    next_claim_ = now + config_.claim_retry;
    return RowRequest{.kind = RowRequest::Kind::kHandOver, .term = row_.term, .to = *Successor()};
  }
  if (now >= ClaimDue() && FirstInRank()) {
    next_claim_ = now + config_.claim_retry;
    return RowRequest{.kind = RowRequest::Kind::kClaim, .term = row_.term};
  }
  if (now < ReadDue()) return std::nullopt;
  last_read_ = now;
  return RowRequest{.kind = RowRequest::Kind::kRead};
}

Time Election::ReadDue() const {
  if (row_state_ == Row::kUnknown && last_read_ < doubted_) return Time::min();
  if (last_read_ == Time::min()) return last_read_;
  if (Holds() && !confirmed_ && last_read_ < known_since_) return Time::min();
  if (row_state_ == Row::kAway && !Holds()) return last_read_ + config_.row_patience;
  // A node that may have to claim the row soon checks more often that the database answers.
  const bool may_claim_soon = HolderGoneSince() != Time::max() && FirstInRank();
  return last_read_ + (Holds() || may_claim_soon ? config_.holder_reads : config_.others_read);
}

/// When this node may claim the row, if it ranks first then.
Time Election::ClaimDue() const {
  if (!Ready()) return Time::max();
  // If the row's term is lower than the holder's, the database was restored to an older state. The
  // holder claims the row again to raise its term.
  if (Holds()) return row_.term < known_.term ? next_claim_ : Time::max();
  const Time since = HolderGoneSince();
  // The holder may be too sick to hand over. The database refuses this claim if it is not.
  if (since == Time::max() && HolderHasFailed() && failed_term_ == 0 && !drained_.contains(self_))
    return next_claim_;
  if (since == Time::max() || known_.holder.empty()) return std::max(since, next_claim_);
  const Duration delay =
      members_.Find(known_.holder) != nullptr ? config_.claim_delay : config_.unknown_delay;
  return std::max(since + delay, next_claim_);
}

Time Election::HandOverDue() const {
  if (!Serving() || row_ != known_ || row_state_ != Row::kAnswers) return Time::max();
  if (leaving_ && Successor()) return next_claim_;
  if (drained_.contains(self_) && FirstOther(drained_)) return next_claim_;
  if (HolderHasFailed() && FirstOther(DrainedOrFailed())) return next_claim_;
  if (capable_ || !capable_since_ || !Successor()) return Time::max();
  return std::max(*capable_since_ + config_.incapable_after, next_claim_);
}

/// Time::max() if the holder is there.
Time Election::HolderGoneSince() const {
  if (known_.holder.empty()) return Time::min();
  const Member* const holder = members_.Find(known_.holder);
  if (holder == nullptr) return known_since_;
  return IsGone(*holder) ? holder->since : Time::max();
}

bool Election::HolderHasFailed() const {
  if (Holds()) return failed_term_ == known_.term;
  const Advert* const advert = directory_.Find(known_.holder);
  return advert != nullptr && advert->role.failed_term == known_.term;
}

// ---- the others -----------------------------------------------------------------------------

bool Election::CouldServe(const Member& member) const {
  if (member.said.name == self_ || !Lives(member)) return false;
  const Advert* const advert = directory_.Find(member.said.name);
  return advert != nullptr && advert->role.ready;
}

std::set<NodeId> Election::DrainedOrFailed() const {
  std::set<NodeId> nodes = drained_;
  for (const Member& member : members_) {
    const Advert* const advert = directory_.Find(member.said.name);
    if (advert != nullptr && advert->role.failed_term != 0) nodes.insert(member.said.name);
  }
  return nodes;
}

// Drains do not count here. Nodes learn of them at different times, and would wait for each other.
bool Election::FirstInRank() const {
  // The first in rank may be of a release that does not replace a failed holder.
  if (HolderHasFailed() && HolderGoneSince() == Time::max()) return true;
  const std::optional<NodeId> first = Holds() ? std::nullopt : FirstOther({});
  return !first || RankOf(self_) <= RankOf(*first);
}

std::optional<NodeId> Election::Successor() const {
  if (auto best = FirstOther(DrainedOrFailed())) return best;
  const std::optional<NodeId> undrained = FirstOther(drained_);
  return undrained ? undrained : FirstOther({});
}

/// The first in rank among the other nodes that could serve.
std::optional<NodeId> Election::FirstOther(const std::set<NodeId>& except) const {
  std::optional<NodeId> first;
  for (const Member& member : members_) {
    const NodeId& name = member.said.name;
    if (except.contains(name)) continue;
    if (CouldServe(member) && (!first || RankOf(name) < RankOf(*first))) first = name;
  }
  return first;
}

/// Nodes that may serve as well, unaware of this one. Members do not contact dead members, so they
/// would notice a healed partition only by chance. Former holders come first, then nodes that could
/// have become the holder beyond the partition, then all others, which may have restarted.
std::vector<Address> Election::WhomToGreet() const {
  std::map<std::pair<int, std::uint64_t>, Address> by_likelihood;
  for (const Member& member : members_) {
    const NodeId& name = member.said.name;
    if (member.said.state != MemberState::kDead) continue;
    const Advert* const advert = directory_.Find(name);
    int place = advert != nullptr && advert->role.ready ? 1 : 2;
    if (name == previous_holder_ || (advert != nullptr && advert->role.highest.holder == name)) {
      place = 0;
    }
    by_likelihood[{place, RankOf(name)}] = member.said.address;
  }
  std::vector<Address> greeted;
  for (const auto& [likelihood, address] : by_likelihood) {
    if (greeted.size() < kMaxGreeted) greeted.push_back(address);
  }
  return greeted;
}

void Election::PlanNextTick(Time now) {
  Time due = now + kIdle;
  if (asked_) {
    if (row_state_ != Row::kAway) due = std::min(due, *asked_ + config_.row_patience);
  } else {
    due = std::min({due, ReadDue(), HandOverDue()});
    if (ClaimDue() != Time::max() && FirstInRank()) due = std::min(due, ClaimDue());
  }
  if (Serving()) due = std::min(due, next_greeting_);
  next_tick_ = std::max(due, now);
}

}  // namespace sf::gossip
