// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/types/limits.h"
#include "node/types/reach.h"

namespace sf {

/// Users of this namespace administer the cluster.
inline const NamespaceId kSystemNamespace{"system"};

/// A resource that Limits lack has no limit. But only a namespace with a limit for devices gets
/// any, except for system.
inline constexpr const char* kLimited[] = {"cpus",      "memory",   "disk",   "instances",
                                           "addresses", "networks", "devices"};

/// A key as it is stored: only the hash of the secret. Every token made with the key contains the
/// nonce, so replacing or deleting the key ends its tokens.
struct NamespaceKey {
  std::string name;
  std::string hash;
  std::string nonce;
  bool read_only = false;
  std::int64_t expires_at = 0;  ///< seconds since the epoch; 0: never

  /// Whether it may do less than other keys. Then it also cannot make or delete keys.
  bool IsLesser() const { return read_only || expires_at != 0; }
};

struct Namespace {
  NamespaceId name;
  std::string state = "created";  ///< created or deleted
  std::vector<std::string> key_names;
  std::vector<NamespaceKey> lesser_keys = {};  ///< those of them that may do less, without hashes
  std::vector<NamespaceId> trusted = {};       ///< users of these may manage it; system always may
  Limits limits = {};
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t version = 0;
  Reach reach = {};               ///< binds all its networks
  std::string public_ports = {};  ///< that it may make public, as PortRanges reads them
  /// In seconds since the epoch, by name. Keys of older releases have no entry.
  std::map<std::string, std::int64_t> keys_created_at = {};
};

}  // namespace sf
