// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <vector>

namespace sf {

/// A map whose copies share their entries until one of them is changed.
///
/// Thread: any for reading. While a copy is being changed, its original must stay alive.
template <class Key, class Value>
class CopyOnWriteMap {
 public:
  CopyOnWriteMap() = default;
  // There are no moves, so entries_ is never null.
  CopyOnWriteMap(const CopyOnWriteMap&) = default;
  CopyOnWriteMap& operator=(const CopyOnWriteMap&) = default;

  auto begin() const { return entries_->cbegin(); }
  auto end() const { return entries_->cend(); }
  typename std::map<Key, Value>::const_iterator find(const Key& key) const {
    return entries_->find(key);
  }
  const Value& at(const Key& key) const { return entries_->at(key); }
  bool contains(const Key& key) const { return entries_->contains(key); }
  std::size_t size() const { return entries_->size(); }
  bool empty() const { return entries_->empty(); }

  Value& operator[](const Key& key) { return Unshared()[key]; }
  void erase(const Key& key) {
    if (contains(key)) Unshared().erase(key);
  }

  /// The keys that were added or removed since `before`, or that have another value.
  std::vector<Key> ChangedSince(const CopyOnWriteMap& before) const {
    std::vector<Key> keys;
    if (entries_ == before.entries_) return keys;
    auto old = before.begin();
    const auto old_end = before.end();
    for (const auto& entry : *entries_) {
      if (old != old_end && *old == entry) {
        ++old;
        continue;
      }
      for (; old != old_end && old->first < entry.first; ++old) keys.push_back(old->first);
      const bool existed = old != old_end && old->first == entry.first;
      if (!existed || old->second != entry.second) keys.push_back(entry.first);
      if (existed) ++old;
    }
    for (; old != old_end; ++old) keys.push_back(old->first);
    return keys;
  }

 private:
  std::map<Key, Value>& Unshared() {
    if (entries_.use_count() > 1) entries_ = std::make_shared<std::map<Key, Value>>(*entries_);
    return *entries_;
  }

  std::shared_ptr<std::map<Key, Value>> entries_ = std::make_shared<std::map<Key, Value>>();
};

}  // namespace sf
