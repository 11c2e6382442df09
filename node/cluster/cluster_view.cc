// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/cluster_view.h"

#include <algorithm>

namespace sf {

using gossip::MemberState;

const MemberView* ClusterView::Find(const NodeId& name) const {
  const auto found = std::lower_bound(
      members.begin(), members.end(), name,
      [](const MemberView& member, const NodeId& wanted) { return member.name < wanted; });
  return found != members.end() && found->name == name ? &*found : nullptr;
}

std::string_view ToString(MemberState state) {
  switch (state) {
    case MemberState::kAlive: return "alive";
    case MemberState::kSuspect: return "suspect";
    case MemberState::kUnreachable: return "unreachable";
    case MemberState::kDead: return "dead";
    case MemberState::kLeft: return "left";
  }
  return "unknown";
}

const MemberView* Housekeeper(const ClusterView& view) {
  const auto lives = [](const MemberView& member) { return member.state < MemberState::kDead; };
  const MemberView* const holder = view.Find(view.role.holder);
  if (holder != nullptr && lives(*holder)) return holder;
  const auto first = std::ranges::find_if(view.members, lives);
  return first == view.members.end() ? nullptr : &*first;
}

bool CanBuild(const ClusterView& view, const NodeId& node) {
  const MemberView* const member = view.Find(node);
  return member == nullptr || !member->advert || member->advert->capacity.can_build;
}

const MemberView* FirstBuilder(const ClusterView& view) {
  const auto first = std::ranges::find_if(view.members, [](const MemberView& member) {
    return member.state == MemberState::kAlive && member.advert &&
           member.advert->capacity.can_build;
  });
  return first == view.members.end() ? nullptr : &*first;
}

NodeId NodeForImages(const ClusterView& view, const NodeId& self) {
  const MemberView* const other = CanBuild(view, self) ? nullptr : FirstBuilder(view);
  return other == nullptr ? self : other->name;
}

void CorrectState(NodeRecord& node, const ClusterView& view, bool row_is_stale) {
  if (node.state != "created" && node.state != "stopping") return;
  const MemberView* const member = view.Find(node.name);
  if (member == nullptr) {
    if (row_is_stale || node.silent_for > kMaxNodeSilence) node.state = "missing";
  } else if (member->state == MemberState::kLeft) {
    node.state = "stopped";
  } else if (member->state >= MemberState::kUnreachable) {
    node.state = "missing";
  }
}

}  // namespace sf
