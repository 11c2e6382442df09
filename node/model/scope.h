// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <initializer_list>
#include <utility>
#include <vector>

#include "node/base/id.h"

namespace sf {

/// Selects either all objects of a kind, or those with the listed IDs. Only All() selects all, so a
/// list that was filtered down to nothing selects nothing.
template <class Id>
class ScopeOf {
 public:
  static ScopeOf All() {
    ScopeOf scope;
    scope.is_all_ = true;
    return scope;
  }
  ScopeOf() = default;
  ScopeOf(std::vector<Id> ids) : ids_(std::move(ids)) {}
  ScopeOf(std::initializer_list<Id> ids) : ids_(ids) {}

  bool is_all() const { return is_all_; }
  bool is_none() const { return !is_all_ && ids_.empty(); }
  bool Contains(const Id& id) const { return is_all_ || std::ranges::contains(ids_, id); }
  /// Empty for All().
  const std::vector<Id>& ids() const { return ids_; }

  /// Removes listed IDs. All() lists none, and stays as it is.
  template <class Predicate>
  void EraseIf(Predicate predicate) {
    std::erase_if(ids_, predicate);
  }

  bool operator==(const ScopeOf&) const = default;

 private:
  bool is_all_ = false;
  std::vector<Id> ids_;
};

using NamespaceScope = ScopeOf<NamespaceId>;

}  // namespace sf
