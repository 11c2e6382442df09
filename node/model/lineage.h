// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <vector>

#include "node/model/instance.h"

namespace sf {

/// A rebuild, a restore and an undo each make a new instance, but its owner still sees one machine.
/// That is a lineage. It lasts while an instance, a snapshot or kept disks belong to it.
struct Lineage {
  InstanceId uuid = {};      ///< see LineageOf()
  InstanceId instance = {};  ///< its newest one
  std::optional<SnapshotSchedule> snapshots = {};
  /// The interfaces with which that instance was deleted. Only what was open at them may open
  /// again. It is empty while the instance exists, and if they are unknown.
  std::vector<Interface> last_interfaces = {};
};

/// Gives `successor` all that survives a replacement of `now`: what its owner can change in place.
void CarryOver(const Instance& now, WantedInstance& successor);

/// Returns the interfaces `then`, each with what is open at its counterpart among the `later` ones.
/// That is the same interface, or else a new one that has taken its position.
std::vector<Interface> WithIngressOf(const std::vector<Interface>& later,
                                     std::vector<Interface> then);

/// Does the same for interfaces that replace the `present` ones. But one that was gone gets only a
/// floating address and ports that it has also had itself, with their present settings.
std::vector<Interface> ReturningInterfaces(const std::vector<Interface>& present,
                                           const std::vector<Interface>& then);

}  // namespace sf
