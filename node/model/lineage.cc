// SPDX-License-Identifier: Apache-2.0
#include "node/model/lineage.h"

#include <algorithm>
#include <functional>
#include <ranges>

namespace sf {
namespace {

bool IsSameNic(const Interface& one, const Interface& other) {
  return one.network == other.network && one.mac == other.mac;
}

bool IsAmong(const Interface& nic, const std::vector<Interface>& interfaces) {
  return std::ranges::any_of(interfaces, std::bind_front(IsSameNic, nic));
}

bool HasOverlap(const std::vector<PublishedPort>& ports, const PublishedPort& port) {
  return FindOverlap(ports, port.range()) != ports.end();
}

}  // namespace

void CarryOver(const Instance& now, WantedInstance& successor) {
  successor.spec.name = now.spec.name;
  successor.spec.lifetime_s = LifetimeOf(now);
  successor.spec.interfaces.clear();
  for (const Interface& nic : now.interfaces) successor.spec.interfaces.push_back(SpecOf(nic));
  successor.metadata = now.metadata;
  successor.leased = now.leased;
  successor.snapshots = now.snapshots;
}

std::vector<Interface> WithIngressOf(const std::vector<Interface>& later,
                                     std::vector<Interface> then) {
  for (Interface& nic : then) {
    auto counterpart = std::ranges::find_if(later, std::bind_front(IsSameNic, nic));
    if (counterpart == later.end()) {
      counterpart = std::ranges::find_if(later, [&](const Interface& other) {
        return other.order == nic.order && !IsAmong(other, then);
      });
    }
    nic.ingress() = counterpart != later.end() ? counterpart->ingress() : Ingress();
  }
  return then;
}

std::vector<Interface> ReturningInterfaces(const std::vector<Interface>& present,
                                           const std::vector<Interface>& then) {
  std::vector<PublishedPort> freed;
  for (const Interface& nic : present) {
    if (!IsAmong(nic, then)) freed.append_range(nic.published);
  }
  std::vector<Interface> returning = WithIngressOf(present, then);
  for (auto [nic, former] : std::views::zip(returning, then)) {
    if (IsAmong(nic, present)) continue;
    if (former.floating.empty()) nic.ingress() = {};
    nic.published.clear();
    for (const PublishedPort& port : freed) {
      if (HasOverlap(former.published, port) && !HasOverlap(nic.published, port))
        nic.published.push_back(port);
    }
  }
  return returning;
}

}  // namespace sf
