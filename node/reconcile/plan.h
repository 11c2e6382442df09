// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "node/base/id.h"
#include "node/model/instance.h"
#include "node/model/trusted_time.h"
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
  std::vector<InstanceId> snapshots = {};  ///< instances whose disks to copy, in this order
  /// The instances, on any node, that replace another one and have not started yet.
  std::vector<Instance> successors = {};
  NodeId self = {};
  std::map<InstanceId, double> kept = {};  ///< the disks to keep, each with its deadline
  std::optional<TrustedTime> now = {};     ///< It is unset while nothing may expire.
  double as_of = 0;                        ///< when the rows were read, by the database's clock
  /// The instances that have something on this host, although their rows name another node.
  std::set<InstanceId> placed_elsewhere = {};
  bool is_stale = false;  ///< The rows are from the cache, because the database is unavailable.
  /// The instances, on any node, whose files a move is bringing here.
  std::vector<Instance> arrivals = {};
};

/// The present state of this host, read from libvirt and the disk in the present pass.
struct Actual {
  std::map<InstanceId, ActualDomain> domains;
  std::set<InstanceId> folders;
  std::set<InstanceId> set_aside;      ///< instances with disks in lost-found
  std::set<InstanceId> kept;           ///< instances whose disks are in the directory for kept ones
  std::set<std::string> images;        ///< URLs with a cached image that was recent enough `at`
  double at = 0;                       ///< when the pass began
  std::vector<std::string> cached;     ///< BlobShelf::Names(), for others to know; not for Plan()
  std::set<InstanceId> verified = {};  ///< restores whose files were found good
  std::set<InstanceId> outdated_drives = {};  ///< see DriveKeys::Outdated()
  std::set<std::string> incoming = {};        ///< the moves that have a folder here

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
/// Takes removed SSH keys off the config drive of a built instance.
struct UpdateDriveKeys {
  InstanceId id;
  auto operator<=>(const UpdateDriveKeys&) const = default;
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

/// The row of a built instance has returned, and its disks are kept or in lost-found.
struct PutBackDisks {
  InstanceId id;
  auto operator<=>(const PutBackDisks&) const = default;
};

/// The kept disks of this instance have expired, or lack their row or their files.
struct ReviewKeptDisks {
  InstanceId id;
  auto operator<=>(const ReviewKeptDisks&) const = default;
};

/// Copies disks of the instance. `running`: whether its domain runs.
struct TakeSnapshots {
  InstanceId id;
  bool running = false;
  auto operator<=>(const TakeSnapshots&) const = default;
};

/// Takes the next step of the restart of an instance on this node.
struct AdvanceRestart {
  InstanceId id;
  auto operator<=>(const AdvanceRestart&) const = default;
};

/// Copies the disks of an instance that moves here, or with `is_off` their last changes.
struct ReceiveMove {
  InstanceId id;
  std::string move;
  bool is_off = false;
  auto operator<=>(const ReceiveMove&) const = default;
};

/// Removes the files of a move that was abandoned.
struct DropIncoming {
  std::string move;
  auto operator<=>(const DropIncoming&) const = default;
};

using PlannedAction =
    std::variant<FetchImage, VerifyRestore, BuildInstance, PowerStep, PlugInterfaces,
                 UpdateDriveKeys, RemoveInstance, RetireInstance, TakeBackInstance, PutBackDisks,
                 ReviewKeptDisks, TakeSnapshots, AdvanceRestart, ReceiveMove, DropIncoming>;

/// The actions that turn `actual` into `desired`. Pure, so it can be tested and simulated as a
/// whole. Computed anew in every pass, so it cannot drift. Every action is idempotent.
///
/// Both arguments must be complete: a row that could not be read would look like a deleted one.
std::vector<PlannedAction> Plan(const Desired& desired, const Actual& actual);

/// Whether the new node of a move has the next step.
bool NeedsCopy(const Instance& instance);

/// Returns the move for which `instance` needs incoming files on `node`, or an empty text.
std::string IncomingMoveOf(const Instance& instance, const NodeId& node);

/// Whether an action waits for something that sends no hint: a step of another node, or a time.
bool IsWaiting(const Desired& desired, const Actual& actual);

}  // namespace sf::reconcile
