// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/architecture.h"
#include "node/base/fixed_texts.h"
#include "node/base/id.h"
#include "node/base/result.h"
#include "node/model/hardware.h"
#include "node/model/interface.h"
#include "node/model/snapshot_schedule.h"
#include "node/types/instance.h"
#include "node/types/login.h"
#include "node/types/restart.h"

namespace sf {

/// The file that a disk starts with in place of its image. Both are empty for a blank disk.
struct DiskSource {
  BlobId blob = {};
  std::string url = {};
  BlobId difference =
      {};  ///< If it is set, the disk begins as a copy of it, and `blob` is its base.
};

/// The files of a named snapshot that an instance starts with. Its disks still name their original
/// images, so that comparisons and later rebuilds see those.
struct RestoredFiles {
  std::vector<DiskSource> disks = {};
  BlobId nvram = {};
  BlobId tpm = {};
};

/// How an instance came about. control::MakeInstance() derives this anew for each instance.
struct InstanceHistory {
  InstanceId replaces = {};  ///< its predecessor
  InstanceId lineage = {};   ///< see LineageOf()
  InstanceId guest_id = {};  ///< see GuestIdOf()
  /// The instances whose disks it has got by restarts, the oldest first.
  std::vector<InstanceId> former_uuids = {};
  std::optional<RestoredFiles> restored = {};
  /// Whether the predecessor's disks stay until this instance has started.
  bool keeps_old_disks = false;
  bool created_stopped = false;  ///< see Instance::has_never_run()
  /// See UserDataOwnerOf(). They came with the disks of a snapshot or an undo, or through the
  /// agent.
  NamespaceId user_data_of = {};
};

/// The owner's request, as checked.
struct InstanceSpec : InstanceSettings, InstanceHistory {
  std::string name;
  NamespaceId name_space;
  std::vector<DiskSpec> disks;
  /// For each disk, the full name of the label or upload that its `base` meant, or an empty text.
  /// Older releases did not store these.
  std::vector<std::string> image_names = {};
  /// The blob that `nvram_template` named at the request. Older releases did not store it.
  BlobId nvram_blob = {};
  BlobId tpm_blob = {};             ///< likewise, for `tpm_template`
  std::optional<NodeId> placed_on;  ///< only if the owner required it
  /// `delete_after` as requested. Older releases did not store it.
  std::optional<std::int64_t> lifetime_s = {};
  bool new_devices = true;  ///< false if an older release made it: see DomainSpec
  // These were chosen when it was made, by `agent` and `hyperv` or by their defaults.
  bool has_agent = false;
  bool has_hyperv = false;
  /// Its request did not mention `uefi`, so its node sets that if the first disk needs it.
  bool detects_firmware = false;
  bool has_saved_image = false;  ///< The image of its first disk is a snapshot: see SpareGbFor().
  Architecture architecture = Architecture::kAmd64;  ///< It is that of the cluster.
  std::string password_hash = {};  ///< for the login user, as in /etc/shadow; empty: none
  std::vector<InterfaceSpec> interfaces = {};  ///< not stored: see Instance::interfaces
  std::vector<InstancePortCreate> ports = {};  ///< not stored: see InterfaceSpec::published

  /// Returns what `spare_disk` adds to its image. A saved one already includes the default, which
  /// would otherwise add up with each save and rebuild.
  std::int64_t SpareGbFor(std::int64_t asked_gb) const {
    return has_saved_image && asked_gb == kSpareDiskGb ? 0 : asked_gb;
  }
  std::string ImageNameOf(std::size_t disk) const {
    return disk < image_names.size() ? image_names[disk] : "";
  }
};

/// Everything of a spec except its name, namespace and interfaces, as the store keeps it.
nlohmann::json ToJson(const InstanceSpec& spec);
Result<InstanceSpec> ParseInstanceSpecJson(std::string_view text);

/// A disk as it was created: its name in the guest, and the image below it.
struct InstanceDisk {
  std::string device;
  std::string bus;
  std::string type;          ///< "disk" or "cdrom"
  std::int64_t size_gb = 0;  ///< 0: the size of its image
  std::string url;           ///< of its image, or sf://blob/...; empty for a blank disk
  ArtifactId artifact;       ///< of that URL; empty for any other disk
  BlobId blob;               ///< of its image; for a URL, empty until the instance is built
};

/// The node's record of the agent in the guest. Times are seconds since the epoch, 0 if unknown.
struct AgentFacts {
  std::string state = kAgentNoContact;
  double start_time = 0;
  double system_boot_time = 0;

