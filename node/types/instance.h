// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"
#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/interface.h"
#include "node/types/metadata.h"
#include "node/types/snapshot_schedule.h"

namespace sf {

inline constexpr std::int64_t kMaxCpus = 1024;
inline constexpr std::int64_t kMaxMemoryMb = 16 << 20;
inline constexpr std::int64_t kMaxDiskGb = std::int64_t{64} << 10;
inline constexpr std::int64_t kLongestLifetimeS = std::int64_t{10} * 366 * 24 * 3600;
/// A new deadline that is nearer than this counts as the loss of the disks, because nobody could
/// undo it in time.
inline constexpr std::int64_t kShortestNoticeS = 60;
/// A request for less memory needs `force`, because its author has probably mistaken the unit.
inline constexpr std::int64_t kLeastMemoryMb = 16;
/// The first disk of a request with `image` is this much larger than the image.
inline constexpr std::int64_t kSpareDiskGb = 8;

/// node/store/instances/instance_states.cc has the table of all transitions between these states.
enum class InstanceState : std::uint8_t {
  kInitial,
  kCreating,
  kCreated,
  kDeleteWait,
  kDeleted,
  kError
};

constexpr auto NamesOf(InstanceState /*any*/) {
  return std::to_array<Named<InstanceState>>({{InstanceState::kInitial, "initial"},
                                              {InstanceState::kCreating, "creating"},
                                              {InstanceState::kCreated, "created"},
                                              {InstanceState::kDeleteWait, "delete-wait"},
                                              {InstanceState::kDeleted, "deleted"},
                                              {InstanceState::kError, "error"}});
}

constexpr bool IsEnding(InstanceState state) {
  return state == InstanceState::kDeleteWait || state == InstanceState::kDeleted;
}

constexpr bool IsUnderConstruction(InstanceState state) {
  return state == InstanceState::kInitial || state == InstanceState::kCreating;
}

/// Only rows have kUnknown, so it has no name in the API: a group's member was on in a restored
/// backup, and its node has not confirmed that yet.
enum class PowerState : std::uint8_t { kInitial, kOn, kOff, kPaused, kCrashed, kUnknown };

constexpr auto NamesOf(PowerState /*any*/) {
  return std::to_array<Named<PowerState>>({{PowerState::kInitial, "initial"},
                                           {PowerState::kOn, "on"},
                                           {PowerState::kOff, "off"},
                                           {PowerState::kPaused, "paused"},
                                           {PowerState::kCrashed, "crashed"}});
}

/// Combines the state and the power state into one word for people.
enum class InstanceStatus : std::uint8_t {
  kStarting,
  kRunning,
  kPaused,
  kOff,
  kFailed,
  kDeleting,
  kDeleted
};

constexpr auto NamesOf(InstanceStatus /*any*/) {
  return std::to_array<Named<InstanceStatus>>({{InstanceStatus::kStarting, "starting"},
                                               {InstanceStatus::kRunning, "running"},
                                               {InstanceStatus::kPaused, "paused"},
                                               {InstanceStatus::kOff, "off"},
                                               {InstanceStatus::kFailed, "failed"},
                                               {InstanceStatus::kDeleting, "deleting"},
                                               {InstanceStatus::kDeleted, "deleted"}});
}

/// `has_error` is true if the instance has an error message.
InstanceStatus StatusOf(InstanceState state, PowerState power, bool has_error);

// Clients compare the agent_state of an instance with these values.
inline constexpr const char* kAgentNoContact = "not ready (no contact)";
inline constexpr const char* kAgentStopped = "not ready (agent stopped)";
inline constexpr const char* kAgentDegraded = "ready (degraded)";

enum class ConfigDrive : std::uint8_t { kOpenstackDisk, kNone };

constexpr auto NamesOf(ConfigDrive /*any*/) {
  return std::to_array<Named<ConfigDrive>>(
      {{ConfigDrive::kOpenstackDisk, "openstack-disk"}, {ConfigDrive::kNone, "none"}});
}

enum class ScreenProtocol : std::uint8_t { kSpice, kVnc, kSpiceconcurrent };

constexpr auto NamesOf(ScreenProtocol /*any*/) {
  return std::to_array<Named<ScreenProtocol>>(
      {{ScreenProtocol::kSpice, "spice"},
       {ScreenProtocol::kVnc, "vnc"},
       {ScreenProtocol::kSpiceconcurrent, "spiceconcurrent"}});
}

/// Describes a disk as its owner requested it. An unset field was null in the request, and is null
/// in the answer: clients compare the two to decide whether an instance has changed.
struct DiskSpec {
  static constexpr std::string_view kSchema = "DiskCreate";
  static constexpr std::string_view kExample =
      R"({"base": "http://example.com/debian.qcow2", "size": 8, "bus": null, "type": "disk"})";

