// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/model/node_record.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Seconds after which a node without a heartbeat is gone: it has missed three.
inline constexpr double kNodeLivesFor = 30;

/// The nodes, their capacity and their heartbeats.
///
/// Thread: HTTP or worker (blocks).
class NodeStore {
 public:
  NodeStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// Creates or updates this node's row, in state created. kConflict, with the other's address, if
  /// another live node has the name: its row has another address and a recent heartbeat.
  /// kForbidden as in CheckNotDeleted().
  Result<void> Register(const NodeRecord& node, const std::string& storage_id = "");
  /// kForbidden if this storage directory belongs to a node that was deleted, even if another
  /// machine has its name now. The message says how to add it again.
  Result<void> CheckNotDeleted(const std::string& storage_id) const;
  /// kNotFound if the node was deleted.
  Result<void> Heartbeat(const NodeRecord& node);
  /// Writes only the time, which is cheap enough for every second.
  Result<void> Beat(const NodeId& node);
  Result<void> SetState(const NodeId& node, std::string_view state);
  /// A drained node takes no new instances. kNotFound.
  Result<void> SetDrained(const NodeId& node, bool drained);
  /// All nodes except deleted ones, by name, with what their instances use.
  Result<std::vector<NodeRecord>> List() const;
  /// Does the same, but leaves out that use, which takes a query of all instances.
  Result<std::vector<NodeRecord>> ListWithoutUse() const;
  Result<std::vector<NodeId>> ListDeleted() const;
  /// Returns when a node was last deleted, in seconds since the epoch, or 0.
  Result<std::int64_t> LastDeletionTime() const;
  Result<NodeRecord> Find(const NodeId& node) const;
  /// Puts the instances of `node` in error, because it was silent for `silence_s`, and returns
  /// their number. Only the holder of the role may do that: kConflict, without any change, unless
  /// `holder` has it in `term`. Also kConflict if the node has sent a heartbeat or has stopped.
  Result<std::int64_t> DeclareLost(const NodeId& node, double silence_s, const NodeId& holder,
                                   std::uint64_t term);
  /// Its instances are lost at an administrator's word, and no successor waits for it any more.
  /// kNotReady if it has just sent a heartbeat.
  Result<void> RecordMachineOff(const NodeId& node);
  /// Sets the state of a node that could not do it when it stopped. Does nothing if it has sent a
  /// heartbeat within `silence_s`.
  Result<void> RecordStop(const NodeId& node, double silence_s);
  /// Restores the state that a lost instance had before. kConflict if its owner has deleted it
  /// meanwhile.
  Result<void> TakeBack(const InstanceId& instance);
  /// -> deleted, with its instances. Their addresses and ports are free from then on, even if some
  /// of them still run there. kNotFound if it is deleted already, kConflict if it has not stopped
  /// and its heartbeat is recent.
  Result<void> Delete(const NodeId& node);
  /// Delete() after CheckHasNoLastCopy(). A lost node is not checked, because its files are gone
  /// anyway: it has been silent for `lost_grace`, and has not stopped.
  Result<void> Retire(const NodeId& node, std::chrono::seconds lost_grace);

 private:
  Database& database_;
  EventStore& events_;
};

}  // namespace sf::store
