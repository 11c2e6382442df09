// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/mesh_peers.h"

#include <algorithm>

namespace sf::reconcile {
namespace {

using gossip::MemberState;

/// Whether guests may be running on the node of `row`: they run on without their daemon. `left`:
/// the node has stopped, according to gossip, so it sends no heartbeats.
bool MayHaveGuests(const NodeRecord& row, bool left) {
  if (row.used.cpus > 0) return true;
  return !left && row.state != "stopped" && row.silent_for <= kMaxNodeSilence;
}

bool IsGone(const MemberView& member, const std::vector<NodeRecord>* rows) {
  if (member.state < MemberState::kDead) return false;
  if (rows == nullptr) return member.state == MemberState::kDead;
  return std::ranges::none_of(*rows, [&](const NodeRecord& row) {
    return row.name == member.name && MayHaveGuests(row, member.state == MemberState::kLeft);
  });
}

IpAddress AddressOf(const MemberView& member) {
  return {member.advert ? member.advert->identity.mesh_ip : member.address.ip};
}

}  // namespace

std::set<IpAddress> ChoosePeers(const ClusterView& view, const std::vector<NodeRecord>* rows,
                                const std::set<IpAddress>& present) {
  std::set<IpAddress> peers, gone, self;
  for (const MemberView& member : view.members) {
    // A node that has left with the role is restarting, and its gateways still work.
    const bool serves = member.state == MemberState::kLeft && member.name == view.role.holder;
    (member.self ? self : !serves && IsGone(member, rows) ? gone : peers).insert(AddressOf(member));
  }
  if (rows == nullptr) {
    std::ranges::set_difference(present, gone, std::inserter(peers, peers.end()));
  } else {
    for (const NodeRecord& row : *rows) {
      if (view.Find(row.name) != nullptr || !MayHaveGuests(row, /*left=*/false)) continue;
      if (const auto ip = IpAddress::Parse(row.ip)) peers.insert(*ip);
    }
  }
  for (const IpAddress own : self) peers.erase(own);
  return peers;
}

bool HasGonePeer(const ClusterView& view, const std::set<IpAddress>& present) {
  return std::ranges::any_of(view.members, [&](const MemberView& member) {
    return !member.self && member.state >= MemberState::kDead &&
           present.contains(AddressOf(member));
  });
}

}  // namespace sf::reconcile
