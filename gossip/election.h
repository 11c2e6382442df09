// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "gossip/advert.h"
#include "gossip/directory.h"
#include "gossip/member.h"
#include "gossip/members.h"

namespace sf::gossip {

/// These are all constants of the election, each with its reason and its useful range. All nodes of
/// a cluster should use the same values.
struct ElectionConfig {
  /// A node claims the row only after it has seen the holder dead or gone for this long, so that
  /// news of a living holder can arrive. Together with gossip's `dead_after_min`, this must be
  /// longer than `orphan_limit` on the slowest clock. The range is 1 s to 30 s.
  Duration claim_delay = std::chrono::seconds(2);
  /// The services continue for this long without their daemon, so that they survive its restart. A
  /// holder that slept for longer must confirm its tenure again. The range is 2 s to 30 s.
  Duration orphan_limit = std::chrono::seconds(4);
  /// If a holder overslept or restarted while the database is away, it continues after it has been
  /// in touch with others for this long without hearing of a higher term. This must be longer than
  /// a comparison of two views takes. The range is 1 s to 10 s.
  Duration touch = std::chrono::seconds(2);
  /// The holder reads the row at this interval, so it learns of its replacement without gossip,
  /// too. Each read is one statement. The range is 500 ms to 2 s.
  Duration holder_reads = std::chrono::seconds(1);
  /// The other nodes read it at this interval while nothing suggests a change. The range is 5 s to
  /// 60 s.
  Duration others_read = std::chrono::seconds(10);
  /// This replaces `claim_delay` if gossip has never heard of the holder, because this node or all
  /// nodes have just started. It must be longer than joining and a verdict take together. The range
  /// is 5 s to 60 s.
  Duration unknown_delay = std::chrono::seconds(8);
  /// A refused claim is repeated at this interval while its reasons last. The range is 500 ms to
  /// 5 s.
  Duration claim_retry = std::chrono::seconds(1);
  /// This node no longer counts as ready if the database takes longer to answer, because others may
  /// be able to reach it. The node then retries at this interval. The range is 1 s to 10 s.
  Duration row_patience = std::chrono::seconds(2);
  /// A holder whose host cannot serve hands over the row after this time. The range is 2 s to 60 s.
  Duration incapable_after = std::chrono::seconds(5);
  /// A node forgets that its services have failed when those of another holder have worked for this
  /// long. This must be longer than a holder takes to report a failure. The range is 1 to 60 min.
  Duration forget_failure_after = std::chrono::minutes(2);
  /// A serving node contacts other possible holders at this interval. This limits how long two
  /// nodes serve after a partition has healed. The range is 200 ms to 1 s.
  Duration greet_every = std::chrono::milliseconds(500);
};

/// A request for the database row that decides which node serves the networks. Answer it by exactly
/// one call: OnRow with the row as it is afterwards, whatever the outcome, or OnRowAway.
struct RowRequest {
  enum class Kind : std::uint8_t { kRead, kClaim, kHandOver };
  Kind kind = Kind::kRead;
  std::uint64_t term = 0;  ///< of kClaim and kHandOver: only if the row still has this term
  NodeId to = {};          ///< of kHandOver: the new holder
  bool operator==(const RowRequest&) const = default;
};

/// The caller must carry out these wishes after each call.
struct Wishes {
  std::optional<RowRequest> row;   ///< never a second one while one is unanswered
  std::optional<Tenure> remember;  ///< store it on disk for the next start
  std::vector<Address> greet;      ///< see Gossip::Greet
};

/// One node's part in deciding which node serves the networks. A database row decides, by
/// compare-and-set on its term. Gossip tells when to claim it, and who holds it. No votes.
///
/// A node claims the row only if, in its own view, the holder has been dead or gone for a while,
/// and if it ranks first among the living nodes that could serve. A holder continues while the
/// database is away, because nobody can replace it then. It stops when it hears of a higher term.
///
/// If the holder's services fail, the role goes to a node where they have not failed. So a cause
/// that all nodes share moves the role to each of them at most once.
///
/// Pure, like Gossip. It reads the given members and directory, so call Tick() when these have
/// changed, too. After each call: carry out the wishes, put role() into this node's advert, and
/// start or stop the services to match Serving().
///
/// Thread: loop. Invariant: known() never goes back to a lower term.
class Election {
 public:
  /// `remembered` is the tenure that was last stored on disk, or empty.
  Election(ElectionConfig config, NodeId self, const Members& members, const Directory& directory,
           Tenure remembered, Time now);
  Election(const Election&) = delete;
  Election& operator=(const Election&) = delete;

