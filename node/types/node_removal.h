// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/instance_view.h"

namespace sf {

struct StrandedFileView {
  static constexpr std::string_view kSchema = "StrandedFile";
  static constexpr std::string_view kExample =
      R"({"blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03", "name": "sf://label/team1/ci",
          "size": 2097664, "last_copy": true, "verifying": false})";

  std::string blob_uuid = {};
  std::string name = {};
  std::int64_t size = 0;
  bool last_copy = false;
  bool verifying = false;
};

void ListApiFields(StrandedFileView& view, auto field) {
  field("blob_uuid", view.blob_uuid, {});
  field("name", view.name, {.about = "The URL of an artifact that uses it, or its own URL"});
  field("size", view.size, {.about = "Bytes"});
  field("last_copy", view.last_copy, {.about = "False if another drained node has it"});
  field("verifying", view.verifying, {.about = "Another node has yet to verify its replica"});
}

struct NodeContentsView {
  static constexpr std::string_view kSchema = "NodeContents";
  static constexpr std::string_view kExample = R"({"instances": [], "files": []})";

  std::vector<InstanceView> instances = {};
  std::vector<StrandedFileView> files = {};
};

void ListApiFields(NodeContentsView& view, auto field) {
  field("instances", view.instances, {});
  field("files", view.files, {.about = "Files in use that no other undrained node has verified"});
}

struct NodeEvacuation {
  static constexpr std::string_view kExample = R"({"dry_run": true})";

  bool dry_run = false;
};

void ListApiFields(NodeEvacuation& request, auto field) {
  field("dry_run", request.dry_run, {.about = "Validate the request without changing anything"});
}

struct MoveView {
  static constexpr std::string_view kSchema = "Move";
  static constexpr std::string_view kExample =
      R"({"uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "name": "db", "namespace": "team1",
          "node": "n2", "restarts_guest": true})";

  std::string uuid = {};
  std::string name = {};
  std::string name_space = {};
  std::optional<std::string> node = {};
  bool restarts_guest = false;
  std::optional<std::string> reason = {};
};

void ListApiFields(MoveView& view, auto field) {
  field("uuid", view.uuid, {});
  field("name", view.name, {});
  field("namespace", view.name_space, {});
  field("node", view.node, {.about = "Where it moves; null if it stays"});
  field("restarts_guest", view.restarts_guest, {});
  field("reason", view.reason, {.about = "Why it stays"});
}

struct NodeRecovery {
  static constexpr std::string_view kExample = R"({"rebuild": false, "dry_run": true})";

  bool rebuild = false;
  bool dry_run = false;
};

void ListApiFields(NodeRecovery& request, auto field) {
  field("rebuild", request.rebuild,
        {.about = "Give fresh disks to the instances that cannot be restored. Otherwise they are "
                  "only listed"});
  field("dry_run", request.dry_run, {.about = "Validate the request without changing anything"});
}

enum class RecoveryAction : std::uint8_t { kRestore, kRebuild };

constexpr auto NamesOf(RecoveryAction /*any*/) {
  return std::to_array<Named<RecoveryAction>>(
      {{RecoveryAction::kRestore, "restore"}, {RecoveryAction::kRebuild, "rebuild"}});
}

struct RecoveryView {
  static constexpr std::string_view kSchema = "Recovery";
  static constexpr std::string_view kExample =
      R"({"uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "name": "db", "namespace": "team1",
          "action": "restore", "snapshot": "nightly", "snapshot_at": 1700000000.5, "node": "n2"})";

  std::string uuid = {};
  std::string name = {};
  std::string name_space = {};
  RecoveryAction action = RecoveryAction::kRebuild;
  std::optional<std::string> snapshot = {};
  std::optional<double> snapshot_at = {};
  std::optional<std::string> successor = {};
  std::optional<std::string> node = {};
  std::optional<std::string> error = {};
};

void ListApiFields(RecoveryView& view, auto field) {
  field("uuid", view.uuid, {});
  field("name", view.name, {});
  field("namespace", view.name_space, {});
  field("action", view.action, {});
  field("snapshot", view.snapshot,
        {.about = "Its newest restorable snapshot, or the disks that its last move has left, if "
                  "they are newer"});
  field("snapshot_at", view.snapshot_at, {.about = "In seconds since the epoch"});
  field("successor", view.successor,
        {.about = "Its new UUID; null in a dry run, or if it stays as it is"});
  field("node", view.node, {.about = "Its new node"});
  field("error", view.error, {.about = "Why it cannot be recovered now"});
}

struct NodeDeletion {
  static constexpr std::string_view kExample = R"({"force": false})";

  bool force = false;
};

void ListApiFields(NodeDeletion& request, auto field) {
  field("force", request.force,
        {.about = "Delete it even if it has the last copy of a file. Not needed for a lost node"});
}

}  // namespace sf
