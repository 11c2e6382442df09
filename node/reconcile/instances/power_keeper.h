// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compute/memory_kills.h"
#include "node/base/worker_pool.h"
#include "node/reconcile/instances/instance_builder.h"
#include "node/reconcile/instances/pending_requests.h"

namespace sf::reconcile {

ActualDomain ToActualDomain(const compute::DomainState& state);

/// Changes the power of this node's built instances. It carries out their owners' requests, and all
/// that NextPowerAction() decides.
///
/// Thread: the worker that has the instance's UUID as its key, unless noted. So no request can come
/// between the reading of a row and the action that follows from it.
class PowerKeeper {
 public:
  struct Options {
    HostSettings settings;
    std::filesystem::path requests_directory;  ///< see PendingRequests
    store::Store& store;
    store::CurrentPicture& rows;
    compute::Hypervisor& hypervisor;
    InstanceBuilder& builder;
    BlobShelf& shelf;
    WorkerPool& workers;
    Metrics& metrics;
    /// Tells the watcher of a guest that its boot ends.
    std::function<void(const InstanceId&, BootState)> boot_ends;
  };

  explicit PowerKeeper(Options options)
      : options_(std::move(options)), pending_(options_.requests_directory) {}

  /// Carries out an owner's request, and returns warnings for the owner. It has the errors of
  /// Hypervisor. A request that fails leaves a pending one as it is.
  Result<std::vector<std::string>> Request(const Instance& instance, PowerRequest request);

  /// Asks the guest to shut down for its restart. Unlike its owner's request, this leaves the
  /// decision whether it runs afterwards as it is.
  Result<void> AskToShutDown(const Instance& instance);
  bool IsShuttingDown(const InstanceId& id) const;
  /// It is unset if libvirt has no such domain.
  Result<std::optional<ActualDomain>> FindDomain(const InstanceId& id) const;

  /// Reads the row and the domain, and takes the next action: `planned` if that is still right, or
  /// a step of a pending request. Other actions wait for a plan, which orders and limits them.
  Result<void> Step(const InstanceId& id, PowerAction planned);

  /// Submits the steps of the pending requests that are due. Thread: any, as for all below.
  void Tick();
  bool HasDueRequests() const { return !pending_.Due().empty(); }

  /// Begins to stop the overdue instances. `rows` were read after a heartbeat that was sent at
  /// `sent`. Owners cannot extend a stop time while the database or this node is down, so the first
  /// heartbeat after that postpones the stops instead.
  Result<void> OnHeartbeat(const store::FreshRows& rows,
                           std::chrono::steady_clock::time_point sent);
  /// A heartbeat has failed.
  void OnOutage();

  void ForgetOldKills() { kills_.ForgetOld(); }  ///< see compute::MemoryKills

 private:
  using Clock = std::chrono::steady_clock;

  struct Heartbeat {
    Clock::time_point sent = {};
    double database_time = 0;
  };

  Result<std::vector<std::string>> CheckStaysOn(const Instance& instance);
  /// Sends a request whose wish is stored, and records the result.
  Result<void> Deliver(const Instance& instance, PowerRequest request);
  Result<void> PrepareStart(const InstanceId& id);
  Result<void> Send(const InstanceId& id, PowerRequest request);
  void UpdatePending(const Instance& instance, PowerRequest request);
  Result<void> RecordRequest(const Instance& instance, PowerRequest request);

  void SubmitStep(const InstanceId& id);
  /// Returns PowerFacts::database_time.
  double DatabaseTime(Clock::time_point now) const;
  Result<void> CarryOut(PowerAction action, Instance& row, const PowerFacts& facts);
  Result<void> Restart(Instance& row, const PowerFacts& facts);
  Result<void> OnFailedRestart(const Instance& row, bool has_domain, const Error& error);
  Result<void> Resume(const Instance& row);
  Result<void> PressButton(const InstanceId& id, const PowerFacts& facts);
  Result<void> GiveUp(const InstanceId& id, PowerRequest request);
  /// After an attempt to start or resume an instance, the next one waits for a while.
  void BackOff(const InstanceId& id);
  bool IsBackingOff(const InstanceId& id);

  Result<void> RecordPower(const Instance& row);
  void NoteIfJustStopped(const Instance& row, const ActualDomain& domain) const;
  Result<void> EndBoot(const InstanceId& id, BootState next);
  void MarkConsoleStart(const InstanceId& id) const;
  Result<void> AddEvent(const NewEvent& event);
  compute::InstanceFiles FilesOf(const InstanceId& id) const {
    return {options_.settings.instances_folder, id};
  }

  const Options options_;
  PendingRequests pending_;
  compute::MemoryKills kills_;
  mutable std::mutex mutex_;     // guards all below
  Heartbeat last_heartbeat_;     ///< It is empty at the start, and after an outage.
  std::set<InstanceId> queued_;  ///< Steps must not pile up behind a long job of the instance.
  std::map<InstanceId, Clock::time_point> retry_at_;
};

}  // namespace sf::reconcile
