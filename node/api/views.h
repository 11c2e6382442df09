// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "node/cluster/cluster_view.h"
#include "node/model/agent_operation.h"
#include "node/model/artifact.h"
#include "node/model/blob.h"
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

namespace sf::api {

// Records in the format of the API. Pure.

nlohmann::json View(const Instance& instance);
/// Without its members.
GroupView ToView(const Group& group);
NetworkView ToView(const Network& network);
nlohmann::json View(const Network& network);
nlohmann::json View(const Interface& interface);
nlohmann::json View(const Artifact& artifact);
nlohmann::json View(const StoredBlob& stored);
/// The blobs of its versions, oldest first, each with the `index` of its version.
nlohmann::json VersionsOf(const Artifact& artifact);
nlohmann::json View(const Snapshot& snapshot);
nlohmann::json View(const Upload& upload);
nlohmann::json View(const AgentOperation& operation);
nlohmann::json View(const Namespace& space);
/// `gossip` contains what gossip knows about the node, or null.
nlohmann::json View(const NodeRecord& node, const ClusterView& cluster,
                    const store::ClusterRows& rows);
nlohmann::json View(const MemberView& member, const ClusterView& cluster);
nlohmann::json View(const Event& event);

template <class T>
nlohmann::json ViewAll(const std::vector<T>& all) {
  nlohmann::json list = nlohmann::json::array();
  for (const T& one : all) list.push_back(View(one));
  return list;
}

}  // namespace sf::api
