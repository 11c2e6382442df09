// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/base/netblock.h"
#include "node/cluster/cluster_view.h"

namespace sf::reconcile {

/// Decides which peers this node probes through the mesh, and judges the answers. One peer is asked
/// every two seconds, in turn. A peer that is new, has changed, owes an answer or has lately lost a
/// frame is asked every second.
///
/// Only peers that gossip calls alive are asked, because others have a problem of their own.
///
/// Thread: one at a time. Time is counted in calls of Tick().
class ProbeRounds {
 public:
  enum class Fault : std::uint8_t { kNoFrames, kNoLargeFrames };

  /// A peer fails after this many probes in a row without a full answer.
  static constexpr int kMisses = 3;
  /// A peer that has not answered yet may still be making its links, and gets more probes.
  static constexpr int kMissesOfNewPeer = 10;
  /// A peer is lossy after this many separate losses, until kCleanProbes in a row lose nothing. An
  /// outage is one loss, and a late answer is none.
  static constexpr int kLosses = 5;
  static constexpr int kCleanProbes = 40;

  /// Call every second. Returns the peers to probe now.
  std::vector<IpAddress> Tick(const ClusterView& view);
  /// Call this when the links of this node have changed. All peers then count as new.
  void Restart();

  void OnAnswer(IpAddress peer, bool is_full_size);

  std::map<NodeId, Fault> Faults() const;
  std::vector<std::string> LossyPeers() const;

 private:
  struct Peer {
    NodeId name;
    bool has_answered = false;
    int asked = 0;              ///< Counts the probes since its last full answer.
    int asked_since_small = 0;  ///< Counts the probes since its last answer of any size.
    int frames_owed = 0;
    int losses = 0;
    int clean_probes = 0;

    void CountProbe();
  };

  void Follow(const ClusterView& view);

  std::map<IpAddress, Peer> peers_;
  IpAddress last_turn_;
  bool is_turn_ = false;
};

}  // namespace sf::reconcile
