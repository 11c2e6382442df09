// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/model/agent_operation.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The operations for the agents in instances, and their results.
///
/// Thread: HTTP or worker (blocks).
class AgentOperationStore {
 public:
  /// Maximum number of unfinished operations of an instance.
  static constexpr int kMostUnfinished = 100;
  /// A namespace's inline files are kept for this time, and up to this size in all.
  static constexpr int kInlineSeconds = 300;
  static constexpr std::size_t kInlineBytesOfNamespace = std::size_t{16} << 20;

  AgentOperationStore(Database& database, EventStore& events)
      : database_(database), events_(events) {}

  /// Queues an operation for the node of the instance. kInvalid if its agent is not ready,
  /// kNotFound if the instance or a blob is gone, kNoCapacity if too many are unfinished.
  /// Only Input() returns `input`, which is erased when the operation begins or ends.
  Result<AgentOperation> Create(const InstanceId& instance, const nlohmann::json& commands,
                                std::string_view input = {});

  /// Only here, the results include an inline file. kNotFound.
  Result<AgentOperation> Find(const AgentOperationId& id) const;
  /// The unfinished operations of an instance, in order. `all` adds the finished ones, but not the
  /// deleted.
  Result<std::vector<AgentOperation>> List(const InstanceId& instance, bool all) const;
  /// The first unfinished operation of each instance on `node`.
  Result<std::vector<AgentOperation>> NextOn(const NodeId& node) const;
  Result<std::set<AgentOperationId>> Unfinished() const;  ///< of all instances

  /// These three return kConflict if the operation is in another state: it has ended or was
  /// deleted.
  Result<void> BeginPreflight(const AgentOperationId& id);  ///< queued or preflight -> preflight
  Result<std::string> Input(const AgentOperationId& id) const;
  Result<void> Claim(const AgentOperationId& id);  ///< queued or preflight -> executing
  /// executing -> complete. `blobs` are kept for as long as the operation's row. kNoCapacity if
  /// `inline_file` would exceed the namespace's limit.
  Result<void> Complete(const AgentOperation& operation, const nlohmann::json& results,
                        const std::vector<BlobId>& blobs, double seconds,
                        const std::optional<std::string>& inline_file = {});
  /// -> error, unless it has ended.
  Result<void> Fail(const AgentOperation& operation, const std::string& message);
  /// -> deleted. Idempotent.
  Result<void> Delete(const AgentOperationId& id);

  /// Removes up to `limit` operations that ended more than a day ago, and puts unfinished ones that
  /// are older than a day in error. Returns how many it removed.
  Result<std::int64_t> Reap(int limit);
  /// Removes up to `limit` inline files whose time is over. Returns their number.
  Result<std::int64_t> ReapInlineFiles(int limit);
  /// Makes up to `limit` files that older releases have recorded count for their namespace's quota.
  /// Returns their number.
  Result<std::int64_t> CountOlderFiles(int limit);

 private:
  Result<std::vector<AgentOperation>> Select(std::string_view where,
                                             const std::string& value) const;

  Database& database_;
  EventStore& events_;
};

/// Queues an operation without any check.
Result<void> InsertAgentOperation(Session& session, const AgentOperation& operation,
                                  std::string_view input = {});

/// -> error, for all unfinished operations of the instance.
Result<void> EndAgentOperations(Session& session, const InstanceId& instance,
                                std::string_view message);

}  // namespace sf::store
