// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/refused_start.h"

#include <fmt/format.h>

#include "node/base/reference.h"
#include "node/control/differences.h"
#include "node/control/instances/ranking.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Ranks the nodes as a restore of the instance would.
bool FitsElsewhere(Context& context, const Instance& instance) {
  Instance moved = AsRequested(instance);
  moved.state = InstanceState::kInitial;
  moved.power_wanted = true;
  moved.spec.placed_on.reset();
  return Rank(context, moved, &instance).has_value();
}

}  // namespace

// With --keep, a later move takes a new snapshot, and the restore takes the newest.
Error AdviseOnRefusedStart(Context& context, const Instance& instance, Error refusal) {
  if (refusal.code != Code::kNoCapacity || refusal.reason == Reason::kQuotaExceeded ||
      !instance.releases_capacity || ClaimsCpus(instance))
    return refusal;
  refusal.shortage = Shortage::kCapacity;
  if (!FitsElsewhere(context, instance)) {
    refusal.message +=
        "; no other node has capacity either, so a move by snapshot would not help: try again when "
        "other instances have stopped";
    return refusal;
  }
  refusal.message += fmt::format(
      "; to move it to another node, take a snapshot and restore it: "
      "sf instance snapshot {0} move --keep 1 && sf instance restore {0}{1}",
      ReferenceTo(instance.spec.name_space.value, instance.spec.name),
      instance.spec.placed_on ? " -p OTHER_NODE" : "");
  return refusal;
}

}  // namespace sf::control
