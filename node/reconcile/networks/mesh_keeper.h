// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "net/guest_nics.h"
#include "net/host_guard.h"
#include "net/lan_guard.h"
#include "net/nftables.h"
#include "net/vxlan_mesh.h"
#include "node/base/event_loop.h"
#include "node/base/metrics.h"
#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/base/worker_pool.h"
#include "node/cluster/cluster_view.h"
#include "node/model/network.h"
#include "node/reconcile/instances/instance_builder.h"
#include "node/reconcile/networks/mesh_encryption.h"
#include "node/reconcile/networks/mesh_prober.h"
#include "node/store/cache/current_picture.h"

namespace sf::reconcile {

/// Keeps this node in the mesh of every network, with every peer, and removes it from those of
/// deleted networks. Also keeps the NICs of its instances in their networks, with filters for what
/// they may send. No guest can reach this host through its bridges. Each pass compares all rows
/// with all links. Several wake-ups count as one, and a lost wake-up costs at most one period.
///
/// While the database is away, no mesh is removed. Filters that somebody flushes are loaded again
/// at once, from the last rows.
///
/// Thread: loop, but for WakeForPeers() and Join(). Invariant: one pass at a time.
class MeshKeeper {
 public:
  struct Options {
    NodeId self;
    EventLoop& loop;
    WorkerPool& workers;
    store::CurrentPicture& rows;
    const Templates& templates;
    ReadCluster cluster;
    net::MeshSettings settings;
    Metrics& metrics;
    /// Called on the loop when links or filters of this host, or the last rows, may have changed.
    std::function<void()> on_pass = [] {};
  };

  explicit MeshKeeper(Options options);

  /// The cached rows have changed. Does only the work that these changes call for on this host.
  void FollowRows();
  PeriodicJob& job() { return job_; }
  /// Nodes have joined or left. Thread: any.
  void WakeForPeers() {
    peers_changed_ = true;
    job_.Wake();
  }
  /// Call every second. Retries failures, and repeats everything a whole period after the last
  /// pass.
  void Tick();
  void Stop() {
    job_.Stop();
    nics_job_.Stop();
    filters_job_.Stop();
    watch_.reset();
    prober_.Stop();
  }

  /// Does not wait for a pass, so that an instance finds its bridge. Thread: worker.
  Result<MeshEnd> Join(const Network& network, const Interface& interface);
  /// Adds this node's key and its state of encryption. Thread: worker.
  void Describe(NodeRecord& node);
  /// False if the mesh is encrypted, and this node cannot do that. Thread: any.
  bool CanSend() const { return !encrypted_.Read()->broken; }

  /// Removes the host's ends of an instance's interfaces. Thread: worker.
  Result<void> Leave(const InstanceId& instance) { return nics_.Remove(instance); }

  /// Lets the members of groups that `rows` have on this node send for another `time`. Nothing:
  /// until the next call. Thread: worker.
  Result<void> LetMembersSend(const store::Picture& rows, std::optional<std::chrono::seconds> time);

  /// Whether this node sends and accepts only encrypted frames.
  bool IsEncrypted() const { return encrypted_.Read()->stage == net::Encryption::kOnly; }  // any
  /// Names the peers that fail the probes. It is empty if none does. Thread: any.
  std::string ProbeProblem() const { return prober_.problem(); }
  std::vector<std::string> LossyPeers() const { return prober_.lossy_peers(); }
  std::vector<std::string> UnreachedPeers() const { return prober_.unreached_peers(); }
  /// Names a bridge of a LAN that guests here cannot use, if there is one. Thread: any.
  std::string LanProblem() const { return *lan_problem_.Read(); }

 private:
  struct Pass {
    net::VxlanMesh::Outcome outcome;
    Result<void> nics = {};
    bool settled = false;  ///< it had the rows, and all handshakes
    MeshProber::Line line = {};
  };

  Result<Pass> Keep();            // worker
  Result<void> KeepOnlyNics();    // worker
  Result<void> RestoreFilters();  // worker
  Result<void> GuardLans();       // worker
  void WatchFilters();
  void ReportLanProblem(const std::string& problem);  // worker
  /// Returns the rows for a pass that has found these links.
  Result<store::CurrentPicture::Rows> RowsFor(const net::Kernel& kernel,
                                              const Result<net::GuestNics::Present>& nics);
  /// `rows` is null while the database is away.
  net::WantedMeshes Meshes(const store::Picture* rows, const net::Kernel& kernel) const;
  std::set<IpAddress> Peers(const store::Picture* rows, const net::Kernel& kernel) const;
  net::HostGuard::Senders Senders(const net::Kernel& kernel) const;
  net::Encryption Stage() const { return encryption_.Stage(*rows_.Last(), !rows_.away()); }
  Result<std::vector<net::GuestNic>> Nics(const store::Picture& rows,
                                          const net::Kernel& kernel) const;
  /// Whether this host has a mesh or a NIC that is not in the rows.
  bool HasUnwanted(const store::Picture& rows, const net::Kernel& kernel,
                   const Result<net::GuestNics::Present>& nics) const;
  void OnKept(const Result<Pass>& pass);
  void LogNew(const std::map<NetworkId, Error>& errors);

  const NodeId self_;
  EventLoop& loop_;
  store::CurrentPicture& rows_;
  net::HostGuard guard_;
  net::LanGuard lan_guard_;
  net::GuestNics nics_;
  MeshEncryption encryption_;
  Published<MeshEncryption::State> encrypted_;  ///< as of the last whole pass
  Published<std::string> lan_problem_;
  const ReadCluster cluster_;
  MeshProber prober_;
  const net::VxlanMesh mesh_;
  const std::function<void()> on_pass_;

  PeriodicJob job_;
  PeriodicJob nics_job_;                  ///< never runs beside job_
  store::CurrentPicture::Rows followed_;  ///< at the last FollowRows()
  PeriodicJob filters_job_;               ///< not part of a pass, which may wait for the database
  const Result<net::FilterNotices> notices_ = net::FilterNotices::Open();
  std::optional<EventLoop::Watch> watch_;
  std::atomic<bool> peers_changed_ = true;  ///< since the last pass
  std::map<NetworkId, LastError> errors_;
  LastError nics_error_;
};

/// Silences the members of groups on this node before others are made in their place, so that no
/// two ever answer at one address. They may send for less than the time after which the node counts
/// as lost, from its last heartbeat in the database. While the database is away, it is enough that
/// this node sees half of the others.
///
/// Thread: worker.
class MemberVoice {
 public:
  using Clock = std::chrono::steady_clock;

  /// `grace`: the silence after which this node counts as lost.
  MemberVoice(MeshKeeper& meshes, store::CurrentPicture& rows, std::chrono::seconds grace)
      : meshes_(meshes), rows_(rows), grace_(grace) {}

  /// The database has a heartbeat that was sent at `sent`, and `rows` were read after it.
  void OnHeartbeat(Clock::time_point sent, const store::FreshRows& rows);
  /// Whether the permission ends soon, so that Prolong() should be called. Thread: any.
  bool EndsSoon() const;
  void Prolong(const ClusterView& view);
  /// The daemon stops, and its guests run on.
  void OnStop();

 private:
  void Allow(const store::Picture& rows, std::optional<std::chrono::seconds> time);

  MeshKeeper& meshes_;
  store::CurrentPicture& rows_;
  const std::chrono::seconds grace_;
  std::atomic<Clock::time_point> until_{Clock::time_point()};  ///< when the permission ends
};

/// Whether at least half of the members are alive, including this node.
bool SeesHalf(const ClusterView& view);

}  // namespace sf::reconcile
