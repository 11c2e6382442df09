// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/kept_disks.h"
#include "node/types/kept_disks.h"

// These functions find and erase the disks that nodes keep after a deletion or a replacement.
namespace sf::control {

/// Kept disks, with the instance that is in their place now. That is the one of their
/// lineage, or else the only one that has their instance's name now.
struct FoundDisks {
  KeptDisks kept;
  std::optional<Instance> current = {};
};

/// Returns the kept disks of `owners`, by namespace and oldest first. `instance` is a name or a
/// UUID. A name also covers the deleted instances that had it.
Result<std::vector<FoundDisks>> SearchKeptDisks(
    Context& context, const Caller& caller, const std::vector<std::optional<NamespaceId>>& owners,
    const std::optional<std::string>& instance);

/// Returns kNotFound also for the disks of others.
Result<FoundDisks> FindOwnKeptDisks(Context& context, const Caller& caller,
                                    const std::string& uuid);

/// Returns their instance as it was in the end. kConflict if their node cannot start it.
Result<Instance> FormerOwnerOf(Context& context, const KeptDisks& kept);

/// Returns whether a move has left these disks of the lineage of `instance`. Their name says so
/// only once the successor is built.
bool AreLeftByMove(const KeptDisks& kept, const Instance& instance);

/// Returns whether kMaxKeptDiskSets is the reason why the disks of `ended` are not kept.
Result<bool> IsOverLimit(Context& context, const Instance& ended);
std::string OverLimitWarning(const Instance& ended);

Result<void> EraseKeptDisks(Context& context, const KeptDisks& kept);

Result<void> RecordLabDeletion(Context& context, const Caller& caller, const LabDeletion& lab);

KeptDisksView ViewOf(const FoundDisks& found);

}  // namespace sf::control
