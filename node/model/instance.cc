// SPDX-License-Identifier: Apache-2.0
#include "node/model/instance.h"

#include <algorithm>
#include <cmath>

#include "node/base/fields.h"
#include "node/base/number.h"
#include "node/types/codec.h"

namespace sf {

using nlohmann::json;

void ListFields(DiskSource& source, auto field) {
  field("blob", source.blob);
  field("url", source.url);
  field("difference", source.difference);
}

void ListFields(RestoredFiles& files, auto field) {
  field("disks", files.disks);
  field("nvram", files.nvram);
  field("tpm", files.tpm);
}

// The stored form has two names that differ from those of the API, and older releases read them.
json ToJson(const InstanceSpec& spec) {
  json stored = ToApi<InstanceSettings>(spec);
  stored.erase("configdrive");
  stored["config_drive"] = spec.has_config_drive();
  stored["disks"] = ToApi(spec.disks);
  if (!spec.image_names.empty()) stored["image_names"] = spec.image_names;
  if (!spec.nvram_blob.empty()) stored["nvram_blob"] = spec.nvram_blob.value;
  if (!spec.tpm_blob.empty()) stored["tpm_blob"] = spec.tpm_blob.value;
  stored["replaces"] = spec.replaces.value;
  stored["new_devices"] = spec.new_devices;
  stored["has_agent"] = spec.has_agent;
  stored["has_hyperv"] = spec.has_hyperv;
  stored["placed_on"] = spec.placed_on ? json(spec.placed_on->value) : json(nullptr);
  if (spec.lifetime_s) stored["delete_after"] = *spec.lifetime_s;
  if (!spec.password_hash.empty()) stored["password_hash"] = spec.password_hash;
  if (spec.architecture != Architecture::kAmd64)
    stored["architecture"] = ToString(spec.architecture);
  if (spec.detects_firmware) stored["detects_firmware"] = true;
  if (spec.has_saved_image) stored["has_saved_image"] = true;
  if (spec.keeps_old_disks) stored["keeps_old_disks"] = true;
  if (spec.created_stopped) stored["created_stopped"] = true;
  if (!spec.lineage.empty()) stored["lineage"] = spec.lineage.value;
  if (!spec.guest_id.empty()) stored["guest_id"] = spec.guest_id.value;
  if (!spec.user_data_of.empty()) stored["user_data_of"] = spec.user_data_of.value;
  if (!spec.former_uuids.empty()) stored["former_uuids"] = Encoded(spec.former_uuids);
  if (spec.restored) stored["restored"] = Encoded(spec.restored);
  return stored;
}

namespace {

Result<InstanceSpec> ReadStoredSpec(const json& stored) {
  InstanceSpec spec;
  static_cast<InstanceSettings&>(spec) = TRY(ReadAnswer<InstanceSettings>(stored));
  for (const char* const key : {"cpus", "memory", "disks"}) {
    if (!IsGiven(stored, key)) return MissingField(key);
  }
  if (!TRY(ReadField<std::optional<bool>>(stored, "config_drive")).value_or(true))
    spec.config_drive = ConfigDrive::kNone;
  spec.disks = TRY(ReadAnswer<std::vector<DiskSpec>>(stored["disks"]));
  spec.image_names =
      TRY(ReadAnswer<std::vector<std::string>>(stored.value("image_names", json::array())));
  spec.nvram_blob = BlobId(TRY(ReadField<std::string>(stored, "nvram_blob")));
  spec.tpm_blob = BlobId(TRY(ReadField<std::string>(stored, "tpm_blob")));
  spec.replaces = InstanceId(TRY(ReadField<std::string>(stored, "replaces")));
  spec.new_devices = TRY(ReadField<bool>(stored, "new_devices"));
  spec.has_agent = TRY(ReadField<bool>(stored, "has_agent"));
  spec.has_hyperv =
      TRY(ReadField<std::optional<bool>>(stored, "has_hyperv")).value_or(spec.new_devices);
  const auto architecture = ReadArchitecture(TRY(ReadField<std::string>(stored, "architecture")));
  if (!architecture) return WrongField("architecture", "is unknown");
  spec.architecture = *architecture;
  if (const auto node = TRY(ReadField<std::optional<std::string>>(stored, "placed_on")))
    spec.placed_on = NodeId(*node);
  spec.password_hash = TRY(ReadField<std::string>(stored, "password_hash"));
  spec.lifetime_s =
      TRY(ReadField<std::optional<std::int64_t>>(stored, "delete_after", {.least = 0}));
  spec.detects_firmware = TRY(ReadField<bool>(stored, "detects_firmware"));
  spec.has_saved_image = TRY(ReadField<bool>(stored, "has_saved_image"));
  spec.keeps_old_disks = TRY(ReadField<bool>(stored, "keeps_old_disks"));
  spec.created_stopped = TRY(ReadField<bool>(stored, "created_stopped"));
  spec.lineage = InstanceId(TRY(ReadField<std::string>(stored, "lineage")));
  spec.guest_id = InstanceId(TRY(ReadField<std::string>(stored, "guest_id")));
  spec.user_data_of = NamespaceId(TRY(ReadField<std::string>(stored, "user_data_of")));
  TRY(DecodeInto(stored.value("former_uuids", json::array()), spec.former_uuids, "former_uuids"));
  TRY(DecodeInto(stored.value("restored", json()), spec.restored, "restored"));
  return spec;
}

}  // namespace

Result<InstanceSpec> ParseInstanceSpecJson(std::string_view text) {
  auto spec = ReadStoredSpec(json::parse(text, nullptr, /*allow_exceptions=*/false));
  if (spec) return spec;
  return Fail(Code::kInternal, "the stored description of an instance is damaged: {}",
              spec.error().message);
}

InstanceId LineageOf(const Instance& instance) {
  return instance.spec.lineage.empty() ? instance.uuid : instance.spec.lineage;
}

InstanceId GuestIdOf(const Instance& instance) {
  return instance.spec.guest_id.empty() ? instance.uuid : instance.spec.guest_id;
}

InstanceId MachineIdOf(const Instance& instance) {
  const std::vector<InstanceId>& former = instance.spec.former_uuids;
  return former.empty() ? instance.uuid : former.front();
}

NamespaceId UserDataOwnerOf(const Instance& instance) {
  const InstanceSpec& spec = instance.spec;
  // sf gives its user's key to every instance, also to one whose guest ignores the config drive.
  const bool has_installed_keys = !spec.ssh_key.value_or("").empty() &&
                                  (!instance.login.host_keys.empty() ||
                                   !instance.login.user.empty() || instance.agent.has_answered());
  const bool has_own =
      !spec.user_data.value_or("").empty() || !spec.password_hash.empty() || has_installed_keys;
  return has_own ? spec.name_space : spec.user_data_of;
}

Creation CreationOf(const Instance& instance) {
  const bool is_first = instance.spec.replaces.empty() && instance.spec.lineage.empty();
  Creation creation = instance.creation;
  if (creation.at == 0 && is_first) creation.at = instance.created_at;
  return creation;
}

double DeletionTimeOf(const Instance& instance) {
  if (!instance.lab_deadline || IsEnding(instance.state)) return instance.delete_at;
  const double of_lab = instance.lab_deadline->at;
  return instance.delete_at == 0 ? of_lab : std::min(instance.delete_at, of_lab);
}

double StopTimeOf(const Instance& instance) {
  const bool is_live =
      IsUnderConstruction(instance.state) || instance.state == InstanceState::kCreated;
  return is_live && instance.power_wanted ? instance.stop_at : 0;
}

bool IsOverdue(const Instance& instance, double now) {
  return !IsEnding(instance.state) && instance.power_wanted && instance.stop_at > 0 &&
         instance.stop_at <= now;
}

bool MayRun(const Instance& instance) {
  if (instance.lost_from) return instance.power_wanted;
  return IsUnderConstruction(instance.state) ||
         (instance.was_built() &&
          (instance.power_wanted || instance.power_state != PowerState::kOff));
}

bool CanBeRevived(const Instance& instance) {
  return instance.state == InstanceState::kError && instance.was_built() && !instance.lost_from;
}

std::vector<InstanceDisk> DisksToMake(const Instance& instance) {
  if (!instance.disks_from.empty() || !instance.spec.former_uuids.empty()) return {};
  std::vector<InstanceDisk> disks = instance.disks;
  if (!instance.spec.restored) return disks;
  const std::vector<DiskSource>& sources = instance.spec.restored->disks;
  for (std::size_t i = 0; i < std::min(disks.size(), sources.size()); ++i) {
    disks[i].blob = sources[i].blob;
    disks[i].url = sources[i].url;
    disks[i].artifact = {};
  }
  return disks;
}

bool TakesRoom(const Instance& instance) {
  if (instance.state != InstanceState::kError) return instance.state != InstanceState::kDeleted;
  return instance.lost_from || instance.was_built();
}

bool IsReleased(const Instance& instance) {
  return instance.releases_capacity && !instance.power_wanted &&
         instance.power_state != PowerState::kOn && instance.power_state != PowerState::kPaused;
}

bool ClaimsCpus(const Instance& instance) {
  const bool has_failed = instance.state == InstanceState::kError && !instance.lost_from;
  return !has_failed && !IsReleased(instance);
}

std::int64_t LifetimeOf(const Instance& instance) {
  if (instance.spec.lifetime_s || instance.delete_at == 0)
    return instance.spec.lifetime_s.value_or(0);
  return std::clamp<std::int64_t>(std::llround(instance.delete_at - instance.created_at), 1,
                                  kLongestLifetimeS);
}

std::int64_t DiskGb(const InstanceDisk& disk, std::uint64_t image_bytes) {
  if (disk.size_gb > 0 || disk.type == "cdrom") return disk.size_gb;
  // Rounds up, but not the smallest images: a node can hold hundreds of such guests.
  constexpr std::uint64_t kUncounted = kGigabyte / 8;
  return static_cast<std::int64_t>((image_bytes + kGigabyte - kUncounted - 1) / kGigabyte);
}

std::int64_t SpareGb(const WantedInstance& instance, std::size_t position) {
  if (instance.spec.restored) return 0;  // The snapshot includes it.
  const InstanceDisk& disk = instance.disks.at(position);
  if (position > 0 || disk.size_gb > 0 || disk.type != "disk") return 0;
  return instance.spec.SpareGbFor(instance.spec.spare_disk_gb);
}

std::int64_t DiskTotalGb(const WantedInstance& instance) {
  std::int64_t requested = 0;
  for (const DiskSpec& disk : instance.spec.disks) requested += disk.size_gb.value_or(0);
  return std::max(requested, instance.disk_gb);
}

}  // namespace sf
