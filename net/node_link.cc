// SPDX-License-Identifier: Apache-2.0
#include "net/node_link.h"

#include <algorithm>
#include <set>

#include "net/egress.h"
#include "net/wireguard.h"
#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

/// The meshes of networks have the two ranges of indices below this one.
constexpr int kNodeLinkIndices = 0x30000000;
/// Other marks of public ports are addresses of nodes, and none of these is in this range.
constexpr std::uint32_t kNodeLinkMarks = 0xf5000000;

void PlanEntries(const NodeLink& link, const std::set<IpAddress>& peers,
                 const std::vector<FdbEntry>& entries, std::vector<Change>& changes) {
  std::set<FdbEntry> missing;
  for (const IpAddress peer : peers) missing.insert({link.index, MacOfNode(peer), peer});
  for (const FdbEntry& entry : entries) {
    if (entry.link == link.index && missing.erase(entry) == 0)
      changes.emplace_back(RemoveFdbEntry{entry});
  }
  for (const FdbEntry& entry : missing) changes.emplace_back(AddFdbEntry{entry});
}

}  // namespace

NodeLink NodeLink::Of(const std::string& cluster_id) {
  constexpr std::size_t kDigestSize = 16;
  const Vni vni = ToNumber<Vni>(HexDigest(cluster_id, kDigestSize).substr(0, 6), 16).value_or(0);
  return {.vni = vni,
          .index = kNodeLinkIndices | static_cast<int>(vni),
          .name = fmt::format("{}n{:06x}", kWayOut, vni),
          .mark = kNodeLinkMarks | vni};
}

Mac MacOfNode(IpAddress node) {
  const auto byte = [node](int shift) { return static_cast<std::uint8_t>(node.value >> shift); };
  return {0x02, 0x53, byte(24), byte(16), byte(8), byte(0)};
}

IpAddress NodeOfMac(const Mac& mac) {
  IpAddress node;
  for (std::size_t i = 2; i < mac.size(); ++i) node.value = node.value << 8 | mac.at(i);
  return node;
}

int NodeLinkMtu(int nic_mtu, bool encrypted) {
  return nic_mtu - kVxlanOverhead - (encrypted ? kWireGuardOverhead : 0);
}

Result<std::vector<Change>> PlanNodeLink(const MeshSettings& settings, const WantedMeshes& wanted,
                                         const Kernel& kernel) {
  const NodeLink link = NodeLink::Of(settings.cluster_id);
  const auto found = std::ranges::find(kernel.links, link.name, &Link::name);
  const bool exists = found != kernel.links.end();
  std::vector<Change> changes;
  if (wanted.peers.empty()) {
    if (exists) changes = {RemoveLink{found->index}, MarkRule{.mark = link.mark, .present = false}};
    return changes;
  }
  const auto nic = std::ranges::find(kernel.links, settings.nic, &Link::name);
  if (nic == kernel.links.end()) return Fail(Code::kUnavailable, "NODE_MESH_NIC does not exist");
  const Vxlan vxlan = VxlanOf(settings, link.vni, nic->index, wanted.encrypted);
  const bool fits = exists && found->vxlan == vxlan;
  if (exists && !fits) changes.emplace_back(RemoveLink{found->index});
  if (!fits)
    changes.emplace_back(AddVxlan{link.index, link.name, vxlan, MacOfNode(settings.local)});
  const int mtu = NodeLinkMtu(nic->mtu, wanted.encrypted);
  if (!fits || !found->up || found->mtu != mtu || found->mac != MacOfNode(settings.local)) {
    changes.insert(changes.end(),
                   {NoLinkLocal{link.index}, SetLink{.index = link.index,
                                                     .mtu = mtu,
                                                     .up = true,
                                                     .mac = MacOfNode(settings.local),
                                                     .no_arp = true}});
  }
  PlanEntries(link, wanted.peers, fits ? kernel.entries : std::vector<FdbEntry>(), changes);
  return changes;
}

}  // namespace sf::net
