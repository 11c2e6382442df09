// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <stop_token>
#include <vector>

#include "compute/domain_xml.h"
#include "compute/hypervisor.h"
#include "images/blob_files.h"
#include "node/base/metrics.h"
#include "node/model/snapshot.h"
#include "node/reconcile/images/blob_shelf.h"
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
    std::filesystem::path file;                       ///< of the copy
    BlobId base = {};                                 ///< what a thin copy or a difference adds to
    std::optional<std::uint64_t> changed_bytes = {};  ///< Only a difference has them.
  };

  Result<void> TakeAll(const Instance& instance, std::vector<Copy> copies, bool running,
                       Steps& steps, const std::stop_token& stop);
  Result<void> FindBases(std::vector<Copy>& copies, bool running);
  /// Makes the `copies` differences if that is safe. Returns the checkpoint as it is after them.
  Result<CheckpointRecord> ChooseCheckpoint(const Instance& instance, std::vector<Copy>& copies);
  Result<void> CheckQuota(const Instance& instance, const std::vector<Copy>& copies,
                          std::uint64_t bytes) const;
  std::vector<Copy> CopiesOf(const Instance& instance,
                             const std::vector<Snapshot>& snapshots) const;
  /// Returns the bytes that the copies need at most.
  static Result<std::uint64_t> Measure(const std::vector<Copy>& copies);
  Result<void> CheckRoom(std::uint64_t needed) const;
  static Result<void> CopyStoppedDisk(const Copy& copy, const std::stop_token& stop);
  Result<void> CopyStopped(const InstanceId& id, const std::vector<Copy>& copies,
                           std::uint64_t total_bytes, const std::stop_token& stop);
  Result<void> CopyRunning(const InstanceId& id, const std::vector<Copy>& copies,
                           const CheckpointRecord& checkpoint, const std::stop_token& stop);
  Result<void> Follow(const InstanceId& id, const std::stop_token& stop);
  /// Examines the copy. The blob lacks what its file says.
  static Result<Blob> Describe(const Copy& copy);
  /// Moves the copy among the stored files, and returns its blob, which has no row yet.
  Result<Blob> KeepFile(const Copy& copy);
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
