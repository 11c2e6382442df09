// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/change.h"
#include "node/types/field.h"
#include "node/types/instance.h"
#include "node/types/metadata.h"
#include "node/types/scope.h"
#include "node/types/update.h"

namespace sf {

struct PlacementView {
  static constexpr std::string_view kSchema = "Placement";
  static constexpr std::string_view kExample =
      R"({"node": "n1", "filters": [{"filter": "state", "left_over": 1, "nodes": ["n1"]}],
          "left_out": [{"node": "n2", "filter": "cpus", "why": "0 of 32 cpus are free"}],
          "ranked": [{"node": "n1", "why": "91 % of its memory left", "affinity": 0,
          "images_cached": 1, "room_percent": 91}]})";

  std::string node = {};
  nlohmann::json filters = nlohmann::json::array();
  nlohmann::json left_out = nlohmann::json::array();
  nlohmann::json ranked = nlohmann::json::array();
};

void ListApiFields(PlacementView& view, auto field) {
  field("node", view.node, {});
  field("filters", view.filters, {}, DescribedAs<std::vector<JsonObject>>());
  field("left_out", view.left_out, {}, DescribedAs<std::vector<JsonObject>>());
  field("ranked", view.ranked, {.about = "Best first"}, DescribedAs<std::vector<JsonObject>>());
}

struct NewInstanceRequest : InstanceCreate {
  using DryRunAnswer = PlacementView;

  bool dry_run = false;
  bool password = false;
  bool unique_name = false;
};

void ListApiFields(NewInstanceRequest& request, auto field) {
  ListApiFields(static_cast<InstanceCreate&>(request), field);
  field("dry_run", request.dry_run,
        {.about = "Validate the request without creating anything. The response is a Placement"});
  field("password", request.password,
        {.about = "Generate a password, which cloud-init sets for the image's default user. It is "
                  "shown only in the response to this request"});
  field("unique_name", request.unique_name,
        {.about = "Return 409 if another instance has the name. A request with image always does"});
}

struct InstanceUpdate : Update<InstanceCreate> {
  static constexpr std::string_view kSchema = "InstanceUpdate";

  bool purge = false;
  bool restart = false;
};

void ListApiFields(InstanceUpdate& request, auto field) {
  ListApiFields(static_cast<Update<InstanceCreate>&>(request), field);
  field("purge", request.purge, kPurgeOfReplacement);
  field("restart", request.restart,
        {.about = "Allow a restart with the same disks, if only cpus, memory, devices, network, "
                  "placed_on, the sizes of disks and added blank disks need one. It comes before "
                  "replace"});
}

struct DiskGrowth {
  static constexpr std::string_view kSchema = "DiskGrowth";
  static constexpr std::string_view kExample = R"({"device": "vdc", "size": 200})";

  std::optional<std::string> device = {};
  std::int64_t size_gb = 0;
};

void ListApiFields(DiskGrowth& growth, auto field) {
  field("device", growth.device, {.about = "Default: the first disk"});
  field("size", growth.size_gb,
        {.about = "In GB", .required = true, .least = 1, .most = kMaxDiskGb});
}

struct BlankDiskCreate {
  static constexpr std::string_view kSchema = "BlankDiskCreate";
  static constexpr std::string_view kExample = R"({"size": 50})";

  std::int64_t size_gb = 0;
};

void ListApiFields(BlankDiskCreate& disk, auto field) {
  field("size", disk.size_gb, {.about = "In GB", .required = true, .least = 1, .most = kMaxDiskGb});
}

struct InstanceSet {
  static constexpr std::string_view kSchema = "InstanceSet";
  static constexpr std::string_view kExample =
      R"({"memory": 2048, "disk_sizes": [{"size": 20}], "add_disks": [{"size": 50}]})";

  std::optional<std::string> name = {};
  std::optional<std::int64_t> cpus = {};
  std::optional<std::int64_t> memory_mb = {};
  std::vector<DiskGrowth> disk_sizes = {};
  std::vector<BlankDiskCreate> add_disks = {};
  std::optional<std::vector<std::string>> devices = {};
  std::optional<std::vector<InterfaceCreate>> interfaces = {};
  std::optional<std::string> placed_on = {};
  bool unpin = false;
  bool dry_run = false;
};

void ListApiFields(InstanceSet& request, auto field) {
  field("name", request.name, {});
  field("cpus", request.cpus, {.least = 1, .most = kMaxCpus});
  field("memory", request.memory_mb,
        {.about = "In MB", .least = kLeastMemoryMb, .most = kMaxMemoryMb});
  field("disk_sizes", request.disk_sizes, {.about = "A disk can only grow", .most_entries = 24});
  field("add_disks", request.add_disks, {.most_entries = 24});
  field("devices", request.devices, {.about = "All its PCI devices", .most_entries = 16});
  field("network", request.interfaces,
        {.about = "All its interfaces. Those that stay keep their addresses and ports",
         .most_entries = kMaxInterfaces});
  field("placed_on", request.placed_on, {.about = "Pin it to this node, and move it there"});
  field("unpin", request.unpin, {.about = "Let it run on any node"});
  field("dry_run", request.dry_run, {.about = "Validate the request without changing anything"});
}

