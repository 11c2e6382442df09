// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/probe_rounds.h"

#include <algorithm>
#include <utility>

namespace sf::reconcile {

void ProbeRounds::Follow(const ClusterView& view) {
  std::map<IpAddress, Peer> present;
  IpAddress own;
  for (const MemberView& member : view.members) {
    if (!member.advert || member.state != gossip::MemberState::kAlive) continue;
    const IpAddress address{member.advert->identity.mesh_ip};
    if (member.self) own = address;
    const auto known = peers_.find(address);
    const bool is_same = known != peers_.end() && known->second.name == member.name;
    present[address] = is_same ? known->second : Peer{.name = member.name};
  }
  present.erase(own);
  peers_ = std::move(present);
}

void ProbeRounds::Peer::CountProbe() {
  constexpr int kFramesPerProbe = 2;
  // Frames stay in order. So once a full answer has come, those that are still owed are lost.
  if (asked == 0) {
    if (std::exchange(frames_owed, 0) > 0) {
      losses = std::min(losses + 1, kLosses);
      clean_probes = 0;
    } else if (losses > 0 && ++clean_probes == kCleanProbes) {
      losses = 0;
    }
  }
  if (has_answered) frames_owed += kFramesPerProbe;
  asked = std::min(asked, kMissesOfNewPeer) + 1;
  asked_since_small = std::min(asked_since_small, kMissesOfNewPeer) + 1;
}

std::vector<IpAddress> ProbeRounds::Tick(const ClusterView& view) {
  Follow(view);
  is_turn_ = !is_turn_;
  if (is_turn_ && !peers_.empty()) {
    const auto next = peers_.upper_bound(last_turn_);
    last_turn_ = (next == peers_.end() ? peers_.begin() : next)->first;
  }
  std::vector<IpAddress> due;
  for (auto& [address, peer] : peers_) {
    const bool has_turn = is_turn_ && address == last_turn_;
    const bool is_well = peer.has_answered && peer.asked == 0 && peer.losses == 0;
    if (!has_turn && is_well) continue;
    due.push_back(address);
    peer.CountProbe();
  }
  return due;
}

void ProbeRounds::Restart() {
  for (auto& [address, peer] : peers_) {
    peer.has_answered = false;
    peer.asked = peer.asked_since_small = peer.frames_owed = 0;
  }
}

void ProbeRounds::OnAnswer(IpAddress peer, bool is_full_size) {
  const auto found = peers_.find(peer);
  if (found == peers_.end()) return;
  found->second.asked_since_small = 0;
  --found->second.frames_owed;
  if (!is_full_size) return;
  found->second.has_answered = true;
  found->second.asked = 0;
}

// The last probe is still on its way, and does not count as missed.
std::map<NodeId, ProbeRounds::Fault> ProbeRounds::Faults() const {
  std::map<NodeId, Fault> faults;
  for (const auto& [address, peer] : peers_) {
    if (peer.asked <= (peer.has_answered ? kMisses : kMissesOfNewPeer)) continue;
    faults[peer.name] = peer.asked_since_small > kMisses ? Fault::kNoFrames : Fault::kNoLargeFrames;
  }
  return faults;
}

std::vector<std::string> ProbeRounds::LossyPeers() const {
  std::vector<std::string> names;
  for (const auto& [address, peer] : peers_) {
    if (peer.losses == kLosses) names.push_back(peer.name.value);
  }
  return names;
}

}  // namespace sf::reconcile
