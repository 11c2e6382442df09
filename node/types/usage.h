// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"

namespace sf {

struct DiskUsageView {
  static constexpr std::string_view kSchema = "DiskUsage";
  static constexpr std::string_view kExample =
      R"({"device": "vda", "allocated": 1073741824, "capacity": 8589934592})";

  std::string device = {};
  std::int64_t allocated = 0;
  std::int64_t capacity = 0;
};

void ListApiFields(DiskUsageView& view, auto field) {
  field("device", view.device, {});
  field("allocated", view.allocated,
        {.about = "Bytes that its file takes on the node, without the disk's image"});
  field("capacity", view.capacity, {.about = "The disk size that the guest sees, in bytes"});
}

struct PresentUsageView {
  static constexpr std::string_view kSchema = "PresentUsage";
  static constexpr std::string_view kExample =
      R"({"uuid": "9f7ca2b3-2840-4363-a11c-06ec5173b776", "name": "web1", "namespace": "team1",
          "node": "sf-2", "cpus": 1, "memory": 256, "busy_cpus": 0.978, "guest_memory": 94371840,
          "disk_rate": 1056768})";

  std::string uuid = {};
  std::string name = {};
  std::string name_space = {};
  std::string node = {};
  std::int64_t cpus = 0;
  std::int64_t memory = 0;
  std::optional<double> busy_cpus = {};
  std::optional<std::int64_t> guest_memory = {};
  std::optional<std::int64_t> disk_rate = {};
  std::vector<DiskUsageView> disks = {};
};

void ListApiFields(PresentUsageView& view, auto field) {
  field("uuid", view.uuid, {});
  field("name", view.name, {});
  field("namespace", view.name_space, {});
  field("node", view.node, {});
  field("cpus", view.cpus, {.about = "The number of CPUs"});
  field("memory", view.memory, {.about = "Its memory size in MB"});
  field("busy_cpus", view.busy_cpus,
        {.about = "Null before the first sample, or if its node is not responding"});
  field("guest_memory", view.guest_memory,
        {.about = "Bytes of memory in use (not available) in the guest; also null if the guest "
                  "does not report it"});
  field("disk_rate", view.disk_rate,
        {.about = "Bytes per second that it reads from and writes to its disks"});
  field("disks", view.disks, {.about = "Without CDs; empty before the first sample"});
}

struct UsageView {
  static constexpr std::string_view kSchema = "Usage";
  static constexpr std::string_view kExample =
      R"({"at": [1766188800, 1766188820], "cpus": [0.031, 0.978],
          "memory": [268435456, 271581184], "guest_memory": [null, 94371840],
          "disk_read": [0, 1048576], "disk_written": [4096, 8192], "received": [120, 98304],
          "sent": [60, 4096]})";

  std::vector<std::int64_t> at = {};
  std::vector<double> cpus = {};
  std::vector<std::int64_t> memory = {};
  std::vector<std::optional<std::int64_t>> guest_memory = {};
  std::vector<std::int64_t> disk_read = {};
  std::vector<std::int64_t> disk_written = {};
  std::vector<std::int64_t> received = {};
  std::vector<std::int64_t> sent = {};
};

void ListApiFields(UsageView& view, auto field) {
  field("at", view.at,
        {.about =
             "The end of each sample, in seconds since the epoch; all lists have the same length"});
  field("cpus", view.cpus, {.about = "Number of busy CPUs"});
  field("memory", view.memory, {.about = "Bytes of host memory"});
  field("guest_memory", view.guest_memory,
        {.about = "Bytes in use (not available) in the guest; null if it does not report them, and "
                  "for a node"});
  field("disk_read", view.disk_read, {.about = "In bytes per second, like the remaining fields"});
  field("disk_written", view.disk_written, {});
  field("received", view.received, {});
  field("sent", view.sent, {});
}

}  // namespace sf
