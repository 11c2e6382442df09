// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/mesh_prober.h"

#include <fmt/ranges.h>

#include <utility>
#include <vector>

#include "net/node_link.h"
#include "node/base/log.h"

namespace sf::reconcile {

MeshProber::MeshProber(EventLoop& loop, const net::MeshSettings& settings, Metrics& metrics)
    : settings_(settings),
      socket_(net::ProbeSocket::Open(net::NodeLink::Of(settings.cluster_id).index)) {
  metrics.Gauge("shakenfist_mesh_failing_peers",
                "Living nodes that do not answer a full-size frame through the mesh.",
                [this] { return unreached_peers().size(); });
  metrics.Gauge("shakenfist_mesh_lossy_peers", "Living nodes whose probes keep losing some frames.",
                [this] { return lossy_peers().size(); });
  if (!socket_) {
    log::Warn("{}", socket_.error().message);
    return;
  }
  watch_.emplace(loop, socket_->descriptor(), [this] { Read(); }, [] {});
  watch_->Want(true, false);
}

void MeshProber::SetLine(const Line& line) {
  if (std::exchange(line_, line) != line) rounds_.Restart();
}

void MeshProber::Read() {
  for (const auto& [node, is_answer, size] : socket_->Read()) {
    if (is_answer) rounds_.OnAnswer(node, size >= line_.mtu);
  }
}

bool MeshProber::Tick(const ClusterView& view) {
  if (!watch_) return false;
  Read();  // After a stall of this process, the answers are already there.
  for (const IpAddress peer : rounds_.Tick(line_.mtu > 0 ? view : ClusterView())) {
    socket_->Ask(peer, net::ProbeSocket::kSmall);
    socket_->Ask(peer, line_.mtu);
  }
  lossy_peers_.Write(rounds_.LossyPeers());
  const auto faults = rounds_.Faults();
  const std::string now = Describe(faults);
  if (now == problem()) return false;
  problem_.Write(now);
  std::vector<std::string> unreached;
  unreached.reserve(faults.size());
  for (const auto& [node, fault] : faults) unreached.push_back(node.value);
  unreached_peers_.Write(std::move(unreached));
  if (now.empty()) log::Info("frames cross the mesh again");
  if (!now.empty()) log::Warn("{}", now);
  return true;
}

std::string MeshProber::Describe(const std::map<NodeId, ProbeRounds::Fault>& faults) const {
  std::vector<std::string> silent;
  std::vector<std::string> narrow;
  for (const auto& [node, fault] : faults)
    (fault == ProbeRounds::Fault::kNoFrames ? silent : narrow).push_back(node.value);
  std::vector<std::string> parts;
  if (!silent.empty()) {
    const std::string ports = line_.encrypted
                                  ? fmt::format("{0}/udp, or {1}/udp on interface sf-wg-{0}",
                                                settings_.gossip_port + 1, settings_.port)
                                  : fmt::format("{}/udp", settings_.port);
    parts.push_back(fmt::format("no reply to mesh probes from {}; a firewall may be blocking {}",
                                fmt::join(silent, ", "), ports));
  }
  if (!narrow.empty()) {
    parts.push_back(fmt::format(
        "only small mesh probes get a reply from {}; the path may have a lower MTU than {} ({})",
        fmt::join(narrow, ", "), settings_.nic, line_.mtu - net::NodeLinkMtu(0, line_.encrypted)));
  }
  return fmt::format("{}", fmt::join(parts, ". Also, "));
}

}  // namespace sf::reconcile