  std::optional<std::string> base = {};
  std::optional<std::string> bus = {};
  std::optional<std::int64_t> size_gb = {};
  std::optional<std::string> type = {};
};

void ListApiFields(DiskSpec& disk, auto field) {
  field("base", disk.base, {.about = "The image; null for a blank disk", .keeps_empty_text = true});
  field("size", disk.size_gb,
        {.about = "In GB; default: the size of the image", .least = 0, .most = kMaxDiskGb});
  field("bus", disk.bus,
        {.about = "virtio (default), scsi, sata or usb", .keeps_empty_text = true});
  field("type", disk.type, {.about = "disk (default) or cdrom", .keeps_empty_text = true});
}

struct VideoSpec {
  static constexpr std::string_view kSchema = "VideoCreate";
  static constexpr std::string_view kExample =
      R"({"model": "cirrus", "memory": 16384, "vdi": "spice"})";

  std::string model = "cirrus";
  std::int64_t memory_kib = 16384;
  ScreenProtocol vdi = ScreenProtocol::kSpice;
};

void ListApiFields(VideoSpec& video, auto field) {
  field("model", video.model,
        {.about = "cirrus, vga, qxl, virtio or bochs. On arm64, cirrus means virtio",
         .required = true});
  field("memory", video.memory_kib,
        {.about = "KiB", .required = true, .least = 1024, .most = 1 << 20});
  field("vdi", video.vdi, {});
}

/// These fields have one name in the request, in the database and in the answer. A change of any of
/// them replaces the instance.
struct InstanceSettings {
  std::int64_t cpus = 1;
  std::int64_t memory_mb = 1024;
  std::optional<std::string> ssh_key;
  std::optional<std::string> user_data;
  VideoSpec video;
  bool uefi = false;
  bool secure_boot = false;
  std::optional<std::string> nvram_template;
  std::optional<std::string> tpm_template;
  ConfigDrive config_drive = ConfigDrive::kOpenstackDisk;
  std::vector<std::string> side_channels = {"sf-agent"};
  std::int64_t spare_disk_gb = 0;
  std::vector<std::string> devices;
  bool windows = false;
  // If one of these is unset, a new instance gets the default, and an existing one matches.
  std::optional<bool> agent;
  std::optional<bool> hyperv;

