// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/store/cache/picture.h"
#include "node/store/store.h"

namespace sf::store {

/// Updates a picture by reading only the rows that have changed. Each time, it lists the rows that
/// changed recently, with their times, and reads those whose time is new. "Recently" includes some
/// time before the last reading, because a row has the time of the statement that changed it, but
/// becomes visible when the transaction ends.
///
/// While nothing changes, a reading costs one statement, or two with the heartbeats.
///
/// Thread: worker (blocks); one call at a time.
class PictureReader {
 public:
  /// `self`: the node whose tasks are read.
  PictureReader(Store& store, NodeId self) : store_(store), self_(std::move(self)) {}

  /// Returns `last` with all changes since. A heartbeat alone is read only `with_heartbeats`.
  Result<Picture> Read(const Picture& last, bool with_heartbeats);

 private:
  using Keys = std::set<std::string>;
  struct Objects {
    Keys instances, networks, namespaces;
    bool empty() const { return instances.empty() && networks.empty() && namespaces.empty(); }
  };
  struct Changes {
    std::string now;                           ///< by the database's clock
    double epoch = 0;                          ///< the same in seconds
    std::map<std::string, std::string> times;  ///< of each row, by its key
    Objects objects;                           ///< those with changed rows
    Objects present;                           ///< those that have rows
    Keys live_instances;                       ///< those that were not ending
    ClusterRows cluster;
    Tasks tasks;
    std::string groups;  ///< differs after each change of a group
    std::string labs;    ///< differs after each change of a lab's deadline; empty if there is none
    std::string kept;    ///< the same for the kept disks of this node
    std::string shared;  ///< the same for the shared artifacts
    std::string nodes;   ///< differs after each change of a node that a job must follow
  };

  Result<Changes> ReadChanges(const Picture& last, bool whole) const;
  /// Adds the objects whose rows are gone, or do not show their change.
  Result<void> AddUnlistedChanges(const Picture& last, bool whole, Changes& changes) const;
  /// Adds the `instances` whose lab file has another deadline now. Their rows do not show that.
  Result<void> FindMovedDeadlines(const Picture& last, Keys& instances) const;
  Result<void> RenewInstances(const Keys& uuids, Picture& picture) const;
  Result<void> RenewNetworks(const Keys& uuids, Picture& picture) const;
  Result<void> RenewKeys(const Keys& names, Picture& picture) const;

  Store& store_;
  const NodeId self_;
  std::string read_at_;                              ///< by the database's clock
  std::map<std::string, std::string> times_;         ///< of all rows that were read
  std::string groups_;                               ///< Changes::groups when they were read
  std::string labs_;                                 ///< the same for Changes::labs
  std::string kept_;                                 ///< the same for Changes::kept
  std::string shared_;                               ///< the same for Changes::shared
  std::string nodes_;                                ///< the same for Changes::nodes
  std::chrono::steady_clock::time_point whole_due_;  ///< when to compare all rows again
};

}  // namespace sf::store
