// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gossip/advert.h"
#include "gossip/directory.h"
#include "gossip/transport.h"
#include "node/base/event_loop.h"
#include "node/base/published.h"
#include "node/base/worker_pool.h"
#include "node/cluster/cluster_view.h"
#include "node/cluster/key_ring.h"
#include "node/cluster/role_keeper.h"
#include "node/store/store.h"

namespace sf {

struct ClusterSettings {
  NodeId self;
  gossip::Address address;
  KeyRing keys;
  std::vector<gossip::Address> seeds;  ///< in addition to those on this node's disk
  gossip::Identity identity;
  gossip::Amounts limit;         ///< as for SetLimit()
  std::filesystem::path memory;  ///< the folder for data that survives a restart
};

/// Figures of the protocol, as of the last second.
struct ClusterFigures {
  gossip::Counters gossip;
  gossip::TransportCounters transport;
  std::size_t rumours = 0;
  int health_score = 0;
  std::map<gossip::MemberState, std::size_t> members;
  gossip::Role role;
  bool serving = false;  ///< the networks
};

/// This node as a member of the cluster: gossips, announces its own state, publishes its view of
/// the others, and takes part in the election of the node that serves the networks.
///
/// Thread: loop, but for view() and figures().
class Cluster {
 public:
  struct Outside {
    /// Another node has changed rows that concern this one.
    std::function<void()> on_nudged;
    /// Nodes have joined or left, or have another address for meshes.
    std::function<void()> on_peers_changed;
    /// The node that serves the networks has changed, or whether this node does.
    std::function<void()> on_role_changed;
    /// Another live node has this one's name, and this one has to stop. `what` describes the other.
    std::function<void(const std::string& what)> on_name_taken;
  };

  static Result<std::unique_ptr<Cluster>> Join(EventLoop& loop, WorkerPool& workers,
                                               store::Store& store, store::CurrentPicture& rows,
                                               ClusterSettings settings, Outside outside);

  /// The capacity of this node for instances.
  void SetLimit(const gossip::Amounts& limit);
  /// The number of instances placed here, and what they use.
  void SetInstances(std::size_t count, const gossip::Amounts& used);
  void SetCanBuild(bool can_build);
  /// Marks of the images in this node's cache.
  void SetImages(std::set<std::uint32_t> marks);
  /// Tells a node that rows which concern it have changed. The hint may be lost.
  void Nudge(const NodeId& node);
  void SetKeys(const KeyRing& keys) { transport_->SetKeys(keys); }
  const RoleKeeper& role() const { return *role_; }
  void WakeRole() { role_->Wake(); }
  void SetCapable(bool capable) { role_->SetCapable(capable); }
  void SetServicesFailed(bool failed) { role_->SetFailed(failed); }
  void KeepRole(std::chrono::seconds time, const std::function<void(bool)>& done) {
    role_->Keep(time, done);
  }
  /// Hands over the role unless it is kept, and leaves the cluster. Calls `done` after that, or
  /// after a timeout.
  void Leave(std::function<void()> done);
  /// Call every second.
  void Tick();

  std::shared_ptr<const ClusterView> view() const { return view_.Read(); }           // any
  std::shared_ptr<const ClusterFigures> figures() const { return figures_.Read(); }  // any

 private:
  Cluster(EventLoop& loop, WorkerPool& workers, ClusterSettings settings, Outside outside);

  void On(const gossip::Event& event);
  void Say();
  void Changed();
  void Publish();
  void PublishFigures();
  MemberView Show(const gossip::Member& member) const;
  void NoticePeers(const ClusterView& view);
  void RememberPeers();
  void SayGoodbye();
  void SendNudges();

  EventLoop& loop_;
  WorkerPool& workers_;
  const ClusterSettings settings_;
  const Outside outside_;
  gossip::Advert advert_;
  gossip::AdvertWriter writer_;
  gossip::Directory directory_;
  std::unique_ptr<gossip::Transport> transport_;
  std::unique_ptr<RoleKeeper> role_;
  std::uint64_t received_ = 0;
  std::set<gossip::Address> remembered_;
  const gossip::Time started_ =
      std::chrono::time_point_cast<gossip::Duration>(std::chrono::steady_clock::now());
  std::map<NodeId, std::uint32_t> mesh_ips_;  ///< of the present nodes
  bool publish_due_ = false;
  bool wake_due_ = false;
  std::deque<NodeId> nudges_;    ///< to be sent
  std::size_t nudges_sent_ = 0;  ///< since the alarm was set
  std::function<void()> on_left_;
  EventLoop::Alarm publish_;
  EventLoop::Alarm goodbye_;
  EventLoop::Alarm more_nudges_;
  Published<ClusterView> view_;
  Published<ClusterFigures> figures_;
};

/// One "192.0.2.1:13002" per line. Skips invalid lines.
std::vector<gossip::Address> ParsePeers(std::string_view text);

}  // namespace sf
