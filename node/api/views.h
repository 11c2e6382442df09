// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "node/cluster/cluster_view.h"
#include "node/model/agent_operation.h"
#include "node/model/artifact.h"
#include "node/model/blob.h"
#include "node/model/caller.h"
#include "node/model/event.h"
#include "node/model/group.h"
#include "node/model/instance.h"
#include "node/model/interface.h"
#include "node/model/namespace.h"
#include "node/model/network.h"
#include "node/model/node_record.h"
#include "node/model/snapshot.h"
#include "node/model/upload.h"
#include "node/store/cache/picture.h"
#include "node/types/agent_operation.h"
#include "node/types/artifact.h"
#include "node/types/disk_snapshot.h"
#include "node/types/event.h"
#include "node/types/instance_view.h"
#include "node/types/key_history.h"
#include "node/types/namespace.h"
#include "node/types/node.h"
#include "node/types/upload.h"

namespace sf::api {

InstanceView View(const Instance& instance);
/// Leaves out the members.
GroupView View(const Group& group);
NetworkView View(const Network& network);
InterfaceView View(const Interface& interface);
ArtifactView View(const Artifact& artifact);
/// Leaves out the index, which only a list of versions has.
VersionView View(const ArtifactVersion& version);
BlobView View(const StoredBlob& stored);
SnapshotView View(const Snapshot& snapshot);
UploadView View(const Upload& upload);
AgentOperationView View(const AgentOperation& operation);
NamespaceView View(const Namespace& space);
/// These hide the names of keys in namespaces that `reader` does not manage.
KeyView View(const KeyHistory& history, const Caller& reader);
KeyGrantsView View(const KeyGrants& grants, const Caller& reader);
KeyDeletionView View(const DeletedKey& deletion, const Caller& reader);
NodeView View(const NodeRecord& node, const ClusterView& cluster, const store::ClusterRows& rows);
GossipView View(const MemberView& member, const ClusterView& cluster);
EventView View(const Event& event);

template <class Record>
auto ViewAll(const std::vector<Record>& records) {
  std::vector<decltype(View(records.front()))> views;
  views.reserve(records.size());
  for (const Record& record : records) views.push_back(View(record));
  return views;
}

}  // namespace sf::api
