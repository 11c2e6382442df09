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
  std::optional<RestoredFiles> restored = {};
  /// Whether the predecessor's disks stay until this instance has started.
  bool keeps_old_disks = false;
  bool created_stopped = false;  ///< see Instance::has_never_run()
};

/// The owner's request, as checked.
struct InstanceSpec : InstanceSettings, InstanceHistory {
  std::string name;
  NamespaceId name_space;
  std::vector<DiskSpec> disks;
  /// For each disk, the full name of the label or upload that its `base` meant, or an empty text.
  /// Older releases did not store these.
  std::vector<std::string> image_names = {};
  std::optional<NodeId> placed_on;  ///< only if the owner required it
  /// `delete_after` as requested. Older releases did not store it.
  std::optional<std::int64_t> lifetime_s = {};
  bool new_devices = true;  ///< false if an older release made it: see DomainSpec
  // These were chosen when it was made, by `agent` and `hyperv` or by their defaults.
  bool has_agent = false;
  bool has_hyperv = false;
  Architecture architecture = Architecture::kAmd64;  ///< It is that of the cluster.
  std::string password_hash = {};  ///< for the login user, as in /etc/shadow; empty: none
  std::vector<InterfaceSpec> interfaces = {};  ///< not stored: see Instance::interfaces
  std::vector<InstancePortCreate> ports = {};  ///< not stored: see InterfaceSpec::published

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

/// The predecessor that an undo would bring back.
struct UndoOffer {
  InstanceId instance = {};  ///< empty: there is none
  NodeId node = {};          ///< has its disks
  double until = 0;          ///< by the database's clock
};

/// When and by whom an instance was first created. A successor keeps this.
struct Creation {
  double at = 0;        ///< seconds since the epoch, by the database's clock; 0: unknown
  std::string by = {};  ///< NAMESPACE/KEY, or a part of the cluster; empty: unknown
};

struct Instance {
  InstanceId uuid;
  InstanceSpec spec;
  nlohmann::json metadata = nlohmann::json::object();
  std::vector<InstanceDisk> disks;
  std::vector<Interface> interfaces = {};  ///< in order
  NodeId node;
  InstanceState state = InstanceState::kInitial;
  std::string error_message;
  std::optional<InstanceState> lost_from = {};    ///< its state before its node was lost
  bool power_wanted = true;                       ///< false after its owner switched it off
  bool pause_wanted = false;                      ///< its owner has paused it
  PowerState power_state = PowerState::kInitial;  ///< as its node last saw it
  AgentFacts agent = {};
  LoginFacts login = {};
  int console_port = 0;
  int vdi_port = 0;
  std::string request = {};  ///< id of the API call that asked for it, or then for its deletion
  double created_at = 0;     ///< seconds since the epoch, by the database's clock
  double delete_at = 0;      ///< the same, for its deletion; 0: its owner deletes it
  std::int64_t version = 0;
  bool leased = false;  ///< it ends when nobody renews its lease
  Membership member = {};
  std::int64_t disk_gb = 0;  ///< of all disks, with the sizes of images as far as they are known
  /// The node that has yet to stop the guest of its predecessor. Until then it is not built.
  NodeId waits_for_node = {};
  /// The transaction that creates it chooses these. It prefers those that are set already.
  HeldDevices devices = {};
  std::int64_t memory_surcharge_mb = 0;  ///< see Hardware::SurchargeFor()
  UndoOffer undo = {};
  InstanceId disks_from = {};  ///< After an undo, it takes over the disks of this instance.
  std::int64_t power_ons = 0;  ///< how often its owner has switched it on again
  Creation creation = {};      ///< see CreationOf()
  double stop_at = 0;          ///< see StopTimeOf()
  /// Whether it gives back its CPUs and memory while it is stopped: see IsReleased().
  bool releases_capacity = false;
  std::optional<SnapshotSchedule> snapshots = {};

  bool was_built() const { return power_state != PowerState::kInitial; }
  /// Whether it was restored without a start, and nobody has switched it on since.
  bool has_never_run() const { return spec.created_stopped && power_ons == 0; }
  bool is_unfinished_undo() const { return !was_built() && !disks_from.empty(); }
  bool makes_no_progress() const { return error_message.starts_with(kNoProgressOnNode); }
};

/// The first instance in its row of replacements. Named snapshots belong to that row.
InstanceId LineageOf(const Instance& instance);
/// The UUID on its config drive. cloud-init repeats its first boot if that changes, so a restore
/// and an undo pass it on.
InstanceId GuestIdOf(const Instance& instance);

/// An older release has recorded no creation, but its first instance of a lineage has a time.
Creation CreationOf(const Instance& instance);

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

/// Its disks, each with the file that its node needs to make it. An undo makes none.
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

/// The space that counts for `disk`, if its image has this size.
std::int64_t DiskGb(const InstanceDisk& disk, std::uint64_t image_bytes);
/// The space that disk `position` of `instance` has besides its image.
std::int64_t SpareGb(const Instance& instance, std::size_t position);

/// The disk space that `instance` takes of its node and its namespace.
std::int64_t DiskTotalGb(const Instance& instance);

}  // namespace sf
