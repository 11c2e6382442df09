// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/mesh.h"
#include "net/probe_socket.h"
#include "node/base/event_loop.h"
#include "node/base/metrics.h"
#include "node/base/published.h"
#include "node/reconcile/networks/probe_rounds.h"

namespace sf::reconcile {

/// Proves that frames as large as those of guests cross the mesh to each peer, and back. Handshakes
/// and gossip do not show that, because their packets are small and use other ports.
///
/// Thread: loop, unless noted.
class MeshProber {
 public:
  MeshProber(EventLoop& loop, const net::MeshSettings& settings, Metrics& metrics);

  /// Describes the node link, as the last pass has left it.
  struct Line {
    int mtu = 0;  ///< It is 0 if there is no link.
    bool encrypted = false;
    bool operator==(const Line&) const = default;
  };
  void SetLine(const Line& line);

  /// Call every second. Returns whether the problem has changed.
  bool Tick(const ClusterView& view);
  void Stop() { watch_.reset(); }

  /// Names the peers that fail, and the likely cause. It is empty if none does. Thread: any.
  std::string problem() const { return *problem_.Read(); }
  std::vector<std::string> lossy_peers() const { return *lossy_peers_.Read(); }  ///< Thread: any.
  /// Returns the peers that problem() names. Thread: any.
  std::vector<std::string> unreached_peers() const { return *unreached_peers_.Read(); }

 private:
  void Read();
  std::string Describe(const std::map<NodeId, ProbeRounds::Fault>& faults) const;

  const net::MeshSettings settings_;
  const Result<net::ProbeSocket> socket_;
  std::optional<EventLoop::Watch> watch_;
  Line line_;
  ProbeRounds rounds_;
  Published<std::string> problem_;
  Published<std::vector<std::string>> lossy_peers_;
  Published<std::vector<std::string>> unreached_peers_;
};

}  // namespace sf::reconcile
