// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Decides which node has the network-services role: one row with its holder and term. The row
/// changes only by compare-and-set, and each change increases the term by one.
///
/// Thread: HTTP or worker (blocks).
class RoleStore {
 public:
  struct Row {
    NodeId holder;  ///< empty: nobody yet
    std::uint64_t term = 0;
    /// Seconds since the holder's heartbeat by the database's clock; none if it has no node row.
    std::optional<double> heartbeat_age = {};
    bool kept = false;  ///< Keep() was called, and EndKeeping() was not
  };

  static constexpr std::string_view kRole = "network-services";

  /// Seconds without a heartbeat after which a holder may be replaced, if gossip agrees. The holder
  /// writes one every second.
  static constexpr double kHolderSilence = 3;

  explicit RoleStore(Database& database) : database_(database) {}

  Result<Row> Read() const;
  /// `self` becomes the holder, in the term after `term`. kConflict if the row is no longer in
  /// `term`, if its holder's heartbeat is recent, or if the role is kept for its holder.
  Result<void> Claim(const NodeId& self, std::uint64_t term);
  /// `self`, the holder in `term`, hands the role to `to`. kConflict if it is not the holder.
  Result<void> HandOver(const NodeId& self, const NodeId& to, std::uint64_t term);
  /// No other node can claim the role for `seconds`, which must be below a minute. kConflict unless
  /// `self` is the holder in `term`.
  Result<void> Keep(const NodeId& self, std::uint64_t term, double seconds);
  Result<void> EndKeeping(const NodeId& self);

 private:
  Database& database_;
};

/// kConflict if another node has the role now, or this node in another term. No node can take the
/// role over until the transaction ends.
Result<void> CheckTenure(Session& session, const Tenure& tenure);

}  // namespace sf::store
