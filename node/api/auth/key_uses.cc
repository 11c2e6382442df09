// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/key_uses.h"

#include "node/base/periodic_job.h"

namespace sf::api {

void KeyUses::Note(const NamespaceId& name_space, const NamespaceKey& key, std::int64_t now) {
  const std::lock_guard lock(mutex_);
  const auto saved = saved_.find(key.nonce);
  if (saved == saved_.end() || now >= saved->second + store::kKeyUsePeriod)
    unsaved_[key.nonce] = {name_space, now};
}

bool KeyUses::HasUnsaved() const {
  const std::lock_guard lock(mutex_);
  return !unsaved_.empty();
}

Result<void> KeyUses::Save(store::GrantStore& grants) {
  std::unique_lock lock(mutex_);
  const auto due = unsaved_;
  if (due.empty()) return {};
  std::erase_if(saved_, [now = due.begin()->second.time](const auto& entry) {
    return now >= entry.second + store::kKeyUsePeriod;
  });
  for (const auto& [nonce, use] : due) {
    lock.unlock();
    const std::int64_t stored = TRY(grants.RecordUse(use.name_space, nonce, use.time));
    PeriodicJob::NoteProgress();
    lock.lock();
    saved_[nonce] = stored;
    unsaved_.erase(nonce);
  }
  return {};
}

}  // namespace sf::api
