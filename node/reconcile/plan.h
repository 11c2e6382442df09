// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "node/base/id.h"
#include "node/model/instance.h"
#include "node/reconcile/instances/power_plan.h"

namespace sf::reconcile {

/// An image that this node needs, by its URL. For a blob, that is sf://blob/... (image_ref).
struct NeededImage {
  std::string url;
  /// Whether the database knows that it was fetched. If not, it is fetched again even if it is
  /// here, because a crash may have come in between.
  bool recorded = false;
};

/// The rows want this node to have and do this.
struct Desired {
  std::vector<Instance> instances;  ///< placed here and not deleted, by creation
  std::vector<NeededImage> images;
  std::set<InstanceId> snapshots = {};  ///< instances whose disks to copy
  /// The instances, on any node, that replace another one and have not started yet.
  std::vector<Instance> successors = {};
  NodeId self = {};
  /// Instances on any node are offered these predecessors, whose disks this node should have.
  std::vector<UndoOffer> undos = {};
  double now = 0;    ///< by the database's clock; 0 while nothing may expire
  double as_of = 0;  ///< when the rows were read, by the same clock
  /// The instances that have something on this host, although their rows name another node.
  std::set<InstanceId> placed_elsewhere = {};
  bool is_stale = false;  ///< The rows are from the cache, because the database is unavailable.
};

/// The present state of this host, read from libvirt and the disk in the present pass.
struct Actual {
  std::map<InstanceId, ActualDomain> domains;
  std::set<InstanceId> folders;
  std::set<InstanceId> set_aside;      ///< instances with disks in lost-found
  std::set<InstanceId> for_undo;       ///< those of them that are there only for an undo
  std::set<std::string> images;        ///< URLs with a cached image that was recent enough `at`
  double at = 0;                       ///< when the pass began
  std::vector<std::string> cached;     ///< BlobShelf::Names(), for others to know; not for Plan()
  std::set<InstanceId> verified = {};  ///< restores whose files were found good

  bool Has(const InstanceId& id) const { return domains.contains(id) || folders.contains(id); }
};

struct FetchImage {
  std::string url;
  auto operator<=>(const FetchImage&) const = default;
};
/// Rereads or fetches the files of the snapshot that the instance goes back to.
struct VerifyRestore {
  InstanceId id;
  auto operator<=>(const VerifyRestore&) const = default;
};
struct BuildInstance {
  InstanceId id;
  auto operator<=>(const BuildInstance&) const = default;
};
/// NextPowerAction() has found that the domain of a built instance and its row disagree.
struct PowerStep {
  InstanceId id;
  PowerAction action = PowerAction::kNone;
  auto operator<=>(const PowerStep&) const = default;
};
/// Plugs in the interfaces that were added to the row of a built instance.
struct PlugInterfaces {
  InstanceId id;
  auto operator<=>(const PlugInterfaces&) const = default;
};
/// `has_row`: the row is in delete-wait, and becomes deleted at the end. Without a row, the disks
/// are set aside.
struct RemoveInstance {
  InstanceId id;
  bool has_row = false;
  bool successor_failed = false;
  auto operator<=>(const RemoveInstance&) const = default;
};
/// Stops the guest of an instance that was replaced, keeps its disks, and lets `successor` start.
struct RetireInstance {
  InstanceId id;
  InstanceId successor;
  auto operator<=>(const RetireInstance&) const = default;
};

/// The instance was declared lost while this node was silent. First its row is restored, and the
/// next plan does the rest.
struct TakeBackInstance {
  InstanceId id;
  auto operator<=>(const TakeBackInstance&) const = default;
};

/// The row of a built instance has returned, and its disks are in lost-found.
struct PutBackDisks {
  InstanceId id;
  auto operator<=>(const PutBackDisks&) const = default;
};

/// The undo that would bring back this instance has expired, or lacks its offer or its disks.
struct EndUndo {
  InstanceId id;
  auto operator<=>(const EndUndo&) const = default;
};

/// Copies disks of the instance. `running`: whether its domain runs.
struct TakeSnapshots {
  InstanceId id;
  bool running = false;
  auto operator<=>(const TakeSnapshots&) const = default;
};

using PlannedAction = std::variant<FetchImage, VerifyRestore, BuildInstance, PowerStep,
                                   PlugInterfaces, RemoveInstance, RetireInstance, TakeBackInstance,
                                   PutBackDisks, EndUndo, TakeSnapshots>;

/// The actions that turn `actual` into `desired`. Pure, so it can be tested and simulated as a
/// whole. Computed anew in every pass, so it cannot drift. Every action is idempotent.
///
/// Both arguments must be complete: a row that could not be read would look like a deleted one.
std::vector<PlannedAction> Plan(const Desired& desired, const Actual& actual);

/// Whether an action waits for something that sends no hint: a step of another node, or a time.
bool IsWaiting(const Desired& desired, const Actual& actual);

}  // namespace sf::reconcile