  bool ready() const { return state.starts_with(kAgentReady); }
  bool has_answered() const { return start_time > 0 || system_boot_time > 0 || ready(); }
  bool operator==(const AgentFacts&) const = default;
};

/// The node's record of how to log in to the guest.
struct LoginFacts {
  std::optional<BootState> boot;  ///< Unset until its node has started it.
  std::string user = {};
  std::string host_keys = {};  ///< One a line.
  bool from_agent = false;
  std::string error = {};  ///< Why cloud-init has failed in this boot.

  bool operator==(const LoginFacts&) const = default;
};

/// The place of an instance in a group.
struct Membership {
  GroupId group;               ///< empty: it is in none
  std::string made_from = {};  ///< MarkOf() the request that it was made from
  bool ready = false;          ///< it has passed the test of its group
  bool needs_agent = false;    ///< an agent has answered in a member that it replaces
  bool operator==(const Membership&) const = default;
};

/// When and by whom an instance was first created. A successor keeps this.
struct Creation {
  double at = 0;        ///< seconds since the epoch, by the database's clock; 0: unknown
  std::string by = {};  ///< NAMESPACE/KEY, or a part of the cluster; empty: unknown
};

/// The time at which the objects of a lab file are deleted.
struct LabDeadline {
  std::string file = {};
  double at = 0;  ///< seconds since the epoch, by the database's clock

  bool operator==(const LabDeadline&) const = default;
};

/// The settings that a restart gives an instance. All others are read when it is replaced.
struct RestartWish {
  std::string name = {};
  std::int64_t cpus = 0;
  std::int64_t memory_mb = 0;
  std::vector<std::string> devices = {};
  std::optional<NodeId> placed_on = {};
  std::int64_t spare_disk_gb = 0;
  std::vector<DiskSpec> disk_specs = {};
  std::vector<InstanceDisk> disks = {};
  std::vector<std::uint64_t> disk_bytes = {};  ///< for each disk; 0: it stays as it is
  std::size_t former_disks = 0;                ///< The others are added.
  std::int64_t disk_gb = 0;
  std::optional<std::vector<Interface>> interfaces = {};  ///< unset: they stay as they are
};

/// The replacement of an instance by one with the same disks. See RestartState.
struct Restart {
  std::string id = {};  ///< a UUID
  RestartState state = RestartState::kWaiting;
  NodeId node = {};  ///< of the successor
  bool moves = false;
  bool is_for_drain = false;
  RestartWish wish = {};
  nlohmann::json differences = nlohmann::json::array();  ///< as in the API
  std::string purpose = {};                              ///< for events
  /// If `wish` has interfaces, this is the digest of those from which they were derived.
  std::string interfaces_digest = {};
  bool has_asked = false;     ///< The old node has begun to stop the guest, and has set `was_on`.
  bool was_on = false;        ///< Whether the guest runs afterwards.
  double deadline = 0;        ///< for the present state, by the database's clock
  std::int64_t attempts = 0;  ///< to copy the disks
  std::int64_t copied_bytes = 0;
  std::int64_t total_bytes = 0;
  std::string error = {};
};

/// An instance as its owner asks for it. It has no UUID, node or state yet.
struct WantedInstance {
  InstanceSpec spec;
  std::vector<InstanceDisk> disks;
  std::int64_t disk_gb = 0;  ///< of all disks, with the sizes of images as far as they are known
  nlohmann::json metadata = nlohmann::json::object();
  bool power_wanted = true;  ///< false after its owner switched it off
  bool leased = false;       ///< it ends when nobody renews its lease
  Membership member = {};
  std::optional<SnapshotSchedule> snapshots = {};
};

/// An instance as the database has it.
struct Instance : WantedInstance {
  InstanceId uuid = {};
  std::vector<Interface> interfaces = {};  ///< in order
  NodeId node = {};
  InstanceState state = InstanceState::kInitial;
  std::string error_message = {};
  std::optional<InstanceState> lost_from = {};    ///< its state before its node was lost
  bool pause_wanted = false;                      ///< its owner has paused it
  PowerState power_state = PowerState::kInitial;  ///< as its node last saw it
  AgentFacts agent = {};
  LoginFacts login = {};
  int console_port = 0;
  bool has_console_socket = false;  ///< Nothing listens on `console_port` then.
  int vdi_port = 0;
  std::string request = {};  ///< id of the API call that asked for it, or then for its deletion
  double created_at = 0;     ///< seconds since the epoch, by the database's clock
  double delete_at = 0;      ///< the same, for its deletion; 0: its owner deletes it
  std::int64_t version = 0;
  /// The node that has yet to stop the guest of its predecessor. Until then it is not built.
  NodeId waits_for_node = {};
  /// The transaction that creates it chooses these. It prefers those that are set already.
  HeldDevices devices = {};
  std::int64_t memory_surcharge_mb = 0;  ///< see Hardware::SurchargeFor()
  /// Until when the newest kept disks of its lineage stay, or its own after its deletion. 0: none.
  double undo_until = 0;
  InstanceId disks_from = {};  ///< It starts with the kept disks of this instance.
  std::int64_t power_ons = 0;  ///< how often its owner has switched it on again
  Creation creation = {};      ///< see CreationOf()
  double stop_at = 0;          ///< see StopTimeOf()
  /// Whether it gives back its CPUs and memory while it is stopped: see IsReleased().
  bool releases_capacity = false;
  std::optional<LabDeadline> lab_deadline = {};  ///< of the file that owns it or its group
  /// Whether its namespace allows that. All did in the cache files of older releases.
  bool nested_virtualization = true;
  std::optional<Restart> restart = {};

