// SPDX-License-Identifier: Apache-2.0
#pragma once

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
  Result<Instance> Record(Context& context, const Placement& placement);

  /// Call it after Record().
  void WarnOfOldInstance(std::vector<std::string>& warnings) const;

 private:
  Replacement(const Predecessor& predecessor, const Successor& successor)
      : old_(predecessor.instance), change_(predecessor.change), row_(successor.instance()) {}

  const Instance& old_;
  ChangeView& change_;
  Instance row_;
  bool is_undo_ = false;
  bool old_becomes_undo_ = false;
  bool leaves_guest_behind_ = false;  ///< The old guest may still run on a lost node.
  bool last_snapshot_failed_ = false;
};

}  // namespace sf::control