  [[nodiscard]] Wishes Tick(Time now);
  /// Whether this host could serve: Docker answers, and the mesh NIC is up. Before the first
  /// call, this node neither claims the row nor hands it over for that reason.
  [[nodiscard]] Wishes SetCapable(bool capable, Time now);
  /// Whether all services have failed for a while, or work. It counts only while this node serves.
  [[nodiscard]] Wishes SetFailed(bool failed, Time now);
  /// A drained holder hands over the row if a node that is not drained could serve.
  [[nodiscard]] Wishes SetDrained(std::set<NodeId> drained, Time now);
  /// Whether the cluster is known to have no other node.
  [[nodiscard]] Wishes SetAlone(bool alone, Time now);
  [[nodiscard]] Wishes OnRow(const Tenure& row, Time now);
  /// The database could not be reached, or did not answer in time.
  [[nodiscard]] Wishes OnRowAway(Time now);
  /// A datagram arrived from a member, so this node is not cut off.
  void NoteContact(Time now);
  /// Hands over the row if this node holds it. Continue as before until settled(), or as long as
  /// there is time. Then stop the services and leave the cluster.
  [[nodiscard]] Wishes Leave(Time now);
  /// Leaving, with nothing left to hand over or nobody to take it.
  bool settled() const;

  /// When Tick() is next due. Each call above may change it, so read it again.
  Time NextTick() const { return next_tick_; }
  /// Whether this node must serve the networks now. If so, it also writes its heartbeat into the
  /// node table with each read of the row.
  bool Serving() const;
  /// Not serving, but possibly still the holder: this node restarted or overslept, and has not read
  /// the row yet. Services that still run are left alone, so that a restart does not stop them.
  bool Unsure() const;
  /// The highest tenure that this node knows of.
  const Tenure& known() const { return known_; }
  /// For this node's advert.
  Role role() const { return {known_, Ready(), failed_term_}; }

 private:
  enum class Row : std::uint8_t { kUnknown, kAnswers, kAway };

  bool Ready() const { return capable_ && row_state_ == Row::kAnswers && !leaving_; }
  bool Holds() const { return known_.holder == self_; }
  void Wake(Time now);
  void Doubt(Time now);
  bool Learn(const Tenure& tenure, Time now);
  Wishes Finish(Time now);
  void ConfirmWithoutRow(Time now);

  std::optional<RowRequest> NextRequest(Time now);
  Time ReadDue() const;
  Time ClaimDue() const;
  Time HandOverDue() const;
  Time HolderGoneSince() const;
  bool HolderHasFailed() const;
  std::set<NodeId> DrainedOrFailed() const;
  bool FirstInRank() const;
  std::optional<NodeId> Successor() const;
  std::optional<NodeId> FirstOther(const std::set<NodeId>& except) const;
  bool CouldServe(const Member& member) const;
  std::vector<Address> WhomToGreet() const;
  void PlanNextTick(Time now);

  const ElectionConfig config_;
  const NodeId self_;
  const Members& members_;
  const Directory& directory_;

  Tenure known_;
  Time known_since_;
  Tenure remembered_;
  NodeId previous_holder_;
  bool capable_ = false;
  std::optional<Time> capable_since_;  // since when capable_ has its value; none before a report
  std::uint64_t failed_term_ = 0;
  bool leaving_ = false;
  bool alone_ = false;
  std::set<NodeId> drained_;

  // Whether this node can still rely on what it knows of its own tenure: see Doubt().
  bool confirmed_ = false;
  Time doubted_;
  Time contact_began_ = Time::max();
  Time last_contact_ = Time::min();

  Tenure row_;  // as last read
  Row row_state_ = Row::kUnknown;
  std::optional<Time> asked_;  // set while a request is unanswered
  Time last_read_ = Time::min();
  Time next_claim_ = Time::min();
  Time next_greeting_ = Time::min();
  Time last_call_;
  Time next_tick_;
};

/// The same on every node. The lowest one serves first.
std::uint64_t RankOf(const NodeId& node);

}  // namespace sf::gossip
