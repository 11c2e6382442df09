// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/mesh_encryption.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "net/nftables.h"
#include "net/packet_filter.h"
#include "node/base/number.h"

namespace sf::reconcile {
namespace {

using net::Encryption;

/// Handshakes do not show a filter that opens the mesh port on the NIC only.
Result<void> CheckIsOpen(const std::string& link, std::uint16_t port) {
  const auto by = net::FindRejection(
      TRY(TRY(net::Nftables::Open()).Run("list ruleset")),
      {.in = link, .from = {0, ~0U}, .to = {0, ~0U}, .protocol = "udp", .ports = {port, port}});
  if (!by) return {};
  return Fail(Code::kConflict, "{} {} blocks {}/udp on interface {}", by->table, by->chain, port,
              link);
}

}  // namespace

Encryption MeshEncryption::Stage(const store::Picture& rows, bool current) const {
  const auto row = ToNumber<int>(rows.cluster.mesh_encryption);
  const auto stage = static_cast<Encryption>(row.value_or(0));
  return row && current ? stage : wireguard_.Remembered().value_or(stage);
}

MeshEncryption::State MeshEncryption::Keep(const store::Picture& rows, bool current,
                                           const ClusterView& view, bool fails) {
  const std::lock_guard lock(mutex_);
  const Encryption stage = Stage(rows, current);
  std::optional<std::map<IpAddress, net::WireGuard::Peer>> peers;
  std::map<IpAddress, NodeId> alive;
  if (current || !wireguard_.Remembered()) peers.emplace();
  // If a machine has got the address of a node that is gone, the newer row counts.
  std::vector<NodeRecord> nodes = rows.nodes;
  std::ranges::sort(nodes, std::greater(), &NodeRecord::last_seen);
  for (const NodeRecord& node : nodes) {
    const auto address = IpAddress::Parse(node.ip);
    if (!peers || !address || node.name == self_) continue;
    peers->emplace(*address, net::WireGuard::Peer{node.mesh_key, node.gossip_port + 1});
    const MemberView* const member = view.Find(node.name);
    if (stage == Encryption::kPrepared ||
        (member != nullptr && member->state == gossip::MemberState::kAlive))
      alive.emplace(*address, node.name);
  }
  const auto silent = wireguard_.Keep(stage, peers);
  if (!silent) return {stage, silent.error().message, /*broken=*/stage >= Encryption::kSending};
  if (stage == Encryption::kPrepared || (fails && stage != Encryption::kOff)) {
    if (const auto open = CheckIsOpen(wireguard_.link(), port_); !open)
      return {stage, open.error().message};
  }
  std::erase_if(alive, [&](const auto& node) { return !silent->contains(node.first); });
  std::string names;
  for (const auto& [address, name] : alive) names += (names.empty() ? "" : ", ") + name.value;
  return {stage, names.empty() ? "" : "WireGuard has no handshake with " + names};
}

}  // namespace sf::reconcile
