// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compute/hypervisor.h"
#include "compute/power_control.h"
#include "images/blob_files.h"
#include "node/base/file_descriptor.h"
#include "node/base/worker_pool.h"
#include "node/model/instance.h"
#include "node/store/store.h"
#include "node/types/instance_request.h"

namespace sf::api {

/// A power call of the API, POST /instances/{ref}/<name>.
struct PowerCall {
  const char* name;
  compute::PowerRequest request;
  /// Whether the owner wants the instance to run afterwards; -1: no change.
  int wanted;
  std::optional<BootState> boot = {};  ///< What becomes of the present boot; unset: it goes on.
};

inline constexpr std::array<PowerCall, 7> kPowerCalls = {{
    {"rebootsoft", compute::PowerRequest::kReboot, -1, BootState::kStopping},
    {"reboothard", compute::PowerRequest::kReset, -1, BootState::kUnknown},
    {"poweroff", compute::PowerRequest::kPowerOff, 0, BootState::kUnknown},
    {"poweroffsoft", compute::PowerRequest::kShutDown, -1, BootState::kStopping},
    {"poweron", compute::PowerRequest::kPowerOn, 1},
    {"pause", compute::PowerRequest::kPause, -1},
    {"unpause", compute::PowerRequest::kUnpause, -1},
}};

/// Calls that only the node of an instance can execute: power calls, which report the result of the
/// domain, consoles and screens. Only here an HTTP thread waits for a worker, with a deadline.
///
/// Thread: HTTP.
class LocalInstances {
 public:
  /// Creates missing parts of the host that an instance needs to start.
  using Prepare = std::function<Result<void>(const InstanceId&)>;  // worker

  /// Tells the watcher of a guest what a power call has done to its boot.
  using BootEnds = std::function<void(const InstanceId&, BootState)>;

  /// The addresses that this host has at the moment.
  using OwnAddresses = std::function<std::set<std::string>()>;

  struct Options {
    NodeId self;
    std::filesystem::path instances_folder;
    std::string screen_host;  ///< the address of this node at which viewers find the screens
    store::Store& store;
    compute::Hypervisor& hypervisor;
    compute::PowerControl& power;
    images::BlobFiles& blobs;
    WorkerPool& workers;
    Prepare prepare;
    BootEnds boot_ends;
    OwnAddresses own_addresses;
  };

  explicit LocalInstances(Options options)
      : self_(std::move(options.self)),
        folder_(std::move(options.instances_folder)),
        screen_host_(std::move(options.screen_host)),
        store_(options.store),
        hypervisor_(options.hypervisor),
        power_(options.power),
        blobs_(options.blobs),
        workers_(options.workers),
        prepare_(std::move(options.prepare)),
        boot_ends_(std::move(options.boot_ends)),
        own_addresses_(std::move(options.own_addresses)) {}

  /// A power-on finds a guest running that is about to stop: kNotReady if it has announced that,
  /// and a warning if it was only asked to.
  Result<void> CheckStaysOn(const Instance& instance, std::vector<std::string>& warnings);
  Result<void> ChangePower(const Instance& instance, const PowerCall& power);
  Result<std::string> ReadConsole(const Instance& instance, const ConsoleQuery& query);
  Result<void> ClearConsole(const Instance& instance);
  /// A file with which virt-viewer can connect for a few minutes. kConflict: screens are only
  /// available on this host, and `viewer`, an address, is another one.
  Result<std::string> OpenScreen(const Instance& instance, const std::string& viewer);
  /// The connections of a stream. The one to a console may still be in progress.
  Result<FileDescriptor> ConnectConsole(std::uint16_t port) const;
  Result<FileDescriptor> ConnectScreen(const InstanceId& instance);
  /// The last lines of a console's output.
  std::string ConsoleEnd(const InstanceId& instance) const;
  /// Adds an event to the instance, without waiting.
  void Note(const InstanceId& instance, const std::string& message);
  /// Stores a PNG of its screen as the newest version of an artifact, which keeps the last few.
  Result<BlobId> Screenshot(const Instance& instance);

 private:
  /// Runs `job` after all other jobs for the instance. kTimeout if that takes too long; the job
  /// still runs then.
  template <class T>
  Result<T> OnWorker(const InstanceId& instance, std::function<Result<T>()> job);
  // These are steps of such a job.
  Result<void> Start(const InstanceId& id);
  Result<void> EndBoot(const InstanceId& id, BootState next);
  void MarkStart(const InstanceId& id) const;

  const NodeId self_;
  const std::filesystem::path folder_;
  const std::string screen_host_;
  store::Store& store_;
  compute::Hypervisor& hypervisor_;
  compute::PowerControl& power_;
  images::BlobFiles& blobs_;
  WorkerPool& workers_;
  const Prepare prepare_;
  const BootEnds boot_ends_;
  const OwnAddresses own_addresses_;
};

}  // namespace sf::api
