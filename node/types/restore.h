// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/change.h"
#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/instance.h"

// These types belong to named snapshots, and to the two rebuilds that keep data.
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
  field("disk_size", disk.disk_size, {.about = "As the guest sees it, in bytes"});
}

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
  bool has_run_since = true;
  std::int64_t copied_bytes = 0;
  std::int64_t total_bytes = 0;
};

void ListApiFields(NamedSnapshotView& view, auto field) {
  field("name", view.name, {});
  field("artifact_uuid", view.artifact_uuid,
        {.about = "sf://snapshot/UUID is an image with the first disk"});
  field("instance_uuid", view.instance_uuid, {.about = "The UUID that the instance had then"});
  field("state", view.state, {});
  field("error_message", view.error_message, {});
  field("created_at", view.created_at, {.about = "In seconds since the epoch"});
  field("size", view.size, {.about = "The bytes that count for the quota"});
  field("disks", view.disks, {.about = "Empty until it is created"});
  field("has_nvram", view.has_nvram, {.about = "Whether it has the UEFI variables"});
  field("has_tpm", view.has_tpm, {});
  field("has_run_since", view.has_run_since,
        {.about = "False if the instance was off, and has stayed off"});
  field("copied_bytes", view.copied_bytes,
        {.about = "The progress while a running guest is copied"});
  field("total_bytes", view.total_bytes, {.about = "The end of that progress; 0 if unknown"});
}

struct InstanceUndo {
  static constexpr std::string_view kSchema = "InstanceUndo";
  static constexpr std::string_view kExample = R"({"dry_run": false})";
  using DryRunAnswer = ChangeView;

  bool dry_run = false;
};

void ListApiFields(InstanceUndo& request, auto field) {
  field(
      "dry_run", request.dry_run,
      {.about = "Check all that the real call checks, and change nothing. The answer is a Change"});
}

struct InstanceRestore {
  static constexpr std::string_view kSchema = "InstanceRestore";
  static constexpr std::string_view kExample = R"({"snapshot": "before", "memory": 4096})";
  using DryRunAnswer = ChangeView;

  std::string snapshot;
  std::optional<std::int64_t> cpus;
  std::optional<std::int64_t> memory_mb;
  std::optional<std::int64_t> disk_size_gb;
  std::optional<std::string> placed_on;
  bool dry_run = false;
};

void ListApiFields(InstanceRestore& request, auto field) {
  field("snapshot", request.snapshot, {.about = "Its name", .required = true});
  field("cpus", request.cpus, {.about = "Default: as now", .least = 1, .most = kMaxCpus});
  field("memory", request.memory_mb,
        {.about = "In MB; default: as now", .least = kLeastMemoryMb, .most = kMaxMemoryMb});
  field("disk_size", request.disk_size_gb,
        {.about = "Of the first disk, in GB; default: as in the snapshot",
         .least = 1,
         .most = kMaxDiskGb});
  field("placed_on", request.placed_on, {.about = "The name of a node"});
  field(
      "dry_run", request.dry_run,
      {.about = "Check all that the real call checks, and change nothing. The answer is a Change"});
}

}  // namespace sf