  bool restart_is(RestartState wanted) const { return restart && restart->state == wanted; }
  /// Whether it is yet to be replaced by a restart.
  bool awaits_restart() const { return restart && restart->state < RestartState::kStarting; }
  /// Whether its guest is being stopped for that, or must stay off.
  bool is_stopped_for_restart() const {
    return restart_is(RestartState::kStopping) || restart_is(RestartState::kFinishing);
  }
  bool was_built() const { return power_state != PowerState::kInitial; }
  /// Whether it was restored without a start, and nobody has switched it on since.
  bool has_never_run() const { return spec.created_stopped && power_ons == 0; }
  /// A restore takes the kept disks themselves, and a clone gets a copy.
  bool takes_kept_disks() const { return !disks_from.empty() && !spec.guest_id.empty(); }
  bool is_unfinished_undo() const { return !was_built() && takes_kept_disks(); }
  bool makes_no_progress() const { return error_message.starts_with(kNoProgressOnNode); }
};

/// The first instance in its row of replacements. Named snapshots belong to that row.
InstanceId LineageOf(const Instance& instance);
/// The UUID on its config drive. cloud-init repeats its first boot if that changes, so a restore
/// and an undo pass it on.
InstanceId GuestIdOf(const Instance& instance);

/// The UUID that the guest reads from its firmware. A restart passes it on.
InstanceId MachineIdOf(const Instance& instance);

/// The namespace whose user data, password or SSH keys are on its disks, or an empty name. Its
/// images do not count.
NamespaceId UserDataOwnerOf(const Instance& instance);

/// An older release has recorded no creation, but its first instance of a lineage has a time.
Creation CreationOf(const Instance& instance);

/// Returns the earlier of its own deadline and that of its lab file, or 0 if it has neither.
double DeletionTimeOf(const Instance& instance);

/// When its node will stop it, in seconds since the epoch by the database's clock. 0 if it has no
/// stop time, or is not meant to run.
double StopTimeOf(const Instance& instance);
/// Whether it is meant to run, and its stop time is not after `now`. A failed instance counts,
/// because it may return with its node.
bool IsOverdue(const Instance& instance, double now);

/// Whether its guest runs, or may run unnoticed.
bool MayRun(const Instance& instance);

/// Whether it has failed after it was built, so that a start gives it another try.
bool CanBeRevived(const Instance& instance);

/// Its disks, each with the file that its node needs to make it. Kept disks need none.
std::vector<InstanceDisk> DisksToMake(const Instance& instance);

/// Whether nobody else may get its room and its devices. store::kTakesRoom says the same in SQL.
bool TakesRoom(const Instance& instance);
/// Whether it is stopped, and has given back its CPUs and memory. store::kIsReleased says the same.
bool IsReleased(const Instance& instance);
/// Whether its CPUs and memory count on its node and in its quota. Those of a failed or a released
/// instance do not. store::ClaimsCpusInSql() says the same.
bool ClaimsCpus(const Instance& instance);

/// The `delete_after` of its request. If an older release made it, this follows from its deadline.
std::int64_t LifetimeOf(const Instance& instance);
inline std::int64_t LifetimeOf(const WantedInstance& wanted) {
  return wanted.spec.lifetime_s.value_or(0);
}

/// The space that counts for `disk`, if its image has this size.
std::int64_t DiskGb(const InstanceDisk& disk, std::uint64_t image_bytes);
/// The space that disk `position` of `instance` has besides its image.
std::int64_t SpareGb(const WantedInstance& instance, std::size_t position);

/// The disk space that `instance` takes of its node and its namespace.
std::int64_t DiskTotalGb(const WantedInstance& instance);

}  // namespace sf
