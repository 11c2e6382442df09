// SPDX-License-Identifier: Apache-2.0
// These functions of Disposal end the stay of disks that were kept for a limited time.
#include <algorithm>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/reconcile/disposal.h"
#include "node/store/tombstones.h"

namespace sf::reconcile {

Result<void> Disposal::HandOver(const Instance& heir) {
  const std::lock_guard lock(undoing_);
  return lost_found_.HandOver(heir.disks_from.value, heir.uuid.value);
}

Result<void> Disposal::EndUndo(const InstanceId& old) {
  const auto rows = TRY(rows_.Fresh());  // The database of another cluster would want no disks.
  const std::lock_guard lock(undoing_);
  auto entries = lost_found_.List();
  std::erase_if(entries, [&](const images::LostEntry& entry) { return entry.object != old.value; });
  if (expiry_.Allows(*rows)) TRY(store_.undos.WithdrawExpired());
  if (entries.empty() && !Exists(storage_ / "instances" / old.value))
    return store_.undos.Withdraw(old, fmt::format("node {} no longer has the old disks", self_));
  if (TRY(store_.undos.AreDisksWanted(old)))
    return Fail(Code::kNotReady, "the disks of instance {} are still needed", old);
  // An offer also vanishes with the restore of a backup, or with an undo that has not finished.
  const bool was_wished = TRY(store::HasTombstone(store_.database, old.value));
  const std::string reason = "no undo can bring them back any more";
  for (const images::LostEntry& entry : entries) {
    if (!entry.is_for_undo) continue;
    TRY(was_wished ? lost_found_.Delete(entry) : lost_found_.Keep(entry, reason));
    if (!was_wished) Announce(entry, reason);
  }
  return was_wished ? Result<void>() : RecordLostDisks();
}

Result<void> Disposal::EvictDisks(const store::FreshRows& /*rows*/,
                                  const std::function<Result<bool>()>& needs_room) {
  const std::lock_guard lock(undoing_);
  auto entries = lost_found_.List();
  std::ranges::stable_sort(entries, {}, &images::LostEntry::left);
  for (const images::LostEntry& entry : entries) {
    if (!entry.left) continue;
    if (!TRY(needs_room())) break;
    if (entry.is_for_undo) {
      const InstanceId old(entry.object);
      TRY(store_.undos.Withdraw(old,
                                fmt::format("node {} needed the room of the old disks", self_)));
      if (TRY(store_.undos.AreDisksWanted(old))) continue;                  // An undo came first.
      if (!TRY(store::HasTombstone(store_.database, old.value))) continue;  // EndUndo() keeps them.
    }
    TRY(lost_found_.Delete(entry));
    log::Info("disks evicted from lost-found id={} name={} bytes={}", entry.id, entry.plate.name,
              entry.bytes);
  }
  return {};
}

}  // namespace sf::reconcile
