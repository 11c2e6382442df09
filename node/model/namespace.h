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

/// A budget limits the number of children by this name.
inline constexpr const char* kChildCount = "namespaces";

/// A key as it is stored: only the hash of the secret. Every token made with the key contains the
/// nonce, so replacing or deleting the key ends its tokens. For a person, see person.h.
struct NamespaceKey {
  std::string name;
  std::string hash;
  std::string nonce;
  bool read_only = false;
  std::int64_t expires_at = 0;  ///< seconds since the epoch; 0: never

  /// Whether it may do less than other keys. Then it also cannot make or delete keys.
  bool IsLesser() const { return read_only || expires_at != 0; }
};

/// The key that sets another key, or adds trust. It is empty for a command on a node's machine.
struct Grantor {
  NamespaceId name_space = {};
  std::string key_name = {};
  std::string nonce = {};
};

/// A key without its hash, and what is known of its past. Times are seconds since the epoch, or 0.
struct KeyHistory {
  NamespaceId name_space;
  NamespaceKey key;
  std::int64_t set_at = 0;
  Grantor set_by = {};
  std::int64_t last_used_at = 0;
};

struct TrustHistory {
  NamespaceId name_space;
  NamespaceId trusted;
  Grantor set_by = {};
};

/// The keys and trusts that a key has set, directly or through others, and that still exist.
struct KeyGrants {
  std::vector<KeyHistory> keys;
  std::vector<TrustHistory> trusts;
  std::vector<std::string> untraced_keys;  ///< others of its namespace, with an unknown grantor
};

/// What has become of the grants of a key that was deleted.
struct DeletedKey {
  KeyGrants kept = {};
  KeyGrants deleted = {};
  std::vector<NamespaceId> namespaces = {};  ///< from which it was deleted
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
  NamespaceId parent = {};        ///< empty: none
  Limits budget = {};             ///< for the quotas of its children; empty: it can have none
  std::int64_t stop_after_s = 0;  ///< how long its instances run after a start; 0: for ever
  bool nested_virtualization = false;
};

}  // namespace sf
