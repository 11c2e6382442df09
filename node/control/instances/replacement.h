// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/control/instances/new_instance.h"
#include "node/control/instances/successor.h"

namespace sf::control {

/// The steps of MakeInstance() for a request with a predecessor. They decide what becomes of the
/// old guest and its disks.
class Replacement {
 public:
  /// Changes nothing. `predecessor` is that of `request`.
  static Result<Replacement> Plan(Context& context, const NewInstance& request,
                                  const Predecessor& predecessor, const Successor& successor);

  /// The successor stays on its node if there is room, unless the old instance has failed there.
  /// That of a running guest may leave only if the node can report when the guest has stopped.
  Result<Placement> RankNodes(Context& context) const;

  /// Ends the predecessor and records the successor, in one transaction. Wakes their nodes.
  /// Reason::kMustPurge if the old disks are to be kept, and there is no space for both.
  Result<Instance> Record(Context& context, const Placement& placement);

  /// Call it after Record().
  void WarnOfOldInstance(std::vector<std::string>& warnings) const;

 private:
  Replacement(const Predecessor& predecessor, const Successor& successor)
      : old_(predecessor.instance),
        change_(predecessor.change),
        disks_(predecessor.disks),
        row_(successor.instance()) {}

  Result<Instance> RecordWithin(Context& context, const Placement& placement);

  /// Keeps the old disks for an undo, or for the successor itself.
  Result<void> KeepOldDisks(store::Store& store);

  const Instance& old_;
  ChangeView& change_;
  const OldDisks disks_;
  Instance row_;
  std::optional<NodeId> node_of_kept_disks_;  ///< It is set for an undo.
  bool takes_over_ = false;  ///< The successor gets the disks of `old_`, whose guest is off.
  bool has_used_disks_ = false;
  std::int64_t seconds_to_keep_ = 0;
  bool leaves_guest_behind_ = false;  ///< The old guest may still run on a lost node.
  bool last_snapshot_failed_ = false;
};

}  // namespace sf::control
