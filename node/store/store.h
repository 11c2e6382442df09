// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/store/access/apply_lock_store.h"
#include "node/store/access/grant_store.h"
#include "node/store/access/lab_deadline_store.h"
#include "node/store/access/namespace_store.h"
#include "node/store/access/people_store.h"
#include "node/store/event_store.h"
#include "node/store/groups/group_store.h"
#include "node/store/images/artifact_store.h"
#include "node/store/images/blob_copy_store.h"
#include "node/store/images/blob_store.h"
#include "node/store/images/image_source_store.h"
#include "node/store/images/named_snapshot_store.h"
#include "node/store/images/snapshot_store.h"
#include "node/store/images/upload_store.h"
#include "node/store/instances/agent_operation_store.h"
#include "node/store/instances/instance_store.h"
#include "node/store/instances/kept_disks_store.h"
#include "node/store/instances/lineage_store.h"
#include "node/store/instances/restart_store.h"
#include "node/store/instances/snapshot_schedules.h"
#include "node/store/networks/interface_store.h"
#include "node/store/networks/network_store.h"
#include "node/store/nodes/cluster_store.h"
#include "node/store/nodes/node_store.h"
#include "node/store/nodes/role_store.h"
#include "node/store/nodes/work_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// All stores, with the database that they share.
struct Store {
  Store(DatabaseOptions options, NodeId node, ConsolePorts range, std::size_t replicas = 1)
      : self(std::move(node)), ports(range), copies(replicas), database(std::move(options)) {}
  /// The same stores within the open transaction of `session`.
  Store(const Store& outer, Session& session, Finish finish)
      : self(outer.self),
        ports(outer.ports),
        copies(outer.copies),
        database(outer.database, session, finish) {}

  /// Calls `body` with stores whose changes all belong to one transaction. It is rolled back if
  /// `body` fails, or if `finish` says so. After a deadlock, `body` runs again.
  Result<void> Together(Finish finish, const std::function<Result<void>(Store&)>& body);

  const NodeId self;
  const ConsolePorts ports;
  const std::size_t copies;  ///< This is the option BLOB_COPIES.
  Database database;
  EventStore events{database, self};
  ClusterStore cluster{database};
  NodeStore nodes{database, events};
  RoleStore role{database};
  NamespaceStore namespaces{database, events};
  GrantStore grants{database};
  PeopleStore people{database, events};
  NetworkStore networks{database, events};
  InterfaceStore interfaces{database, events};
  InstanceStore instances{database, events, ports};
  LineageStore lineages{database};
  GroupStore groups{database, events};
  ArtifactStore artifacts{database, events};
  BlobStore blobs{database};
  BlobCopyStore blob_copies{database};
  SnapshotStore snapshots{database, events};
  NamedSnapshotStore named_snapshots{database, events, copies};
  SnapshotScheduleStore snapshot_schedules{database, events};
  KeptDisksStore kept_disks{database, events};
  RestartStore restarts{database, events};
  AgentOperationStore agent_operations{database, events};
  UploadStore uploads{database};
  WorkStore work{database};
  ImageSourceStore image_sources{database};
  JoinTokenStore join_tokens{database};
  ApplyLockStore apply_locks{database};
  LabDeadlineStore lab_deadlines{database, events};
};

}  // namespace sf::store
