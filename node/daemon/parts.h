// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "compute/self_test.h"
#include "images/scrub.h"
#include "net/uplink.h"
#include "node/api/api.h"
#include "node/api/forwarding/peer_blobs.h"
#include "node/cluster/cluster.h"
#include "node/daemon/certificates.h"
#include "node/daemon/database_guard.h"
#include "node/daemon/disk_probe.h"
#include "node/daemon/host_hardware.h"
#include "node/daemon/job_scheduler.h"
#include "node/daemon/pending_updates.h"
#include "node/daemon/settings.h"
#include "node/daemon/storage_lock.h"
#include "node/daemon/unclean_starts.h"
#include "node/health/monitor.h"
#include "node/health/restart_counter.h"
#include "node/notify/notifier.h"
#include "node/reconcile/groups/group_keeper.h"
#include "node/reconcile/images/copy_keeper.h"
#include "node/reconcile/images/replica_repair.h"
#include "node/reconcile/instances/power_keeper.h"
#include "node/reconcile/networks/connection_keeper.h"
#include "node/reconcile/networks/ipv6_keeper.h"
#include "node/reconcile/networks/lan_watch.h"
#include "node/reconcile/networks/mesh_keeper.h"
#include "node/reconcile/networks/public_port_keeper.h"
#include "node/reconcile/reconciler.h"
#include "node/store/cache/picture_file.h"

namespace sf {

// The parts of the daemon, in the order in which it makes them. Each gets only finished parts.

/// The daemon reads and checks these before it starts any other part.
struct Ground {
  Config config;
  StorageLock lock;
  Templates templates;
  std::unique_ptr<Certificates> certificates;
  std::unique_ptr<compute::Accelerator> accelerator;
  std::unique_ptr<store::Store> store;
  FirstSecrets first;  ///< These are the secrets at the start. Keys may be rotated later.
};

/// Holds the threads, the rows and the cluster, which all other parts use.
struct Core : Ground {
  explicit Core(Ground ground) : Ground(std::move(ground)) {
    keys.Write(first.secrets.keys);
    uplink.Write({config.node_egress_nic, config.dns_servers});
  }

  const NodeId self{config.node_name};
  const std::string& cluster_id = first.secrets.cluster_id;
  EventLoop loop;
  Metrics metrics;
  store::CurrentPicture rows{*store, self, cluster_id, store::RecallPicture(config.storage_path)};
  reconcile::ExpiryGuard expiry{store->database, self};
  const reconcile::JobLimits limits{.builds = config.builds_in_flight};
  /// Periodic jobs that hang on a sick disk must leave a thread for the heartbeat.
  static constexpr std::size_t kPeriodicThreads = 12;
  WorkerPool workers{limits.threads() + kPeriodicThreads, /*waiting jobs*/ 10'000};
  JobScheduler jobs{loop, workers, metrics};
  DiskProbe disk_probe{config.storage_path};
  Published<PendingUpdates> updates;
  Published<health::Findings> reach_notices;
  Published<net::Uplink> uplink;  ///< `config` has only the values of the start.
  UncleanStarts unclean_starts{config.storage_path};
  Published<health::RestartCounter> database_restarts;
  Published<KeyRing> keys;  ///< These keys are in use. The job that writes heartbeats updates them.
  Count database_writable = 1;       ///< It is 1 if the last heartbeat could be written.
  std::unique_ptr<Cluster> cluster;  ///< It is null until the node joins, which is the last step.

  const ReadCluster view = [this] {
    return cluster ? cluster->view() : std::make_shared<const ClusterView>();
  };
  const api::ReadClusterKeys read_keys = [this] { return keys.Read(); };
  const api::ReadAuthorities authorities = [this] { return certificates->authorities(); };
};

/// These parts manage the images, uploads and snapshots on this host, and their copies on others.
struct FileParts {
  FileParts(Core& core, const api::Wake& wake);

  images::BlobFiles blobs;
  images::ImageCache cache;
  const reconcile::ImageAccess access;
  images::UploadFiles uploads;
  const api::PeerBlobs peers;
  images::ArrivingFiles arriving;
  reconcile::BlobCopier copier;
  reconcile::Disposal disposal;
  reconcile::BlobShelf shelf;
  reconcile::ImageFetcher fetcher;
  images::Scrub scrub;
  images::Scrub base_scrub;  ///< Many snapshots depend on a base, so it is read more often.
  reconcile::ReplicaRepair repair;
  reconcile::CopyKeeper copies;
};

struct NetworkParts {
  NetworkParts(Core& core, const api::Wake& wake);

  reconcile::PublicPortKeeper public_ports;
  reconcile::Ipv6Keeper ipv6;
  DatabaseGuard database;
  reconcile::LanWatch lans;
  reconcile::MeshKeeper meshes;
  reconcile::MemberVoice voice;
  reconcile::ConnectionKeeper connections;
  reconcile::AddressWatch addresses;
  reconcile::NetworkServices services;
};

/// These parts manage the instances on this host.
struct GuestParts {
  GuestParts(Core& core, FileParts& files, NetworkParts& networks, const api::Wake& wake,
             reconcile::Reconciler::Report report);

  compute::Hypervisor hypervisor;
  compute::UsageHistory usage;
  const HostHardware hardware;
  const reconcile::HostSettings host;
  control::Context control;  ///< Restarts replace instances through it.
  reconcile::Agents agents;
  reconcile::InstanceBuilder builder;
  reconcile::PowerKeeper power;
  reconcile::RestartKeeper restarts;
  const reconcile::MoveSender move_sender;
  reconcile::MoveReceiver move_receiver;
  reconcile::SnapshotTaker snapshot_taker;
  compute::SelfTest self_test;
  reconcile::BuildCheck build_check;
  reconcile::Reconciler reconciler;
  api::LocalInstances local;
};

/// Holds the HTTP server and the keeper of groups, which both change rows through `control`.
struct ApiParts {
  ApiParts(Core& core, FileParts& files, NetworkParts& networks, GuestParts& guests,
           const api::Wake& wake);

  control::Context control;
  api::Api api;
  notify::Notifier notifier;
  health::Monitor monitor;
  reconcile::GroupKeeper groups;
  Tunnels tunnels;
  http::Server server;
};

}  // namespace sf
