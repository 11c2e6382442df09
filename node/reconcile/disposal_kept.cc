// SPDX-License-Identifier: Apache-2.0
// These functions of Disposal give kept disks to an instance, or end their stay.
#include <algorithm>
#include <tuple>

#include "compute/instance_files.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/reconcile/disposal.h"
#include "node/store/tombstones.h"
#include "node/types/restart.h"

namespace sf::reconcile {
namespace {

namespace fs = std::filesystem;

Result<void> CopyWhole(const fs::path& from, const fs::path& to) {
  const fs::path part = fs::path(to).concat(".part");
  std::error_code error;
  fs::copy_file(from, part, fs::copy_options::overwrite_existing, error);
  if (!error) return ReplaceFile(part, to, Durability::kOrdinary);
  return Fail(Code::kInternal, "cannot copy {}: {}", from.string(), error.message());
}

}  // namespace

// The disks move from the first of these places to the others, so this order misses none.
Result<fs::path> Disposal::FindKept(const InstanceId& id) const {
  std::vector<InstanceId> holders = TRY(store_.kept_disks.HeirsOf(id));
  holders.push_back(id);
  if (std::ranges::any_of(holders, [this](const InstanceId& one) { return Exists(HomeOf(one)); }))
    return Fail(Code::kUnavailable, "the disks of instance {} are still being removed", id);
  if (Exists(kept_.PathOf(id.value))) return kept_.PathOf(id.value);
  if (const auto entry = lost_found_.FindNewest(id.value)) return lost_found_.PathOf(*entry);
  return Fail(Code::kNotFound, "the disks of instance {} are gone", id);
}

Result<void> Disposal::HandOver(const Instance& heir) {
  const std::lock_guard lock(moving_);
  const InstanceId& old = heir.disks_from;
  if (!Exists(HomeOf(heir.uuid)) && TRY(FindKept(old)) == kept_.PathOf(old.value))
    return kept_.MoveOut(old.value, HomeOf(heir.uuid));
  return lost_found_.HandOver(old.value, heir.uuid.value);
}

Result<void> Disposal::CopyKept(const Instance& clone) const {
  const fs::path source = TRY(FindKept(clone.disks_from));
  const compute::InstanceFiles files(storage_ / "instances", clone.uuid);
  for (std::size_t i = 0; i < clone.disks.size(); ++i)
    TRY(CopyWhole(source / files.Disk(i).filename(), files.Disk(i)));
  const fs::path nvram = source / files.nvram().filename();
  return Exists(nvram) ? CopyWhole(nvram, files.nvram()) : Result<void>();
}

Result<void> Disposal::ReviewKept(const InstanceId& id) {
  const auto rows = TRY(rows_.Fresh());  // The database of another cluster would want no disks.
  const auto row = rows->tasks.kept_disks.find(id);
  if (row == rows->tasks.kept_disks.end()) return DisposeOfKept(id);
  const auto now = expiry_.TimeOf(*rows);
  if (now && now->HasReached(row->second)) {
    TRY(store_.kept_disks.WithdrawExpired(*now));
    return DisposeOfKept(id);
  }
  const std::lock_guard lock(moving_);
  const auto found = FindKept(id);
  const bool is_gone = !found && found.error().code == Code::kNotFound;
  if (is_gone &&
      TRY(store_.kept_disks.Withdraw(id, fmt::format("node {} no longer has them", self_))))
    return {};
  return Fail(Code::kNotReady, "the disks of instance {} are still needed", id);
}

Result<void> Disposal::DisposeOfKept(const InstanceId& id) {
  const std::lock_guard lock(erasing_);
  if (TRY(store_.kept_disks.AreWanted(id)))
    return Fail(Code::kNotReady, "the disks of instance {} are still needed", id);
  if (!Exists(kept_.PathOf(id.value))) return {};
  // A row also vanishes with the restore of a backup.
  if (TRY(store::HasTombstone(store_.database, id.value))) return kept_.Remove(id.value);
  return SetAsideDisks(kept_.PathOf(id.value), "no undo can bring them back any more");
}

Result<void> Disposal::EvictKept(const store::FreshRows& /*rows*/, const NamespaceId& needy,
                                 const std::function<Result<bool>()>& needs_space) {
  for (const images::LostEntry& entry : lost_found_.List()) {
    if (!entry.left || entry.is_for_undo || !IsUnknown(entry)) continue;
    if (!TRY(needs_space())) return {};
    TRY(lost_found_.Delete(entry));
  }
  if (kept_.List().empty()) return {};
  std::vector<KeptDisks> all = TRY(store_.kept_disks.List({.node = self_}));
  std::ranges::stable_sort(all, {}, [&needy](const KeptDisks& kept) {
    return std::tuple(!kept.name.starts_with(kAfterMove), kept.name_space != needy, kept.lived_s);
  });
  for (const KeptDisks& kept : all) {
    if (!Exists(kept_.PathOf(kept.uuid.value))) continue;
    if (!TRY(needs_space())) break;
    // Without a tombstone, they would only move to lost-found.
    if (!TRY(store::HasTombstone(store_.database, kept.uuid.value)) ||
        !TRY(store_.kept_disks.Withdraw(kept.uuid,
                                        fmt::format("node {} needed their space", self_))))
      continue;
    log::IfFailed("erasing kept disks", DisposeOfKept(kept.uuid));
    log::Info("kept disks evicted instance={} namespace={}", kept.uuid, kept.name_space);
  }
  return {};
}

bool Disposal::IsUnknown(const images::LostEntry& entry) const {
  return unknown_entries_.Read()->contains(entry.id);
}

Result<void> Disposal::AdoptOlderEntries() {
  for (const images::LostEntry& entry : lost_found_.List()) {
    if (!entry.left || IsUnknown(entry)) continue;
    TRY(rows_.Fresh());  // The database must be that of this cluster.
    TRY(AdoptOlderEntry(entry));
  }
  return {};
}

Result<void> Disposal::AdoptOlderEntry(const images::LostEntry& entry) {
  const InstanceId id(entry.object);
  const std::lock_guard lock(moving_);
  if (!Exists(lost_found_.PathOf(entry))) return {};
  if (!entry.is_for_undo) TRY(store_.kept_disks.AdoptExpired(id, entry.left->count()));
  if (TRY(store_.kept_disks.RowForDisksOf(id)) == id) {
    TRY(MakeFolder(kept_.PathOf(id.value).parent_path(), Readable::kByOwner));
    return lost_found_.MoveOut(entry, kept_.PathOf(id.value));
  }
  if (!entry.is_for_undo) {
    std::set<std::string> unknown = *unknown_entries_.Read();
    unknown.insert(entry.id);
    unknown_entries_.Write(std::move(unknown));
    return {};
  }
  if (TRY(store_.kept_disks.AreWanted(id))) return {};
  if (TRY(store::HasTombstone(store_.database, id.value))) return lost_found_.Delete(entry);
  const std::string reason = "no undo can bring them back any more";
  TRY(lost_found_.Keep(entry, reason));
  Announce(entry, reason);
  return {};
}

}  // namespace sf::reconcile
