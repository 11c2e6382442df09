// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/urgent_change.h"

#include <algorithm>

namespace sf::store {
namespace {

bool ShouldRunOn(const NodeId& node, const Instance& instance) {
  return instance.node == node && instance.state == InstanceState::kCreated &&
         instance.power_wanted;
}

bool MayCloseOrStop(const Instance& before, const Instance& after, const NodeId& self) {
  if (ShouldRunOn(self, before) && !ShouldRunOn(self, after)) return true;
  return std::ranges::any_of(before.interfaces, [&](const Interface& old) {
    const auto now = std::ranges::find(after.interfaces, old.uuid, &Interface::uuid);
    return !old.is_closed() && (now == after.interfaces.end() || now->ingress() != old.ingress());
  });
}

bool MayCloseOrStopInstance(const Picture& before, const Picture& after, const NodeId& self) {
  static const Instance deleted{};
  return std::ranges::any_of(after.instances.ChangedSince(before.instances), [&](const auto& id) {
    if (!before.instances.contains(id)) return false;
    const Instance& now = after.instances.contains(id) ? *after.instances.at(id) : deleted;
    return MayCloseOrStop(*before.instances.at(id), now, self);
  });
}

bool MayCloseGroupPort(const Picture& before, const Picture& after) {
  return std::ranges::any_of(before.groups, [&](const Group& old) {
    if (old.published.empty()) return false;
    const auto now = std::ranges::find(after.groups, old.uuid, &Group::uuid);
    return now == after.groups.end() || now->published != old.published;
  });
}

bool ChangesNetwork(const Picture& before, const Picture& after) {
  return std::ranges::any_of(after.networks.ChangedSince(before.networks),
                             [&](const NetworkId& id) { return before.networks.contains(id); });
}

bool MayRevokeAccess(const Picture& before, const Picture& after) {
  for (const auto& [name_space, keys] : before.keys) {
    for (const NamespaceKey& old : keys) {
      const NamespaceKey* const now = after.FindKey(name_space, old.name);
      if (now == nullptr || now->nonce != old.nonce) return true;
    }
  }
  return before.trusted_by != after.trusted_by || before.children != after.children;
}

}  // namespace

bool IsUrgentChange(const Picture& before, const Picture& after, const NodeId& self) {
  // A new node counts as well, because a node that believes itself alone serves the networks.
  return before.global_changes != after.global_changes ||
         MayCloseOrStopInstance(before, after, self) || MayCloseGroupPort(before, after) ||
         ChangesNetwork(before, after) || MayRevokeAccess(before, after);
}

}  // namespace sf::store
