// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/instance.h"
#include "node/types/interface.h"
#include "node/types/login.h"
#include "node/types/metadata.h"
#include "node/types/port.h"
#include "node/types/restart.h"

namespace sf {

/// Describes a disk as the guest sees it.
struct DiskView {
  static constexpr std::string_view kSchema = "Disk";
  static constexpr std::string_view kExample =
      R"({"device": "vda", "bus": "virtio", "type": "disk", "size": 8,
          "blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03"})";

  std::string device;
  std::string bus;
  std::string type;
  std::int64_t size_gb = 0;
  std::optional<std::string> blob_uuid;
  bool snapshot_ignores = false;
  std::optional<std::string> image = {};
};

void ListApiFields(DiskView& disk, auto field) {
  field("device", disk.device, {});
  field("bus", disk.bus, {});
  field("type", disk.type, {.about = "disk or cdrom"});
  field("size", disk.size_gb, {.about = "GB"});
  field("blob_uuid", disk.blob_uuid, {.about = "The blob that the disk was created from"});
  field("snapshot_ignores", disk.snapshot_ignores, {});
  field("image", disk.image,
        {.about = "The full name of the label or upload that its base resolved to. A rebuild uses "
                  "this name",
         .omitted_if_unset = true});
}

/// Describes an instance as the API shows it.
struct InstanceView : InstanceSettings {
  static constexpr std::string_view kSchema = "Instance";
  static constexpr std::string_view kExample =
      R"j({"uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "name": "web1", "namespace": "team1",
          "cpus": 1, "memory": 256, "disk_spec": [{"base": "http://images/tiny.qcow2", "size": 8,
          "type": "disk"}], "disks": [{"device": "vda", "bus": "virtio", "type": "disk",
          "size": 8, "blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03"}],
          "video": {"model": "cirrus", "memory": 16384, "vdi": "spice"}, "machine_type": "pc",
          "configdrive": "openstack-disk", "side_channels": ["sf-agent"],
          "agent_state": "not ready (no contact)", "node": "sf-2", "power_state": "on",
          "state": "created", "spare_disk": 0, "console_port": 31234, "vdi_port": 31235,
          "version": 13})j";

  std::string uuid;
  std::string name;
  std::string name_space;
  std::vector<DiskSpec> disk_spec;
  std::vector<DiskView> disks;
  std::vector<InterfaceView> interfaces;
  std::string machine_type;
  std::int64_t disk_total_gb = 0;
  bool has_agent = false;
  bool has_password = false;
  std::optional<std::string> password;
  std::optional<LoginView> login;
  std::string agent_state;
  std::optional<double> agent_start_time;
  std::optional<double> agent_system_boot_time;
  std::string node;
  PowerState power_state = PowerState::kInitial;
  InstanceState state = InstanceState::kInitial;
  InstanceStatus status = InstanceStatus::kStarting;
  std::optional<std::string> error_message;
  std::int64_t delete_after_s = 0;
  std::optional<double> delete_at;
  bool lease = false;
  std::optional<int> console_port;
  std::optional<int> vdi_port;
  std::optional<int> vdi_tls_port;
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t version = 0;
  std::optional<std::string> requested_placement;
  std::optional<std::string> group_uuid;
  std::vector<InstancePortView> group_ports;
  std::optional<std::string> replaces;
  std::optional<std::string> waits_for_node;
  std::optional<double> undo_until;
  std::optional<double> created_at;
  std::optional<std::string> created_by;
  std::optional<double> stop_at;
  std::optional<SnapshotScheduleView> snapshots;
  std::optional<RestartView> restart;
  std::vector<std::string> former_uuids;
};

void ListDeletionFields(InstanceView& view, auto field) {
  field("delete_after", view.delete_after_s, {.about = "As in its request"});
  field("delete_at", view.delete_at,
        {.about = "When it will be deleted, by its own deadline or that of its lab file, in "
                  "seconds since the epoch; null: only on request"});
  field("lease", view.lease, {.about = "Whether it is deleted if its lease is not renewed"});
}

void ListPendingFields(InstanceView& view, auto field) {
  field("stop_at", view.stop_at,
        {.about = "When it will be stopped, in seconds since the epoch; see stop_after of its "
                  "namespace",
         .omitted_if_unset = true});
  field("snapshots", view.snapshots,
        {.about = "The schedule of its snapshots, if it has one", .omitted_if_unset = true});
  field("restart", view.restart,
        {.about = "The resize or move that is under way, or the last one if it has failed",
         .omitted_if_unset = true});
  field("former_uuids", view.former_uuids,
        {.about = "The UUIDs that it had before its resizes and moves. They still find it",
         .omitted_if_unset = true});
}

void ListApiFields(InstanceView& view, auto field) {
  field("uuid", view.uuid, {});
  field("name", view.name, {});
  field("namespace", view.name_space, {});
  ListApiFields(static_cast<InstanceSettings&>(view), field);
  field("disk_spec", view.disk_spec, {.about = "The disks as requested"});
  field("disks", view.disks, {.about = "The disks as the guest sees them"});
  field("disk_total", view.disk_total_gb,
        {.about = "The GB that its disks count against the quota"});
  field("interfaces", view.interfaces, {});
  field("machine_type", view.machine_type, {.about = "pc or q35; virt on arm64"});
  field("has_agent", view.has_agent, {.about = "Whether its config drive has the agent"});
  field("has_password", view.has_password,
        {.about = "Whether a node has generated a password for it"});
  field(
      "password", view.password,
      {.about = "Only in the response to the request that asked for it", .omitted_if_unset = true});
  field("login", view.login, {.about = "Null before it starts"});
  field("agent_state", view.agent_state,
        {.about = "ready, ready (degraded), or not ready with the reason"});
  field("agent_start_time", view.agent_start_time, {});
  field("agent_system_boot_time", view.agent_system_boot_time, {});
  field("node", view.node, {});
  field("power_state", view.power_state, {.about = "initial before the first start"});
  field("state", view.state, {});
  field("status", view.status,
        {.about = "The state and the power state as one human-readable word"});
  field("error_message", view.error_message, {.about = "Why the state is error"});
  ListDeletionFields(view, field);
  field("console_port", view.console_port,
        {.about = "TCP port of the serial console; 0 unless its node has CONSOLE_ADDRESS"});
  field("vdi_port", view.vdi_port, {});
  field("vdi_tls_port", view.vdi_tls_port, {});
  field("metadata", view.metadata, {}, DescribedAs<MetadataView>());
  field("version", view.version, {});
  field("requested_placement", view.requested_placement,
        {.about = "The placed_on of its request", .omitted_if_unset = true});
  field("group_uuid", view.group_uuid,
        {.about = "Its group, if it is in one", .omitted_if_unset = true});
  field("group_ports", view.group_ports,
        {.about = "In a GET: the ports that its group has published", .omitted_if_unset = true});
  field("replaces", view.replaces,
        {.about = "The UUID that it had before its last rebuild", .omitted_if_unset = true});
  field("undo_until", view.undo_until,
        {.about = "Until when its deletion or last replacement can be undone, like delete_at",
         .omitted_if_unset = true});
  field("waits_for_node", view.waits_for_node,
        {.about = "The node that has yet to stop the instance that this one replaces",
         .omitted_if_unset = true});
  field("created_at", view.created_at,
        {.about = "When it was first created, in seconds since the epoch; rebuilds and restores "
                  "keep it. Null if an older release did not record it"});
  field("created_by", view.created_by,
        {.about = "The key that created it, as NAMESPACE/KEY, or a part of the cluster; likewise"});
  ListPendingFields(view, field);
}

}  // namespace sf
