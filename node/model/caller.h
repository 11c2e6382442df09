// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/base/id.h"
#include "node/model/artifact.h"
#include "node/model/namespace.h"
#include "node/model/scope.h"

namespace sf {

/// Who sent a request, and what they may access. All access rights are decided here. For a caller,
/// the objects of others do not exist.
///
/// Each of the rights IsAdmin(), Governs(), Owns() and Manages() includes those after it.
class Caller {
 public:
  /// Has not logged in, and owns nothing.
  static Caller Anonymous() { return Caller(NamespaceId()); }
  /// A node, or root on its machine. Neither has a stored key.
  static Caller System(std::string key_name = {}) {
    Caller caller(kSystemNamespace);
    caller.key_name = std::move(key_name);
    return caller;
  }
  static Caller WithKey(NamespaceId name_space, const NamespaceKey& key) {
    Caller caller(std::move(name_space));
    caller.UseKey(key);
    return caller;
  }
  /// The token of the node `via` names the key, but not its rights.
  static Caller Forwarded(NodeId via, NamespaceId name_space, std::string key_name,
                          std::string key_nonce) {
    Caller caller =
        WithKey(std::move(name_space),
                {.name = std::move(key_name), .hash = {}, .nonce = std::move(key_nonce)});
    caller.via = std::move(via);
    return caller;
  }
  /// Acts for a namespace without its trust and its children. store::Picture::CallerFor() has them.
  static Caller Within(NamespaceId name_space, NamespaceId parent = {}) {
    Caller caller(std::move(name_space));
    caller.parent = std::move(parent);
    return caller;
  }

  NamespaceId name_space;
  std::string key_name = {};
  NodeId via = {};                        ///< the node that forwarded their call; empty: none
  std::set<NamespaceId> trusted_by = {};  ///< namespaces that trust theirs
  NamespaceId parent = {};                ///< empty: none
  bool has_budget = false;                ///< their namespace can have children
  std::set<NamespaceId> children = {};
  bool read_only = false;           ///< their key allows only reading
  std::int64_t key_expires_at = 0;  ///< seconds since the epoch; 0: never
  std::string key_nonce = {};       ///< differs after the key is replaced; empty without a key

  void UseKey(const NamespaceKey& key) {
    key_name = key.name;
    key_nonce = key.nonce;
    read_only = key.read_only;
    key_expires_at = key.expires_at;
  }
  bool HasLesserKey() const { return read_only || key_expires_at != 0; }
  Grantor AsGrantor() const { return {name_space, key_name, key_nonce}; }

  /// Whether they run the cluster: its nodes, LANs, devices, public ports and budgets. Never use
  /// this to decide whose objects they see.
  bool IsAdmin() const { return name_space == kSystemNamespace; }
  bool MayCreateNamespaces() const { return IsAdmin() || has_budget; }
  /// Whether they may set the quota of `other`, and delete it.
  bool Governs(const NamespaceId& other) const { return SeesAll() || children.contains(other); }
  /// Whether they may use the instances and networks of `owner`, with all that belongs to these.
  bool Owns(const NamespaceId& owner) const { return Governs(owner) || owner == name_space; }
  /// Whether they may use the namespace `owner` and its artifacts, and create instances in it.
  /// Trust gives exactly these rights.
  bool Manages(const NamespaceId& owner) const { return Owns(owner) || trusted_by.contains(owner); }
  bool MayUse(const Artifact& artifact) const {
    return Manages(artifact.name_space) || artifact.shared ||
           (artifact.shared_with_children && artifact.name_space == parent);
  }

  /// The namespace of a list or a bare name, if the request names none. Nothing means all. It never
  /// includes children, so that a parent's scripts cannot take their objects for its own.
  std::optional<NamespaceId> DefaultScope() const {
    return SeesAll() ? std::nullopt : std::optional(name_space);
  }
  /// The namespaces that they manage.
  NamespaceScope Managed() const {
    if (SeesAll()) return NamespaceScope::All();
    std::vector<NamespaceId> all(trusted_by.begin(), trusted_by.end());
    all.insert(all.end(), children.begin(), children.end());
    all.push_back(name_space);
    return all;
  }

 private:
  explicit Caller(NamespaceId own) : name_space(std::move(own)) {}

  bool SeesAll() const { return name_space == kSystemNamespace; }
};

}  // namespace sf
