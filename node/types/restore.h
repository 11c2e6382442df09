// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/artifact.h"
#include "node/types/change.h"
#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/instance.h"
#include "node/types/scope.h"

// These types belong to named snapshots, and to restores, clones and undos.
namespace sf {

struct NamedSnapshotCreate {
  static constexpr std::string_view kSchema = "NamedSnapshotCreate";
  static constexpr std::string_view kExample = R"({"name": "before"})";

  std::string name;
};

void ListApiFields(NamedSnapshotCreate& request, auto field) {
  field("name", request.name,
        {.about = "Up to 63 letters, digits, dots, hyphens and underscores", .required = true});
}

enum class SnapshotState : std::uint8_t { kInitial, kCreated, kError };

constexpr auto NamesOf(SnapshotState /*any*/) {
  return std::to_array<Named<SnapshotState>>({{SnapshotState::kInitial, "initial"},
                                              {SnapshotState::kCreated, "created"},
                                              {SnapshotState::kError, "error"}});
}

struct SnapshotDiskView {
  static constexpr std::string_view kSchema = "SnapshotDisk";
  static constexpr std::string_view kExample =
      R"({"device": "vda", "blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03",
          "disk_size": 8589934592})";

  std::string device;
  std::string blob_uuid;
  std::int64_t disk_size = 0;
};

void ListApiFields(SnapshotDiskView& disk, auto field) {
  field("device", disk.device, {});
  field("blob_uuid", disk.blob_uuid, {});
  field("disk_size", disk.disk_size, {.about = "The disk size that the guest sees, in bytes"});
}

inline constexpr char kAboutFlushed[] =
    "False if the guest was running and did not flush its file systems, so that its latest writes "
    "may be missing; null if unknown";
inline constexpr char kNotFlushed[] =
    "may be missing recent writes, because no agent flushed the guest's file systems";

struct NamedSnapshotQuery : ListScope {
  std::optional<std::string> instance = {};
  std::optional<std::string> having = {};
  bool unnamed = false;
};

void ListApiFields(NamedSnapshotQuery& request, auto field) {
  ListApiFields(static_cast<ListScope&>(request), field);
  field("instance", request.instance,
        {.about = "Only snapshots of the instance with this name or UUID, even if it is deleted"});
  field("having", request.having,
        {.about = "If several instances have or had that name, prefer the one with a snapshot of "
                  "this name"});
  field("unnamed", request.unnamed,
        {.about = "Include the complete snapshots of POST /instances/{ref}/snapshot, under the "
                  "name sf://blob/UUID"});
}

struct SnapshotDeletionView {
  static constexpr std::string_view kSchema = "SnapshotDeletion";
  static constexpr std::string_view kExample = R"({"freed": 43057188})";

  std::int64_t freed_bytes = 0;
};

void ListApiFields(SnapshotDeletionView& view, auto field) {
  field("freed", view.freed_bytes,
        {.about = "The bytes that no longer count against the quota. A file stays while another "
                  "snapshot or an image needs it"});
}

/// A list shows a snapshot without a name as the image that it is.
inline constexpr std::string_view kUnnamedPrefix = "sf://blob/";

struct NamedSnapshotView {
  static constexpr std::string_view kSchema = "NamedSnapshot";
  static constexpr std::string_view kExample =
      R"({"name": "before", "artifact_uuid": "44bb2c5e-6d0e-4b06-8f07-0b3b1f0f7a01",
          "instance_uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "created_at": 1700000000.5})";

  std::string name;
  std::string artifact_uuid;
  std::string instance_uuid;
  SnapshotState state = SnapshotState::kInitial;
  std::optional<std::string> error_message;
  double created_at = 0;
  std::int64_t size = 0;
  std::vector<SnapshotDiskView> disks;
  bool has_nvram = false;
  bool has_tpm = false;
  std::optional<std::string> nvram_blob_uuid;
  std::optional<std::string> tpm_blob_uuid;
  bool has_run_since = true;
  std::int64_t copied_bytes = 0;
  std::int64_t total_bytes = 0;
  std::string instance_name;
  std::string name_space;
  std::optional<std::string> current_instance_uuid;
  std::optional<bool> flushed;
  ByteProgress transfer;
  std::int64_t base_size = 0;
  bool is_scheduled = false;
  bool is_in_series = false;
  bool is_replicated = true;

  bool IsRestorable() const { return state == SnapshotState::kCreated && !error_message; }
  bool IsUnnamed() const { return name.starts_with(kUnnamedPrefix); }
};

