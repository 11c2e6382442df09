// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "compute/domain_xml.h"
#include "compute/hypervisor.h"
#include "images/blob_files.h"
#include "node/base/metrics.h"
#include "node/model/snapshot.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/reconcile/images/difference_plan.h"
#include "node/reconcile/instances/checkpoint_record.h"
#include "node/reconcile/instances/instance_builder.h"
#include "node/reconcile/steps.h"
#include "node/store/store.h"
#include "templates/render.h"

namespace sf::reconcile {

/// Takes the requested snapshots of an instance: copies its disks, keeps the copies as stored
/// blobs, and publishes them. If the guest runs, its agent flushes its file systems, and libvirt
/// copies all disks as of one moment, while it runs on. Otherwise, qemu-img copies them.
///
/// A named snapshot of a running guest is a difference to the last full one, if PlanDifferences()
/// has no doubt. An unnamed one may be thin: then it has only what the disk has besides its image,
/// which the cluster then stores, too. A failed copy leaves nothing. After a crash, the node does
/// not begin a copy again, because its moment has passed.
///
/// Thread: worker, one job per instance at a time.
class SnapshotTaker {
 public:
  struct Options {
    HostSettings settings;
    BlobShelf& shelf;
    store::Store& store;
    compute::Hypervisor& hypervisor;
    images::BlobFiles& blobs;
    FlushGuest flush;
    const Templates& templates;
    Metrics& metrics;
  };

  explicit SnapshotTaker(Options options)
      : settings_(std::move(options.settings)),
        shelf_(options.shelf),
        store_(options.store),
        hypervisor_(options.hypervisor),
        blobs_(options.blobs),
        flush_(std::move(options.flush)),
        templates_(options.templates),
        metrics_(options.metrics) {}

  /// In the end, all of them are done or in error. `running`: the state when the plan was made. If
  /// it has changed, nothing is done, and the next plan decides. An Error means that the result
  /// could not be recorded.
  Result<void> Take(const InstanceId& id, bool running, const std::stop_token& stop);

 private:
  struct Copy {
    Snapshot snapshot;
    std::filesystem::path disk;
    std::filesystem::path file;  ///< of the copy
    BlobId base = {};            ///< what a thin copy or a difference adds to
    bool is_difference = false;

    bool is_thin() const { return !base.empty() && !is_difference; }
  };

  /// How a named snapshot of a running guest is made. Other snapshots have neither member.
  struct Method {
    CheckpointRecord checkpoint = {};  ///< as it is after the snapshot
    std::optional<DifferencePlan> difference = {};
  };

  Result<void> TakeAll(const Instance& instance, std::vector<Copy> copies, bool running,
                       Steps& steps, const std::stop_token& stop);
  Result<void> FindBases(const NamespaceId& owner, std::vector<Copy>& copies);
  /// Makes the `copies` differences if that is safe.
  Result<Method> ChooseMethod(const Instance& instance, std::vector<Copy>& copies);
  static Method MakeFull(const InstanceId& id, std::vector<Copy>& copies,
                         const std::string& reason);
  /// Returns the bytes that the copies need at most, if the quota and the node have them.
  Result<std::uint64_t> CheckSpace(const Instance& instance, const std::vector<Copy>& copies,
                                   const Method& method, bool running) const;
  std::vector<Copy> CopiesOf(const Instance& instance,
                             const std::vector<Snapshot>& snapshots) const;
  Result<void> CheckRoom(const NamespaceId& owner, std::uint64_t needed) const;
  static void RemoveFiles(const std::vector<Copy>& copies);
  static Result<void> CopyStoppedDisk(const Copy& copy, const std::stop_token& stop);
  Result<void> CopyStopped(const InstanceId& id, const std::vector<Copy>& copies,
                           std::uint64_t total_bytes, const std::stop_token& stop);
  /// kTooLarge if a difference has outgrown its plan. libvirt is then ready for another copy.
  Result<void> CopyRunning(const InstanceId& id, const std::vector<Copy>& copies,
                           const Method& method, const std::stop_token& stop);
  Result<void> Begin(const InstanceId& id, const std::vector<compute::DiskCopy>& disks,
                     const Method& method);
  Result<void> FollowWithin(const InstanceId& id, const std::vector<compute::DiskCopy>& disks,
                            std::uint64_t max_bytes, const std::stop_token& stop);
  /// Waits for the end of libvirt's copy. Until then, calls `on_poll` after each of its responses.
  Result<void> Follow(const InstanceId& id, const std::stop_token& stop,
                      const std::function<void()>& on_poll = {});
  /// Examines the copy. The blob lacks what its file says.
  static Result<Blob> Describe(const Copy& copy);
  /// Moves the copy among the stored files, and returns its blob, which has no row yet.
  Result<Blob> KeepFile(const Copy& copy);
  Result<void> RecordFile(const Instance& instance, const Copy& copy, const Blob& blob,
                          const std::stop_token& stop);
  Result<void> KeepNamed(const Instance& instance, std::vector<Copy> copies, const Steps& steps,
                         const std::stop_token& stop);
  Result<void> Keep(const Instance& instance, const Copy& copy, const Steps& steps,
                    const std::stop_token& stop);

  const HostSettings settings_;
  BlobShelf& shelf_;
  store::Store& store_;
  compute::Hypervisor& hypervisor_;
  images::BlobFiles& blobs_;
  const FlushGuest flush_;
  const Templates& templates_;
  Metrics& metrics_;
};

}  // namespace sf::reconcile