  bool has_config_drive() const { return config_drive != ConfigDrive::kNone; }
  /// Returns whether its machine must have PCI Express, which a pc lacks.
  bool needs_pci_express() const { return secure_boot || windows || !devices.empty(); }
};

void ListApiFields(InstanceSettings& settings, auto field) {
  field("cpus", settings.cpus, {.about = "Required without image", .least = 1, .most = kMaxCpus});
  field("memory", settings.memory_mb,
        {.about = "In MB; required without image", .least = 1, .most = kMaxMemoryMb});
  field("ssh_key", settings.ssh_key, {.about = "Public keys, one per line"});
  field("user_data", settings.user_data, {.about = "base64; for cloud-init"});
  field("video", settings.video, {});
  field("uefi", settings.uefi,
        {.about =
             "If a request leaves it out, it becomes true when the node finds that the first disk "
             "has an EFI partition and no BIOS boot code. On arm64, all guests boot with UEFI"});
  field("secure_boot", settings.secure_boot, {.about = "Requires uefi"});
  field("nvram_template", settings.nvram_template,
        {.about = "label:NAME or sf://blob/UUID; requires uefi"});
  field("tpm_template", settings.tpm_template,
        {.about =
             "The state that its TPM begins with: label:NAME or sf://blob/UUID; requires windows"});
  field("configdrive", settings.config_drive, {});
  field("side_channels", settings.side_channels,
        {.about = "sf-agent is the agent's channel", .most_entries = 8});
  field(
      "spare_disk", settings.spare_disk_gb,
      {.about = "GB to add to the image size for the first disk, if that disk has no size. A saved "
                "or built image already includes the default of 8, so it gets only another value",
       .least = 0,
       .most = kMaxDiskGb});
  field("devices", settings.devices,
        {.about = "PCI devices to pass through, each as a vendor and product ID: 10de:2684",
         .most_entries = 16});
  field("windows", settings.windows,
        {.about = "Add a TPM. Unless the request says otherwise, the instance also gets secure "
                  "boot, hyperv, SATA disks, e1000e NICs and a VGA card, and no agent"});
  field("agent", settings.agent,
        {.about = "Whether cloud-init starts the agent from the config drive. If unset, a new "
                  "instance gets it unless GUEST_AGENT is off, and an existing one is unchanged"});
  field("hyperv", settings.hyperv,
        {.about = "Whether Hyper-V enlightenments are enabled, for Windows. If unset, a new "
                  "instance has none, and an existing one is unchanged"});
}

/// Holds the part of a request that all members of a group have in common.
struct MemberCreate : InstanceSettings {
  static constexpr std::string_view kSchema = "MemberCreate";
  static constexpr std::string_view kExample =
      R"({"cpus": 1, "memory": 1024, "disk": [{"base": "http://example.com/debian.qcow2",
          "size": 8}]})";

  std::optional<std::string> image;
  std::vector<DiskSpec> disks;
  std::vector<InterfaceCreate> interfaces;
  bool force = false;
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t delete_after_s = 0;
};

void ListApiFields(MemberCreate& request, auto field) {
  field("image", request.image,
        {.about = "Shorthand for the image of the first disk. It also adds spare disk space and "
                  "the network named default, unless the request specifies them"});
  ListApiFields(static_cast<InstanceSettings&>(request), field);
  field("disk", request.disks,
        {.about = "Required without image; with image, the additional disks", .most_entries = 24});
  field("network", request.interfaces, {.most_entries = kMaxInterfaces});
  field("force", request.force, {.about = "Allow less than 16 MB of memory"});
  field("metadata", request.metadata, {.about = "tags and affinity influence placement"},
        DescribedAs<JsonObject>());
  field("delete_after", request.delete_after_s,
        {.about = "Delete it after this many seconds; 0: never",
         .least = 0,
         .most = kLongestLifetimeS});
}

struct InstanceCreate : MemberCreate {
  static constexpr std::string_view kSchema = "InstanceCreate";
  static constexpr std::string_view kExample = R"({"name": "web1", "cpus": 1, "memory": 256,
          "disk": [{"base": "http://example.com/debian.qcow2", "size": 8}],
          "network": [{"network_uuid": "front", "address": "10.0.0.20", "float": true}],
          "metadata": {"tags": ["web"]}})";

  std::string name;
  std::optional<std::string> name_space;
  std::optional<std::string> placed_on;
  bool lease = false;
  std::vector<InstancePortCreate> ports;
  std::optional<SnapshotScheduleRequest> snapshots;
};

void ListApiFields(InstanceCreate& request, auto field) {
  field("name", request.name,
        {.about = "A host name without dots (RFC 1123) that is not a UUID", .required = true});
  field("namespace", request.name_space, {.about = "Default: your own"});
  ListApiFields(static_cast<MemberCreate&>(request), field);
  field("placed_on", request.placed_on, {.about = "The name of a node"});
  field("lease", request.lease, {.about = "Delete it if its lease is not renewed for 90 s"});
  field("ports", request.ports,
        {.about = "The ports to publish", .most_entries = kMaxInterfaces * kMaxPorts});
  field("snapshots", request.snapshots,
        {.about = "The schedule of its snapshots. A change without it ends the schedule of an "
                  "earlier request, but not one that was set by itself"});
}

// Windows has drivers for these models.
inline constexpr const char* kWindowsVideo = "vga";
inline constexpr const char* kWindowsNic = "e1000e";

/// Turns a request with `image` or `windows` into the long form, which nodes store and show, and
/// which older nodes understand. Other requests stay as they are.
Result<nlohmann::json> InLongForm(nlohmann::json request);

/// `error` is about the long form of `request`. Returns it with the field as the client wrote it.
Error InTermsOf(const nlohmann::json& request, Error error);

}  // namespace sf