void ListApiFields(NamedSnapshotView& view, auto field) {
  field("name", view.name, {});
  field("artifact_uuid", view.artifact_uuid,
        {.about = "sf://snapshot/UUID is an image with the first disk"});
  field("instance_uuid", view.instance_uuid,
        {.about = "The UUID that the instance had at the time"});
  field("state", view.state, {});
  field("error_message", view.error_message,
        {.about = "Why it has failed, or cannot be restored now"});
  field("created_at", view.created_at, {.about = "In seconds since the epoch"});
  field("size", view.size, {.about = "The bytes of its own files"});
  field("base_size", view.base_size,
        {.about = "If it is a difference: the bytes of its base, which count once against the "
                  "quota; otherwise 0"});
  field("scheduled", view.is_scheduled, {.about = "Whether a schedule has taken it"});
  field("in_series", view.is_in_series,
        {.about = "Whether later snapshots of the schedule will displace it"});
  field("replicated", view.is_replicated,
        {.about = "Whether it has as many replicas as the cluster can give it"});
  field("disks", view.disks, {.about = "Empty until it is created"});
  field("has_nvram", view.has_nvram, {.about = "Whether it has the UEFI variables"});
  field("has_tpm", view.has_tpm, {});
  field("nvram_blob_uuid", view.nvram_blob_uuid, {.omitted_if_unset = true});
  field("tpm_blob_uuid", view.tpm_blob_uuid, {.omitted_if_unset = true});
  field("has_run_since", view.has_run_since,
        {.about = "False if the instance was powered off and has not run since"});
  field("copied_bytes", view.copied_bytes, {.about = "The bytes copied so far"});
  field("total_bytes", view.total_bytes, {.about = "The total bytes to copy; 0 if unknown"});
  field("instance_name", view.instance_name, {});
  field("namespace", view.name_space, {});
  field("current_instance_uuid", view.current_instance_uuid,
        {.about = "The UUID that the instance has now; null if it is deleted"});
  field("flushed", view.flushed, {.about = kAboutFlushed});
  field("transfer", view.transfer,
        {.about = "The last reported progress of a disk transfer between two nodes, such as for a "
                  "restore"});
}

struct InstanceUndo {
  static constexpr std::string_view kSchema = "InstanceUndo";
  static constexpr std::string_view kExample = R"({"dry_run": false})";
  using DryRunAnswer = ChangeView;

  bool purge = false;
  bool dry_run = false;
};

void ListApiFields(InstanceUndo& request, auto field) {
  field("purge", request.purge, kPurgeOfReplacement);
  field("dry_run", request.dry_run,
        {.about = "Validate the request without changing anything. The response is a Change"});
}

/// An instance that is made from a snapshot may differ in these settings.
struct RestoreOverrides {
  std::optional<std::int64_t> cpus;
  std::optional<std::int64_t> memory_mb;
  std::optional<std::int64_t> disk_size_gb;
  std::optional<std::string> placed_on;
};

void ListApiFields(RestoreOverrides& request, auto field) {
  field("cpus", request.cpus, {.about = "Default: unchanged", .least = 1, .most = kMaxCpus});
  field("memory", request.memory_mb,
        {.about = "In MB; default: unchanged", .least = kLeastMemoryMb, .most = kMaxMemoryMb});
  field("disk_size", request.disk_size_gb,
        {.about = "The size of the first disk, in GB; default: as in the snapshot",
         .least = 1,
         .most = kMaxDiskGb});
  field("placed_on", request.placed_on, {.about = "The name of a node"});
}

struct InstanceRestore : RestoreOverrides {
  static constexpr std::string_view kSchema = "InstanceRestore";
  static constexpr std::string_view kExample = R"({"snapshot": "before", "memory": 4096})";
  using DryRunAnswer = ChangeView;

  std::string snapshot;
  bool purge = false;
  bool dry_run = false;
};

void ListApiFields(InstanceRestore& request, auto field) {
  field("snapshot", request.snapshot, {.about = "The snapshot's name", .required = true});
  field("purge", request.purge, kPurgeOfReplacement);
  ListApiFields(static_cast<RestoreOverrides&>(request), field);
  field("dry_run", request.dry_run,
        {.about = "Validate the request without changing anything. The response is a Change"});
}

struct SnapshotRestore : RestoreOverrides {
  static constexpr std::string_view kSchema = "SnapshotRestore";
  static constexpr std::string_view kExample = R"({"replace": true, "memory": 4096})";
  using DryRunAnswer = ChangeView;

  bool replace = false;
  bool purge = false;
  std::optional<std::string> name;
  bool stopped = false;
  bool dry_run = false;
};

void ListApiFields(SnapshotRestore& request, auto field) {
  field("replace", request.replace, {.about = "Allow the restore if the instance exists"});
  field("purge", request.purge, kPurgeOfReplacement);
  field("name", request.name, {.about = "A new name for an instance that was deleted"});
  field("stopped", request.stopped, {.about = "Leave the instance powered off"});
  ListApiFields(static_cast<RestoreOverrides&>(request), field);
  field("dry_run", request.dry_run,
        {.about = "Validate the request without changing anything. The response is a Change"});
}

struct SnapshotClone : RestoreOverrides {
  static constexpr std::string_view kSchema = "SnapshotClone";
  static constexpr std::string_view kExample = R"({"name": "copy"})";

  std::string name;
  std::optional<std::string> ssh_key;
  bool password = false;
  std::vector<InterfaceCreate> interfaces;
  std::int64_t delete_after_s = 0;
};

void ListApiFields(SnapshotClone& request, auto field) {
  field("name", request.name, {.about = "The name of the new instance", .required = true});
  field("ssh_key", request.ssh_key, {.about = "Public keys in addition to those of the source"});
  field("password", request.password, {.about = "Generate a new password, and return it once"});
  field("network", request.interfaces,
        {.about = "Default: the networks of the source", .most_entries = kMaxInterfaces});
  field("delete_after", request.delete_after_s,
        {.about = "Delete it after this many seconds; 0: never",
         .least = 0,
         .most = kLongestLifetimeS});
  ListApiFields(static_cast<RestoreOverrides&>(request), field);
}

}  // namespace sf
