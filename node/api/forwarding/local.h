// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "compute/hypervisor.h"
#include "images/blob_files.h"
#include "node/base/file_descriptor.h"
#include "node/base/worker_pool.h"
#include "node/model/instance.h"
#include "node/model/power_request.h"
#include "node/store/store.h"
#include "node/types/instance_request.h"

namespace sf::api {

/// Calls that only the node of an instance can execute: power calls, which report the result of the
/// domain, consoles and screens. Only here an HTTP thread waits for a worker, with a deadline.
///
/// Thread: HTTP.
class LocalInstances {
 public:
  /// Carries out a power request on the instance's worker, and returns warnings for its owner.
  using RequestPower =
      std::function<Result<std::vector<std::string>>(const Instance&, PowerRequest)>;

  /// The addresses that this host has at the moment.
  using OwnAddresses = std::function<std::set<std::string>()>;

  struct Options {
    NodeId self;
    std::filesystem::path instances_folder;
    std::string screen_host;  ///< the address of this node at which viewers find the screens
    store::Store& store;
    compute::Hypervisor& hypervisor;
    images::BlobFiles& blobs;
    WorkerPool& workers;
    RequestPower request_power;
    OwnAddresses own_addresses;
  };

  explicit LocalInstances(Options options)
      : self_(std::move(options.self)),
        folder_(std::move(options.instances_folder)),
        screen_host_(std::move(options.screen_host)),
        store_(options.store),
        hypervisor_(options.hypervisor),
        blobs_(options.blobs),
        workers_(options.workers),
        request_power_(std::move(options.request_power)),
        own_addresses_(std::move(options.own_addresses)) {}

  /// Submits the request, and waits for its warnings.
  Result<std::vector<std::string>> ChangePower(const Instance& instance, PowerRequest request);
  Result<std::string> ReadConsole(const Instance& instance, const ConsoleQuery& query);
  Result<void> ClearConsole(const Instance& instance);
  /// A file with which virt-viewer can connect for a few minutes. kConflict: screens are only
  /// available on this host, and `viewer`, an address, is another one.
  Result<std::string> OpenScreen(const Instance& instance, const std::string& viewer);
  /// The connections of a stream. The one to a console may still be in progress.
  Result<FileDescriptor> ConnectConsole(const InstanceId& instance, std::uint16_t port) const;
  Result<FileDescriptor> ConnectScreen(const InstanceId& instance);
  /// The last lines of a console's output.
  std::string ConsoleEnd(const InstanceId& instance) const;
  /// Adds an event to the instance, without waiting.
  void Note(const NewEvent& event);
  /// Stores a PNG of its screen as the newest version of an artifact, which keeps the last few.
  Result<BlobId> Screenshot(const Instance& instance);

 private:
  /// Runs `job` after all other jobs for the instance. kTimeout if that takes too long; the job
  /// still runs then.
  template <class T>
  Result<T> OnWorker(const InstanceId& instance, std::function<Result<T>()> job);

  const NodeId self_;
  const std::filesystem::path folder_;
  const std::string screen_host_;
  store::Store& store_;
  compute::Hypervisor& hypervisor_;
  images::BlobFiles& blobs_;
  WorkerPool& workers_;
  const RequestPower request_power_;
  const OwnAddresses own_addresses_;
};

}  // namespace sf::api
