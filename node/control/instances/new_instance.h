// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/model/kept_disks.h"
#include "node/model/placement.h"
#include "node/model/snapshot.h"
#include "node/types/change.h"

// MakeInstance() makes every instance. It refuses any request but these kinds:
//
//                            origin            identity   predecessor
//   create, group member     FromImages        NewGuest   no
//   rebuild                  FromImages        NewGuest   yes
//   clone                    FromSnapshot      NewGuest   no
//   restore                  FromSnapshot      SameGuest  yes
//   restore after deletion   FromSnapshot      SameGuest  no
//   undo                     FromEarlierDisks  SameGuest  yes
//   undo of a deletion       FromEarlierDisks  SameGuest  no
//   clone of kept disks      FromEarlierDisks  NewGuest   no
//   restart                  FromPredecessor   SameGuest  yes
namespace sf::control {

struct FromImages {};
struct FromSnapshot {
  const NamedSnapshot& snapshot;
  RestoredFiles files;
};
/// A node still keeps the disks of the replaced or deleted instance `owner`.
struct FromEarlierDisks {
  const Instance& owner;
};
/// The predecessor is off. NewInstance::restart names the node, which has its disks or a copy.
struct FromPredecessor {};
using Origin = std::variant<FromImages, FromSnapshot, FromEarlierDisks, FromPredecessor>;

struct NewGuest {};
/// The guest of `then` continues: it has no first boot, and keeps its host keys and its snapshots.
struct SameGuest {
  const Instance& then;
};
using Identity = std::variant<NewGuest, SameGuest>;

/// This instance ends in the same transaction, and passes on its interfaces and its snapshots.
struct Predecessor {
  const Instance& instance;
  /// It has the differences to the successor, and gets its UUID and the fate of the old disks.
  ChangeView& change;
  OldDisks disks = OldDisks::kKeep;
};

struct ForGroup {
  std::optional<Tenure> tenure =
      {};  ///< Without it, the instance only takes a member's capacity in a dry run.
};

/// All that it refers to must outlive it.
struct NewInstance {
  /// The spec, with its images and networks looked up. Its links to other instances are ignored.
  const WantedInstance& wanted;
  Origin origin;
  Identity identity;
  std::optional<Predecessor> predecessor = {};
  std::optional<ForGroup> group = {};
  store::Repeatable repeatable = {};
  bool needs_free_name = false;  ///< Only a create or a clone can ask for this.
  /// It is set for a restart, and for the undo by which a failed move gives way.
  std::optional<Restart> restart = {};
};

struct PlacedInstance {
  Instance instance;
  Placement placement;
  std::string password;  ///< It is set if the request asked for one. Nobody can read it again.
};

/// Returns kInternal if the table above lacks the request. The steps that follow would silently
/// ignore a part of it.
Result<void> CheckKindOf(const NewInstance& request);

/// Checks the request, ranks the nodes, and records the instance. The chosen node builds it later.
/// From a snapshot or kept disks, and without a predecessor, call it within Together().
Result<PlacedInstance> MakeInstance(Context& context, const NewInstance& request,
                                    std::vector<std::string>& warnings);

}  // namespace sf::control
