// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <stop_token>
#include <utility>

#include "node/reconcile/instances/power_keeper.h"

namespace sf::reconcile {

/// The daemon supplies these functions, and a node calls them while it restarts an instance.
struct RestartSteps {
  /// See control::CompleteRestart().
  std::function<Result<void>(const Instance& seen, store::Finish)> complete;
  std::function<void(const NodeId&)> wake;
};

/// Whether a step of a restart is tried again after `error`. Otherwise the restart is abandoned.
bool MayPassLater(const Error& error);

/// Takes the steps of a restart on the node that has the instance: it prepares the copy of a move,
/// stops the guest, and lets it run on if the restart is abandoned. MoveReceiver takes those of the
/// other node. Each step follows from the row, so it can be repeated after a crash.
///
/// Thread: the worker that has the instance's UUID as its key, as for PowerKeeper.
class RestartKeeper {
 public:
  struct Options {
    HostSettings settings;
    store::Store& store;
    store::CurrentPicture& rows;
    compute::Hypervisor& hypervisor;
    PowerKeeper& power;
    RestartSteps steps;
  };

  explicit RestartKeeper(Options options) : options_(std::move(options)) {}

  /// kNotReady if there is nothing to do yet.
  Result<void> Step(const InstanceId& id, const std::stop_token& stop);

 private:
  /// `restart` is that of `row`, and `now` is the database's time.
  struct Subject {
    const Instance& row;
    Restart restart;
    double now = 0;
    std::stop_token stop;
  };

  Result<void> Begin(const Subject& subject);
  /// From now on, QEMU notes the guest's writes in a bitmap that has the restart's id as its name.
  Result<void> TrackWrites(const Subject& subject);
  Result<void> StopGuest(Subject& subject);
  Result<void> PrepareShutdown(Subject& subject);
  void ForgetCloudInitCache(const Subject& subject);
  /// Returns whether the guest is off.
  Result<bool> AwaitShutdown(const Subject& subject);
  Result<void> HandOverStopped(const Subject& subject);
  Result<void> Revert(const Subject& subject);
  Result<bool> Runs(const InstanceId& id) const;
  compute::InstanceFiles FilesOf(const InstanceId& id) const {
    return {options_.settings.instances_folder, id};
  }

  const Options options_;
};

}  // namespace sf::reconcile
