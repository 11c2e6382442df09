// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/model/namespace.h"

namespace sf {

/// Who sent a request, and what they may access. All access rights are decided here. For a caller,
/// the objects of others do not exist.
struct Caller {
  NamespaceId name_space;
  std::string key_name = {};
  NodeId via = {};                        ///< the node that forwarded their call; empty: none
  std::set<NamespaceId> trusted_by = {};  ///< namespaces that trust theirs
  bool read_only = false;                 ///< their key allows only reading
  bool has_lesser_key = false;            ///< it cannot make or delete keys
  std::string key_nonce = {};  ///< differs after the key is replaced; empty without a key

  bool IsAdmin() const { return name_space == kSystemNamespace; }
  /// Whether they may use the instances and networks of `owner`, with all that belongs to these.
  bool Owns(const NamespaceId& owner) const { return IsAdmin() || owner == name_space; }
  /// Whether they may use the namespace `owner` and its artifacts, and create instances in it.
  /// Trust gives exactly these rights.
  bool Manages(const NamespaceId& owner) const { return Owns(owner) || trusted_by.contains(owner); }
  /// The namespaces that they manage. Not for administrators, who manage all.
  std::vector<NamespaceId> Managed() const {
    std::vector<NamespaceId> all(trusted_by.begin(), trusted_by.end());
    all.push_back(name_space);
    return all;
  }
};

}  // namespace sf
