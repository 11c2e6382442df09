// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/base/copy_on_write_map.h"
#include "node/model/agent_operation.h"
#include "node/model/caller.h"
#include "node/model/group.h"
#include "node/model/instance.h"
#include "node/model/interface.h"
#include "node/model/namespace.h"
#include "node/model/network.h"
#include "node/model/node_record.h"
#include "node/store/groups/group_store.h"
#include "node/store/instances/instance_store.h"
#include "node/store/networks/interface_store.h"
#include "node/store/networks/network_store.h"
#include "node/store/nodes/settings.h"

namespace sf::store {

/// A record, with a text that is made of it once and then kept.
///
/// Thread: any.
template <class Record>
class Kept : public Record {
 public:
  explicit Kept(Record record) : Record(std::move(record)) {}

  /// The text that `make` returns for the record. Always pass the same `make`.
  template <class Make>
  const std::string& Text(Make make) const {
    std::call_once(once_, [&] { text_ = make(static_cast<const Record&>(*this)); });
    return text_;
  }

 private:
  mutable std::once_flag once_;
  mutable std::string text_;
};

/// A node has these tasks besides its instances and networks.
struct Tasks {
  struct Image {
    std::string url;
    bool recorded = false;              ///< the database knows that it was fetched
    std::int64_t refresh_asked_us = 0;  ///< see Refresh
    bool operator==(const Image&) const = default;
  };
  struct Snapshot {
    double requested_at = 0;
    bool is_scheduled = false;
    bool operator==(const Snapshot&) const = default;
  };
  std::vector<Image> images;                     ///< that it needs, by source
  std::map<InstanceId, Snapshot> snapshots;      ///< of the instances whose disks are to be copied
  std::set<AgentOperationId> agent_operations;   ///< that have not ended
  std::map<InstanceId, double> kept_disks = {};  ///< each with the time until which they stay
  bool operator==(const Tasks&) const = default;
};

/// The rows about the cluster as a whole.
struct ClusterRows : CachedSettings {
  NodeId role_holder;  ///< the node that serves the networks
  std::uint64_t role_term = 0;

  bool operator==(const ClusterRows&) const = default;
};

/// An interface with an address, for the node that serves its network.
struct Guest {
  NetworkId network;
  std::string name;  ///< of its instance
  std::string mac;
  std::string ipv4;
  std::string floating;  ///< empty: none
  std::vector<PublishedPort> published = {};
  AdmittedPorts open_ports = {};  ///< of its floating address; empty: all
  std::string group = {};         ///< the name of its group; empty: none
  /// Published ports that lead to all members of its group that are ready.
  std::vector<PublishedPort> shared = {};
  bool ready = true;  ///< whether it takes new connections for its group
  NodeId node = {};   ///< of a member
  InstanceId instance = {};
  Sources floating_from = Sources::All();
};

/// A snapshot of the rows that a node works with, without deleted objects. It is immutable, and
/// shares unchanged records with newer pictures.
struct Picture {
  template <class T>
  using Shared = std::shared_ptr<const Kept<T>>;

  CopyOnWriteMap<InstanceId, Shared<Instance>> instances;
  CopyOnWriteMap<NetworkId, Shared<Network>> networks;
  CopyOnWriteMap<NamespaceId, std::vector<NamespaceKey>> keys;  ///< of every namespace
  std::map<NamespaceId, std::set<NamespaceId>> trusted_by;      ///< only trusted namespaces
  std::map<NamespaceId, std::set<NamespaceId>> children;        ///< of each namespace with a budget
  std::vector<NodeRecord> nodes;                                ///< by name
  std::vector<Group> groups;                                    ///< by namespace and name
  /// The shared artifacts, only for a restore. It is unset in the file of an earlier release.
  std::optional<std::vector<Sharing>> shared = {};
  Tasks tasks;  ///< of the node that reads
  ClusterRows cluster;
  double as_of = 0;  ///< when they were read: seconds since the epoch, by the database's clock
  /// Increases with every change, except for heartbeats and the renewals of leases.
  std::uint64_t changes = 0;
  /// Increases only with the changes of `nodes` and `cluster`.
  std::uint64_t global_changes = 0;

  // These list the same objects as the stores. The pointers are valid for as long as the picture.
  std::vector<const Kept<Instance>*> List(const InstanceFilter& filter) const;
  std::vector<const Kept<Network>*> List(const NetworkFilter& filter) const;
  std::vector<Interface> List(const InterfaceFilter& filter) const;
  std::vector<Group> List(const GroupFilter& filter) const;
  /// The ports of a group lead to this interface of a member: its first one with NAT, or null.
  const Interface* InterfaceForGroupPorts(const Instance& member) const;
  /// The guests of the networks `among`, or of all networks.
  std::vector<Guest> Guests(const std::optional<std::set<NetworkId>>& among = {}) const;
  /// The old and the new records of the instances that differ from `before`.
  std::vector<Shared<Instance>> InstancesChangedSince(const Picture& before) const;
  /// Null if there is none.
  const NamespaceKey* FindKey(const NamespaceId& name_space, const std::string& name) const;
  /// Returns an empty name if it has none.
  NamespaceId ParentOf(const NamespaceId& name_space) const;
  /// Returns `name_space`, followed by its children.
  std::vector<NamespaceId> WithChildren(const NamespaceId& name_space) const;
  /// Returns `caller` with the trust, the parent and the children of their namespace.
  Caller WithRelations(Caller caller) const;
  /// Returns a caller with all rights of `name_space`, for work that none of its keys has asked
  /// for.
  Caller CallerFor(const NamespaceId& name_space) const;
};

/// Copies the records that a picture has listed.
template <class Record>
std::vector<Record> Records(const std::vector<const Kept<Record>*>& found) {
  std::vector<Record> records;
  records.reserve(found.size());
  for (const Record* record : found) records.push_back(*record);
  return records;
}
template <class Record>
std::vector<Record> Records(std::vector<Record> found) {
  return found;
}

}  // namespace sf::store
