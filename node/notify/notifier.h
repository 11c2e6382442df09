// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/base/published.h"
#include "node/health/judge_cluster.h"
#include "node/notify/channels.h"
#include "node/notify/sender_state.h"

namespace sf::notify {

/// Sends the cluster's notifications. Each channel is served by the first node, by name, that
/// responds and has not just failed to deliver there. Later nodes only copy its ledger. That needs
/// neither the database nor a quorum, so both sides of a partition send.
///
/// Thread: Run() on one worker at a time; the others any.
class Notifier {
 public:
  struct Options {
    NodeId self;
    SenderState saved;
    std::function<Seconds()> now;
    std::function<std::shared_ptr<const store::Picture>()> rows;
    std::function<health::Reports(const std::vector<NodeRecord>&)> ask;
    std::function<health::ClusterHealth()> check_cluster;
    std::function<Result<void>(const Targets&, Channel::Kind, const Message&)> deliver;
  };

  explicit Notifier(Options options) : options_(std::move(options)) {
    state_.Write(options_.saved);
  }

  /// Call every kCheckPeriod.
  void Run();

  /// Whether Run() has anything to do.
  bool IsNeeded() const;
  SenderState state() const { return *state_.Read(); }
  /// Returns the state for the other nodes. It is empty if they must not rely on this one.
  std::string Report() const;
  /// Returns the errors of the deliveries that this node still retries.
  std::string problem() const;

 private:
  /// Merges the ledgers of these nodes, and drops the `duties` that an earlier node serves.
  void Follow(const health::Reports& reports, Ledger& ledger, std::vector<Channel>& duties) const;
  void Serve(const Targets& targets, const Channel& channel, SenderState& state) const;

  const Options options_;
  Published<SenderState> state_;
  std::atomic<Seconds> ran_at_ = 0;
};

/// The clock of the daemon's notifier.
Seconds WallClock();

}  // namespace sf::notify