inline constexpr FieldRules kPurgeOfDeletion = {
    .about = "Erase the disks at once instead of keeping them for an undo",
    .omitted_if_unset = true};

struct InstanceDelete : Scope {
  bool purge = false;
};

void ListApiFields(InstanceDelete& request, auto field) {
  ListApiFields(static_cast<Scope&>(request), field);
  field("purge", request.purge, kPurgeOfDeletion);
}

struct DeleteAllInstancesRequest : DeleteAllRequest {
  bool purge = false;
};

void ListApiFields(DeleteAllInstancesRequest& request, auto field) {
  ListApiFields(static_cast<DeleteAllRequest&>(request), field);
  field("purge", request.purge, kPurgeOfDeletion);
}

/// An empty name or tag matches nothing, so that an unset variable in a script does not select all.
struct InstanceQuery : ListQuery {
  std::optional<std::string> name = {};
  std::optional<std::string> tag = {};
};

void ListApiFields(InstanceQuery& request, auto field) {
  ListApiFields(static_cast<ListQuery&>(request), field);
  field("name", request.name,
        {.about = "Only instances with this name", .is_name = true, .keeps_empty_text = true});
  field("tag", request.tag,
        {.about = "Only instances with this entry in the metadata tags", .keeps_empty_text = true});
}

struct InstanceRebuild {
  static constexpr std::string_view kExample = R"({"memory": 2048})";
  using DryRunAnswer = ChangeView;

  std::optional<std::string> image = {};
  std::optional<std::int64_t> cpus = {};
  std::optional<std::int64_t> memory = {};
  bool purge = false;
  bool dry_run = false;
};

void ListApiFields(InstanceRebuild& request, auto field) {
  field("image", request.image, {.about = "A different base image for the first disk"});
  field("cpus", request.cpus, {.least = 1, .most = kMaxCpus});
  field("memory", request.memory, {.about = "MB", .least = 1, .most = kMaxMemoryMb});
  field("purge", request.purge, kPurgeOfReplacement);
  field("dry_run", request.dry_run,
        {.about = "Validate the request without changing anything. The response is a Change"});
}

struct DeadlineRequest {
  static constexpr std::string_view kExample = R"({"delete_after": 86400})";

  std::optional<std::int64_t> delete_after = {};
};

void ListApiFields(DeadlineRequest& request, auto field) {
  field("delete_after", request.delete_after,
        {.required = true, .least = 0, .most = kLongestLifetimeS, .keeps_null = true});
}

struct InterfaceAdd {
  static constexpr std::string_view kExample =
      R"({"network": {"network_uuid": "back", "address": "10.1.0.20"}})";

  InterfaceCreate network = {};
};

void ListApiFields(InterfaceAdd& request, auto field) {
  field("network", request.network, {.required = true});
}

struct ConsoleQuery {
  std::int64_t length = 10240;
  bool mark_boot = false;
};

void ListApiFields(ConsoleQuery& request, auto field) {
  field("length", request.length, {.about = "Number of bytes; -1 for all", .least = -1});
  field("mark_boot", request.mark_boot,
        {.about = "Insert a line for human readers where the present boot begins"});
}

struct TicketRequest {
  static constexpr std::string_view kExample = R"({"to": "tcp/22"})";

  std::string to = {};
  bool take = false;
};

void ListApiFields(TicketRequest& request, auto field) {
  field("to", request.to,
        {.about = "console, screen (VNC), or tcp/PORT; tcp/PORT@NETWORK if it has several networks",
         .required = true});
  field("take", request.take,
        {.about =
             "Take over the console from its current user. Without this, a 409 names that user"});
}

struct TicketView {
  static constexpr std::string_view kExample =
      R"({"path": "/streams/eyJhZGRyZXNz…", "expires_in": 30})";

  std::string path = {};
  std::int64_t expires_in = 0;
};

void ListApiFields(TicketView& view, auto field) {
  field("path", view.path, {});
  field("expires_in", view.expires_in, {.about = "In seconds"});
}

struct DryRunRequest {
  static constexpr std::string_view kExample =
      R"({"steps": [{"kind": "network", "request": {"name": "back", "netblock": "auto"}}]})";

  std::vector<DryRunStep> steps = {};
};

void ListApiFields(DryRunRequest& request, auto field) {
  field("steps", request.steps, {.required = true});
}

}  // namespace sf
