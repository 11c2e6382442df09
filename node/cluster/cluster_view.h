// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/advert.h"
#include "gossip/member.h"
#include "node/model/node_record.h"

namespace sf {

/// One member of the cluster, as this node sees it. Times are seconds since the epoch by this
/// node's clock.
struct MemberView {
  NodeId name;
  bool self = false;
  gossip::Address address;
  gossip::MemberState state = gossip::MemberState::kAlive;
  double since = 0;  ///< when this node saw it enter this state
  gossip::Incarnation incarnation = 0;
  std::optional<double> round_trip_ms;  ///< of the last probe that it answered
  double suspected_at = 0;              ///< if other nodes suspect it
  std::vector<gossip::Witness> witnesses;
  std::optional<gossip::Advert> advert;  ///< what it announces; none until that has arrived
};

/// The members according to gossip alone. An immutable snapshot, published anew after each change.
struct ClusterView {
  std::vector<MemberView> members;  ///< by name; includes this node
  gossip::Tenure role;  ///< the node that serves the networks, by the highest term known here

  const MemberView* Find(const NodeId& name) const;
};

/// Returns the newest view. Thread: any.
using ReadCluster = std::function<std::shared_ptr<const ClusterView>()>;

std::string_view ToString(gossip::MemberState state);

/// The one node that cleans up the database for all: the one that serves the networks, or else the
/// first live one. Null if there is none.
const MemberView* Housekeeper(const ClusterView& view);

/// False only if the node announces that it can neither build instances nor fetch images.
bool CanBuild(const ClusterView& view, const NodeId& node);

/// The first node that is alive and can build. Null if there is none.
const MemberView* FirstBuilder(const ClusterView& view);

/// The node that fetches, inspects or receives an image for a request to `self`. That is `self`,
/// unless only another node can build.
NodeId NodeForImages(const ClusterView& view, const NodeId& self);

/// Corrects the state in a node's row with what gossip knows: a silent node is "missing", one that
/// has left is "stopped". For nodes unknown to gossip, only their heartbeat counts, and a stale row
/// proves none.
void CorrectState(NodeRecord& node, const ClusterView& view, bool row_is_stale = false);

}  // namespace sf
