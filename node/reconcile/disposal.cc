// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/disposal.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "compute/instance_files.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/reconcile/instances/checkpoint_record.h"
#include "node/store/access/leftovers.h"
#include "node/store/images/deleted_blobs.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"

namespace sf::reconcile {
namespace {

namespace fs = std::filesystem;
using images::LostEntry;

/// A new file has this long to get its row.
constexpr std::chrono::hours kRowGrace{1};
/// A new blob has this long to get its artifact.
constexpr std::chrono::minutes kNameGrace{1};
constexpr const char* kNoRowReason = "the database does not have it";
constexpr const char* kNoSuccessorReason = "its successor has not started";

std::chrono::duration<double> AgeOf(const fs::path& file) {
  std::error_code error;
  const auto written = fs::last_write_time(file, error);
  return error ? fs::file_time_type::duration() : fs::file_time_type::clock::now() - written;
}

using namespace std::chrono_literals;

constexpr auto kAbandoned = 24h;
/// The row and the file of an upload are made one after the other.
constexpr auto kHalfMade = 1h;

std::chrono::duration<double> AgeOf(const Upload& upload) {
  return std::chrono::system_clock::now().time_since_epoch() -
         std::chrono::duration<double>(upload.created_at);
}

/// Whether the disks in `folder` belonged to `id` before a restart.
bool HadOwner(const fs::path& folder, const InstanceId& id) {
  const compute::InstanceFiles files(folder.parent_path(), InstanceId(folder.filename().string()));
  return ReadWhole(files.former_uuids()).value_or("").contains(id.value);
}

/// A job may wait long for its turn, and a restore may bring a row back meanwhile.
bool IsStillAskedFor(const store::FreshRows& rows, const InstanceId& id, Ending ending) {
  const auto row = rows->instances.find(id);
  const bool has_row = row != rows->instances.end();
  switch (ending) {
    case Ending::kOwnersWish: return has_row && row->second->state == InstanceState::kDeleteWait;
    case Ending::kNoRow:
    case Ending::kSuccessorFailed: return !has_row;
    case Ending::kFirstBuildFailed:
    case Ending::kBuiltAnew: break;  // These delete nothing that a guest has used.
  }
  return true;
}

}  // namespace

Disposal::Disposal(NodeId self, const fs::path& storage, store::Store& store,
                   store::CurrentPicture& rows, const ExpiryGuard& expiry, images::BlobFiles& blobs,
                   Metrics& metrics)
    : self_(std::move(self)),
      storage_(storage),
      store_(store),
      rows_(rows),
      expiry_(expiry),
      blobs_(blobs),
      lost_found_(storage),
      kept_(storage) {
  metrics.Gauge("shakenfist_lost_found_entries",
                "Instances, uploads and snapshots that this node has set aside.", entries_);
  metrics.Gauge("shakenfist_lost_found_bytes", "Size of the files that this node has set aside.",
                bytes_);
  metrics.Gauge("shakenfist_kept_disks_bytes",
                "Size of the disks that this node keeps after deletions and replacements.",
                [this] { return kept_.Total().bytes; });
}

// Older releases wrote no nameplates.
bool Disposal::IsUsed(const InstanceId& id) const {
  return lost_found_.FindNameplate(id.value) ||
         std::ranges::any_of(
             ListFolder(storage_ / "instances" / id.value), [](const fs::path& file) {
               return file.extension() == ".qcow2" && images::HasData(file).value_or(true);
             });
}

Result<DiskFate> Disposal::Decide(const store::FreshRows& rows, const InstanceId& id,
                                  Ending ending) const {
  if (!IsStillAskedFor(rows, id, ending))
    return Fail(Code::kConflict, "instance {} has changed since its removal was planned", id);
  switch (TRY(store_.snapshots.DebtOf(id))) {
    case store::SnapshotDebt::kUnderWay:
      return Fail(Code::kNotReady, "a snapshot of instance {} is in progress", id);
    case store::SnapshotDebt::kFailed: return DiskFate(id, "its last snapshot has failed");
    case store::SnapshotDebt::kNone: break;
  }
  if (ending == Ending::kFirstBuildFailed) return DiskFate(id, "");
  if (ending == Ending::kBuiltAnew) return DiskFate(id, "its row asked for new disks");
  const auto has_failed = [&id](const auto& row) {
    return row.second->spec.replaces == id && !IsEnding(row.second->state);
  };
  if (ending != Ending::kSuccessorFailed || std::ranges::none_of(rows->instances, has_failed)) {
    if (const auto row = TRY(store_.kept_disks.RowForDisksOf(id))) {
      DiskFate fate(id, "");
      fate.kept_as_ = *row;
      return fate;
    }
  }
  if (ending == Ending::kNoRow) return DecideWithoutRow(rows, id);
  return DiskFate(id, ending == Ending::kOwnersWish ? "" : kNoSuccessorReason);
}

Result<DiskFate> Disposal::DecideWithoutRow(const store::FreshRows& rows,
                                            const InstanceId& id) const {
  if (TRY(store::HasTombstone(store_.database, id.value)) && !TRY(store_.kept_disks.AreWanted(id)))
    return DiskFate(id, "");
  const bool was_replaced = std::ranges::any_of(rows->instances, [&](const auto& row) {
    return row.second->spec.replaces == id && row.second->was_built();
  });
  return DiskFate(id, was_replaced ? "it was rebuilt while this node was down" : kNoRowReason);
}

Result<void> Disposal::Dispose(const DiskFate& fate) {
  const fs::path folder = HomeOf(fate.instance_);
  if (!Exists(folder)) return {};
  if (fate.is_erased()) return RemoveAll(folder);
  for (const fs::path& file : ListFolder(folder)) {
    if (compute::InstanceFiles::IsCopy(file)) TRY(RemoveAll(file));
  }
  // If the disks return, libvirt has forgotten their checkpoint.
  TRY(ForgetCheckpoint({storage_ / "instances", fate.instance_}));
  if (fate.kept_as_.empty()) return SetAsideDisks(folder, fate.reason_);
  // After the restore of a backup, an instance may have been built twice.
  if (const fs::path earlier = kept_.PathOf(fate.kept_as_.value); Exists(earlier))
    TRY(SetAsideDisks(earlier, "its row asked for new disks"));
  return kept_.Add(folder, fate.kept_as_.value);
}

Result<void> Disposal::SetAsideDisks(const fs::path& folder, const std::string& reason) {
  Announce(TRY(lost_found_.AddInstance(folder, reason)), reason);
  return RecordLostDisks();
}

// All links are made before the first file is removed, because one blob may be the base of another.
Result<void> Disposal::DisposeOfBlobs(const store::FreshRows& /*rows*/, TrustedTime /*now*/) {
  const auto files = TRY(blobs_.Files());
  std::vector<std::string> digests;
  digests.reserve(files.size());
  for (const auto& [sha256, bytes] : files) digests.push_back(sha256);
  std::set<std::string> staying = TRY(store_.blobs.StoredAmong(digests));
  for (const std::string& sha256 : digests) {
    const auto age = AgeOf(storage_ / "blobs" / sha256);
    if (age < kRowGrace) staying.insert(sha256);
    if (staying.contains(sha256)) continue;
    // An older tombstone is about an earlier upload of the same bytes.
    if (TRY(store::HasTombstone(store_.database, sha256, age.count()))) continue;
    if (const auto entry = lost_found_.AddBlob(sha256, kNoRowReason)) {
      Announce(*entry, entry->reason);
    } else {
      log::Warn("a blob cannot be set aside sha256={} error={}", sha256, entry.error().message);
      staying.insert(sha256);
    }
  }
  const std::uint64_t freed = TRY(blobs_.Reap(staying, kRowGrace));
  if (freed > 0) log::Info("stored blobs reaped bytes={}", freed);
  lost_found_.PruneNameplates();
  lists_blobs_ = true;
  return {};
}

Result<void> Disposal::EndDeletedBlobs(const store::FreshRows& rows) {
  return store::EndDeletedBlobs(store_.database, expiry_.TimeOf(*rows));
}

Result<void> Disposal::RemoveEndedBlobs(const store::FreshRows& /*rows*/) {
  const auto files = TRY(blobs_.Files());
  const auto digests = files | std::views::keys | std::ranges::to<std::vector>();
  const std::set<std::string> known = TRY(store_.blobs.StoredAmong(digests));
  for (const std::string& sha256 : digests) {
    if (known.contains(sha256)) continue;
    // Somebody may be storing the same bytes again.
    const auto has_ended = [&]() -> Result<bool> {
      if (!TRY(store_.blobs.StoredAmong({sha256})).empty()) return false;
      return store::HasTombstone(store_.database, sha256,
                                 AgeOf(storage_ / "blobs" / sha256).count());
    };
    if (TRY(blobs_.GiveUp(sha256, /*age=*/0s, has_ended)))
      log::Info("a deleted blob was removed sha256={} bytes={}", sha256, files.at(sha256));
  }
  return {};
}

// An entry counts in whole GB, so that their number has a bound, too.
Result<void> Disposal::RecordLostDisks() {
  const std::lock_guard lock(recording_);
  std::map<NamespaceId, std::uint64_t> bytes;
  for (const LostEntry& entry : lost_found_.List()) {
    const NamespaceId owner(entry.plate.name.substr(0, entry.plate.name.find('/')));
    if (entry.is_instance && !entry.left) bytes[owner] += (entry.bytes / kGigabyte + 1) * kGigabyte;
  }
  if (bytes == recorded_) return {};
  TRY(store::RecordLostDisks(store_.database, self_, bytes));
  recorded_ = std::move(bytes);
  return {};
}

Result<void> Disposal::Age(std::chrono::seconds elapsed, TrustedTime /*now*/) {
  uncounted_ += elapsed;
  if (uncounted_ < images::LostFound::kAgePeriod) return {};
  return lost_found_.Age(std::exchange(uncounted_, {}));
}

std::set<InstanceId> Disposal::SetAside() {
  const auto entries = lost_found_.List();
  std::set<InstanceId> instances;
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;
  for (const LostEntry& entry : entries) {
    if (entry.is_instance) instances.emplace(entry.object);
    if (entry.left) continue;
    ++count;
    bytes += entry.bytes;
  }
  entries_ = count;
  bytes_ = bytes;
  return instances;
}

std::set<InstanceId> Disposal::Kept() const {
  std::set<InstanceId> instances;
  for (const std::string& uuid : kept_.List()) instances.emplace(uuid);
  return instances;
}

Result<void> Disposal::PutBack(const InstanceId& id) {
  const std::lock_guard lock(moving_);
  if (Exists(HomeOf(id))) return {};
  if (Exists(kept_.PathOf(id.value))) return kept_.MoveOut(id.value, HomeOf(id));
  auto entries = lost_found_.List();
  std::erase_if(entries, [&](const LostEntry& entry) {
    return entry.object != id.value && !HadOwner(lost_found_.PathOf(entry), id);
  });
  if (entries.empty() && HasLaterDisks(id))
    return Fail(Code::kNotReady, "the disks of instance {} are being set aside", id);
  if (entries.empty()) return {};
  TRY(lost_found_.MoveOut(entries.back(), HomeOf(id)));
  Announce(entries.back(), std::nullopt);
  return {};
}

bool Disposal::HasLaterDisks(const InstanceId& id) const {
  // Disks move through these places in this order.
  std::vector<fs::path> folders = ListFolder(storage_ / "instances");
  const auto has_them = [&] {
    return std::ranges::any_of(std::exchange(folders, {}),
                               [&id](const fs::path& one) { return HadOwner(one, id); });
  };
  if (has_them()) return true;
  for (const std::string& uuid : kept_.List()) folders.push_back(kept_.PathOf(uuid));
  if (has_them()) return true;
  for (const LostEntry& entry : lost_found_.List()) folders.push_back(lost_found_.PathOf(entry));
  return has_them();
}

Result<bool> Disposal::PutBackBlobs() {
  auto entries = lost_found_.List();
  std::erase_if(entries, [](const LostEntry& entry) { return entry.is_instance; });
  if (entries.empty()) return false;
  std::vector<std::string> digests(entries.size());
  std::ranges::transform(entries, digests.begin(), &LostEntry::object);
  const auto known = TRY(store_.blobs.StoredAmong(digests));
  std::erase_if(entries, [&](const LostEntry& entry) { return !known.contains(entry.object); });
  for (const LostEntry& entry : entries) {
    TRY(lost_found_.PutBack(entry));
    lists_blobs_ = true;
    Announce(entry, std::nullopt);
  }
  return !entries.empty();
}

Result<void> Disposal::NoteName(const Instance& instance) const {
  const std::string& uuid = instance.uuid.value;
  const std::string name = fmt::format("{}/{}", instance.spec.name_space, instance.spec.name);
  const std::lock_guard lock(naming_);
  const auto noted = lost_found_.FindNameplate(uuid);
  if ((noted && noted->name == name) || !Exists(storage_ / "instances" / uuid)) return {};
  if (!noted || instance.member.group.empty()) return lost_found_.PutNameplate(uuid, {name});
  // Only a take renames an instance. So the rows are older than that take, and the disks have an
  // owner.
  TRY(store_.groups.TakeAgain(instance.uuid, noted->name.substr(noted->name.find('/') + 1)));
  return {};
}

Result<void> Disposal::FollowTakes(const store::Picture& rows) const {
  for (const Instance* const instance : rows.List({.node = self_})) {
    if (instance->state != InstanceState::kCreated) continue;
    auto done = NoteName(*instance);
    // A member with a nameplate can only fail at its take. Any other failure, such as a full disk,
    // must not keep the node from its work, and NoteNames() reports it.
    if (!done && !instance->member.group.empty() && lost_found_.FindNameplate(instance->uuid.value))
      return done;
  }
  return {};
}

Result<void> Disposal::NoteNames(const store::Picture& rows) {
  for (const Instance* const instance : rows.List({.node = self_})) {
    if (instance->state == InstanceState::kCreated) TRY(NoteName(*instance));
  }
  unnamed_.merge(blobs_.TakeNew());
  if (lists_blobs_) {
    for (const auto& [sha256, bytes] : TRY(blobs_.Files())) unnamed_.insert(sha256);
    lists_blobs_ = false;
  }
  for (auto blob = unnamed_.begin(); blob != unnamed_.end();)
    blob = TRY(NoteBlobName(*blob)) ? unnamed_.erase(blob) : std::next(blob);
  return {};
}

Result<bool> Disposal::NoteBlobName(const std::string& sha256) const {
  const fs::path file = storage_ / "blobs" / sha256;
  if (lost_found_.FindNameplate(sha256) || !Exists(file)) return true;
  images::Nameplate plate;
  for (const auto& stored : TRY(store_.blobs.List({.sha256 = sha256}))) {
    plate.name = TRY(store_.blobs.NameOf(stored.blob.uuid));
    for (const Blob& base : TRY(store_.blobs.BasesOf(stored.blob.uuid))) {
      plate.bases.push_back(base.sha256);
    }
  }
  if (plate.name.empty() && AgeOf(file) < kNameGrace) return false;
  TRY(lost_found_.PutNameplate(sha256, plate));
  return true;
}

void Disposal::Announce(const LostEntry& entry, const std::optional<std::string>& reason) const {
  const Action of_disks = reason ? Action::kDisksSetAside : Action::kDisksPutBack;
  const Action of_file = reason ? Action::kFileSetAside : Action::kFilePutBack;
  NewEvent event{
      entry.is_instance ? of_disks : of_file,
      self_,
      {{"id", entry.id}, {"name", entry.plate.name.empty() ? entry.object : entry.plate.name}}};
  if (reason) event.extra["reason"] = *reason;
  log::Warn("{} id={}", MessageOf(event.action, event.extra), entry.id);
  // If an event is lost, the log and the metric remain.
  (void)store_.events.Add(event);
  if (!entry.is_instance) return;
  // By the instance's name, its owner finds the events of the successor.
  std::string told = entry.object;
  const auto rows = rows_.Last();
  for (const auto& [id, instance] : rows->instances) {
    const InstanceSpec& spec = instance->spec;
    const bool is_later_successor =
        !spec.replaces.empty() && told == entry.object &&
        !rows->instances.contains(InstanceId(entry.object)) &&
        fmt::format("{}/{}", spec.name_space, spec.name) == entry.plate.name;
    if (spec.replaces.value == entry.object || is_later_successor) told = id.value;
  }
  event.object = InstanceId(told);
  (void)store_.events.Add(event);
}

Result<void> ReapUploads(const NodeId& self, store::UploadStore& uploads,
                         images::UploadFiles& files, TrustedTime /*now*/) {
  auto idle = files.Idle();
  for (const Upload& upload : TRY(uploads.On(self))) {
    const auto file = idle.find(upload.uuid.value);
    const bool abandoned =
        file == idle.end() ? AgeOf(upload) > kHalfMade : file->second > kAbandoned;
    if (file != idle.end()) idle.erase(file);
    if (!abandoned) continue;
    TRY(uploads.Delete(upload.uuid));
    TRY(files.Remove(upload.uuid.value));
    log::Info("abandoned upload removed upload={} namespace={}", upload.uuid, upload.name_space);
  }
  // A row is made before its file, and was read after it.
  for (const auto& [uuid, time] : idle) TRY(files.Remove(uuid));
  return {};
}

}  // namespace sf::reconcile
