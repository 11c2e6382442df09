// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/types/change.h"
#include "node/types/field.h"
#include "node/types/instance.h"
#include "node/types/scope.h"

// The disks of a deleted or replaced instance stay on its node for UNDO_TIME.
namespace sf {

/// A namespace keeps at most this many sets of disks on a node.
inline constexpr std::int64_t kMaxKeptDiskSets = 20;

struct KeptDisksQuery : ListScope {
  std::optional<std::string> instance = {};
};

void ListApiFields(KeptDisksQuery& request, auto field) {
  ListApiFields(static_cast<ListScope&>(request), field);
  field("instance", request.instance,
        {.about = "Only the disks of the instance with this name or UUID. A name also covers the "
                  "deleted instances that had it"});
}

struct KeptDisksView {
  static constexpr std::string_view kSchema = "KeptDisks";
  static constexpr std::string_view kExample =
      R"({"uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "name": "replaced-20270108-141503",
          "instance_name": "db", "namespace": "team1", "node": "sf-2", "kept_at": 1799417703.5,
          "kept_until": 1799504103.5, "seconds_left": 86340, "disk_total": 8})";

  std::string uuid;
  std::string name;
  std::string instance_name;
  std::string name_space;
  std::optional<std::string> current_instance_uuid;
  std::string node;
  double kept_at = 0;
  double kept_until = 0;
  std::int64_t seconds_left = 0;
  std::int64_t disk_total_gb = 0;
  std::optional<std::string> lab_file;
  bool is_lab_deleted = false;
};

void ListApiFields(KeptDisksView& view, auto field) {
  field("uuid", view.uuid, {.about = "The UUID that the instance had with these disks"});
  field("name", view.name, {.about = "deleted- or replaced-, and the time in UTC"});
  field("instance_name", view.instance_name, {});
  field("namespace", view.name_space, {});
  field("current_instance_uuid", view.current_instance_uuid,
        {.about = "The instance that a restore would replace; null if it would create one"});
  field("node", view.node, {.about = "The node that has the disks"});
  field("kept_at", view.kept_at,
        {.about = "When the instance was deleted or replaced, in seconds since the epoch"});
  field("kept_until", view.kept_until,
        {.about = "When the node erases the disks, unless it needs their space earlier"});
  field("seconds_left", view.seconds_left, {.about = "The time until then"});
  field("disk_total", view.disk_total_gb, {.about = "The GB that a restore needs of the quota"});
  field("lab_file", view.lab_file, {.about = "The lab file that owned the instance"});
  field("lab_deleted", view.is_lab_deleted,
        {.about = "Whether that lab has since been deleted as a whole, or has expired"});
}

struct LabDeletion : Scope {
  static constexpr std::string_view kSchema = "LabDeletion";
  static constexpr std::string_view kExample = R"({"name": "preview"})";

  std::string name = {};
};

void ListApiFields(LabDeletion& request, auto field) {
  field("name", request.name, {.about = "The name of the lab file", .required = true});
  ListApiFields(static_cast<Scope&>(request), field);
}

struct KeptDisksRestore {
  static constexpr std::string_view kSchema = "KeptDisksRestore";
  static constexpr std::string_view kExample = R"({"replace": true})";
  using DryRunAnswer = ChangeView;

  bool replace = false;
  bool purge = false;
  std::optional<std::string> name;
  std::optional<std::int64_t> cpus;
  std::optional<std::int64_t> memory_mb;
  bool stopped = false;
  bool dry_run = false;
};

void ListApiFields(KeptDisksRestore& request, auto field) {
  field("replace", request.replace, {.about = "Allow the restore if the instance exists"});
  field("purge", request.purge, kPurgeOfReplacement);
  field("name", request.name, {.about = "A new name for an instance that was deleted"});
  field("cpus", request.cpus, {.about = "Default: as it had", .least = 1, .most = kMaxCpus});
  field("memory", request.memory_mb,
        {.about = "In MB; default: as it had", .least = kLeastMemoryMb, .most = kMaxMemoryMb});
  field("stopped", request.stopped, {.about = "Leave the instance powered off"});
  field("dry_run", request.dry_run,
        {.about = "Validate the request without changing anything. The response is a Change"});
}

}  // namespace sf
