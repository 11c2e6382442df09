// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "node/base/result.h"
#include "templates/render.h"

namespace sf::net {

/// Lets this host forward IPv6 for guests. The kernel has only one switch for all links. So if the
/// host was no router, forwarding6.nft keeps it from routing for others, and its links keep the
/// behaviour of a host. All of it stays when the daemon stops.
///
/// Thread: worker (blocks); one at a time.
class Ipv6Forwarding {
 public:
  Ipv6Forwarding(std::string cluster_id, const Templates& templates)
      : cluster_id_(std::move(cluster_id)), templates_(templates) {}

  Result<void> Keep();
  /// Undoes Keep(), also that of an earlier process. Changes nothing on a host that had none.
  Result<void> Clear();

 private:
  std::string Table() const;
  /// This file exists if this cluster has switched forwarding on. Both end at a reboot.
  std::string Marker() const;
  bool RoutesForOthers() const;

  const std::string cluster_id_;
  const Templates& templates_;
  std::optional<std::string> loaded_;  ///< the rules; unset: unknown
  std::string listed_;                 ///< the kernel's listing of them
};

}  // namespace sf::net
