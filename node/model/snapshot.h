// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/model/artifact.h"
#include "node/model/instance.h"
#include "node/types/snapshot_files.h"

namespace sf {

/// A copy of one disk of an instance, which becomes a version of its own artifact, or of an image.
/// States: initial -> creating -> created; error from the first two.
struct Snapshot {
  BlobId blob;
  ArtifactId artifact;
  InstanceId instance;
  std::string device;  ///< its name in the guest
  bool thin = false;   ///< asked for; the copy is complete if that is impossible
  std::string state = "initial";
  std::string error_message;
  /// The progress of the copy, for all disks that are copied at the same moment.
  std::int64_t bytes = 0;
  std::int64_t total_bytes = 0;
  double created_at = 0;
  bool is_named = false;             ///< It is a part of the NamedSnapshot `artifact`.
  std::optional<bool> flushed = {};  ///< see Blob::flushed
  // These are set if it saves the disk as an image. Then it has no artifact of its own.
  NamespaceId image_namespace = {};
  std::string image_name = {};

  bool saves_image() const { return !image_name.empty(); }
  bool is_disk() const { return device != kNvramDevice && device != kTpmDevice; }
};

/// The place of a named snapshot in the series of a schedule.
enum class Series : std::uint8_t {
  kNone,     ///< It was taken by hand, and stays until it is deleted by hand.
  kCounted,  ///< It is one of those that the schedule keeps.
  kExtra,    ///< A clock may have been wrong, so it takes no other one's place.
  kLeft,     ///< Its schedule or its instance has ended, so it stays until it is deleted by hand.
};

constexpr auto NamesOf(Series /*any*/) {
  return std::to_array<Named<Series>>(
      {{Series::kNone, ""}, {Series::kCounted, "counted"}, {Series::kExtra, "extra"}});
}

/// Describes the replicas that the cluster can give a file.
struct ReplicaGoal {
  std::size_t copies = 1;
  std::set<NodeId> nodes = {};  ///< that take replicas, or will do so when they are up again

  bool IsMetBy(const std::set<NodeId>& holders) const;
};

/// All disks of an instance at one moment. It is one artifact, whose versions are its parts. So it
/// counts for the quota, is copied and is deleted like any other. The first disk is the newest
/// version, which makes the artifact an image.
struct NamedSnapshot {
  ArtifactId artifact;
  std::string name;
  std::string state;  ///< initial, created or error
  std::string error_message;
  double created_at = 0;
  Instance instance;                  ///< as it was at that moment
  std::map<std::string, Blob> parts;  ///< by device; empty until it is created
  std::map<std::string, Blob> bases;  ///< likewise; empty unless it is a difference
  /// The nodes with a replica of each of these files. A file without any is absent, and
  /// `is_missing`.
  std::map<BlobId, std::set<NodeId>> holders;
  std::int64_t position = 0;  ///< in its lineage, whatever the clock says; 0: from an older release
  Series series = Series::kNone;
  std::int64_t copied_bytes = 0;
  std::int64_t total_bytes = 0;
  /// The last reported progress of a disk between two nodes.
  std::int64_t transfer_bytes = 0;
  std::int64_t transfer_total_bytes = 0;

  bool is_scheduled() const { return series != Series::kNone; }
  /// Whether later snapshots of the schedule will displace it.
  bool is_in_series() const { return series == Series::kCounted || series == Series::kExtra; }
  std::optional<bool> flushed() const {
    if (parts.empty()) return std::nullopt;
    return parts.begin()->second.flushed.value_or(!MayRun(instance));
  }
  /// Such a snapshot lacks the metadata of its instance.
  bool is_from_older_release() const {
    return !parts.empty() && !parts.begin()->second.flushed.has_value();
  }
  /// Whether it is complete, and no file of it is missing.
  bool IsUsable() const;
  /// Whether it is usable, and each of its files has all replicas.
  bool IsReplicated(const ReplicaGoal& goal) const;
  /// Returns why it cannot be restored now, or an empty text if it can or is still being taken.
  std::string WhyNotRestorable(const std::function<bool(const NodeId&)>& is_up) const;
  /// Whether the disks of `now` may differ from it.
  bool HasRunSince(const Instance& now) const;
  /// Returns the full copies that it is, or that it adds to, by device.
  const std::map<std::string, Blob>& FullParts() const { return bases.empty() ? parts : bases; }
};

/// Returns the number of usable snapshots that count towards the `keep` of their schedule.
std::int64_t SizeOfSeries(const std::vector<NamedSnapshot>& all);

/// Returns those of `all` that a schedule no longer keeps. `all` has the snapshots of one lineage,
/// the oldest first. While one that stays lacks a replica, the series keeps one more.
std::vector<NamedSnapshot> DisplacedFrom(const std::vector<NamedSnapshot>& all, std::int64_t keep,
                                         const ReplicaGoal& goal);

/// The source URL of the artifact whose versions are the snapshots of this disk.
inline std::string SnapshotUrl(const InstanceId& instance, const std::string& device) {
  return "sf://instance/" + instance.value + "/" + device;
}

}  // namespace sf
