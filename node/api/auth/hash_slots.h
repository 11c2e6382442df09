// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <set>

#include "node/base/id.h"

namespace sf::api {

/// Limits the logins that hash a key at once. A wrong key costs one hash for each key of its
/// namespace, so one namespace gets only half of the slots.
///
/// Thread: any (blocks).
class HashSlots {
 public:
  /// More hashes at once would only wait for processors and take memory.
  static constexpr std::size_t kSlots = 4;
  static constexpr std::size_t kSlotsOfNamespace = kSlots / 2;

  /// Returns false if no slot became free in time.
  [[nodiscard]] bool Take(const NamespaceId& name_space, std::chrono::milliseconds patience) {
    std::unique_lock lock(mutex_);
    const bool is_free = freed_.wait_for(lock, patience, [&] {
      return holders_.size() < kSlots && holders_.count(name_space) < kSlotsOfNamespace;
    });
    if (is_free) holders_.insert(name_space);
    return is_free;
  }

  void GiveBack(const NamespaceId& name_space) {
    const std::lock_guard lock(mutex_);
    holders_.erase(holders_.find(name_space));
    freed_.notify_all();
  }

 private:
  std::mutex mutex_;  // guards holders_
  std::condition_variable freed_;
  std::multiset<NamespaceId> holders_;
};

}  // namespace sf::api
