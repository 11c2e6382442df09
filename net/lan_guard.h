// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "net/mesh.h"
#include "node/base/result.h"
#include "templates/render.h"

namespace sf::net {

/// The guests of tenants on all LANs of the cluster, and the nodes that they must stay out of.
struct LanGuests {
  std::set<std::string> macs = {};
  std::set<std::string> addresses = {};
  std::set<std::string> bridges = {};
  std::set<std::string> nodes4 = {};
  std::set<std::string> nodes6 = {};
  std::string public_ports = {};  ///< those that the nodes offer, as in "80,8000-8999"
  bool operator==(const LanGuests&) const = default;
};

/// Lets this host accept and route no new connection from such a guest, except to the API and to
/// published ports (lan_guard.nft).
///
/// Thread: worker (blocks).
class LanGuard {
 public:
  LanGuard(MeshSettings settings, const Templates& templates)
      : settings_(std::move(settings)), templates_(templates) {}

  /// Loads the rules if they differ or were removed. Without guests, none is left.
  Result<void> Keep(const LanGuests& guests);

 private:
  const MeshSettings settings_;
  const Templates& templates_;
  std::mutex mutex_;
  std::optional<LanGuests> loaded_;
};

}  // namespace sf::net
