// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "node/model/namespace.h"
#include "node/store/access/grant_store.h"

namespace sf::api {

/// Collects the uses of keys in memory, so that no request waits for their record or fails with it.
///
/// Thread: any.
class KeyUses {
 public:
  /// `now` is in seconds since the epoch.
  void Note(const NamespaceId& name_space, const NamespaceKey& key, std::int64_t now);

  bool HasUnsaved() const;
  /// Keeps the uses that it could not save. Thread: one worker (blocks).
  Result<void> Save(store::GrantStore& grants);

 private:
  struct Use {
    NamespaceId name_space;
    std::int64_t time = 0;
  };

  mutable std::mutex mutex_;  // guards both maps, whose keys are nonces
  std::map<std::string, Use> unsaved_;
  std::map<std::string, std::int64_t> saved_;  ///< the times in the database
};

}  // namespace sf::api
