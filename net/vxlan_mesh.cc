// SPDX-License-Identifier: Apache-2.0
#include "net/vxlan_mesh.h"

#include <algorithm>

#include "net/netlink.h"
#include "net/node_link.h"

namespace sf::net {

Result<Kernel> VxlanMesh::ReadLinks() const {
  Kernel kernel;
  kernel.links = TRY(TRY(Netlink::Open()).Links());
  return kernel;
}

Result<Kernel> VxlanMesh::Read() const {
  Kernel kernel = TRY(ReadLinks());
  kernel.entries = TRY(TRY(Netlink::Open()).FdbEntries());
  return kernel;
}

Result<Kernel> VxlanMesh::ReadNic() const {
  Kernel kernel;
  kernel.links = TRY(TRY(Netlink::Open()).FindLinks({settings_.nic}));
  return kernel;
}

Result<Kernel> VxlanMesh::ReadMesh(Vni vni) const {
  Netlink netlink = TRY(Netlink::Open());
  Kernel kernel;
  kernel.links = TRY(netlink.FindLinks({settings_.nic, BridgeName(vni), VxlanName(vni)}));
  const auto device = std::ranges::find(kernel.links, VxlanName(vni), &Link::name);
  if (device != kernel.links.end()) kernel.entries = TRY(netlink.FdbEntries(device->index));
  return kernel;
}

// A change may have failed because another job made it at the same moment, so the wanted meshes are
// compared once more. Others are not removed then, because some may be newer than `wanted`.
Result<VxlanMesh::Outcome> VxlanMesh::Keep(const WantedMeshes& wanted, const Kernel& kernel) const {
  Outcome outcome = TRY(CarryOut(wanted, kernel));
  if (outcome.errors.empty()) return outcome;
  for (const auto& [vni, network] : wanted.networks) outcome.errors.erase(network);
  const WantedMeshes again{.networks = wanted.networks,
                           .peers = wanted.peers,
                           .all = false,
                           .encrypted = wanted.encrypted};
  outcome.errors.merge(TRY(CarryOut(again, TRY(Read()))).errors);
  return outcome;
}

Result<void> VxlanMesh::KeepNodeLink(const WantedMeshes& wanted, const Kernel& kernel) const {
  const auto changes = TRY(PlanNodeLink(settings_, wanted, kernel));
  return changes.empty() ? Result<void>() : TRY(Netlink::Open()).Do(changes);
}

Result<VxlanMesh::Outcome> VxlanMesh::CarryOut(const WantedMeshes& wanted,
                                               const Kernel& kernel) const {
  MeshPlan plan = TRY(PlanMeshes(settings_, wanted, kernel));
  Outcome outcome;
  outcome.errors = std::move(plan.errors);
  if (plan.changes.empty()) return outcome;
  Netlink netlink = TRY(Netlink::Open());
  for (const auto& [networks, changes] : plan.changes) {
    const auto done = netlink.Do(changes);
    outcome.changed += networks.size();
    if (done) continue;
    for (const NetworkId& network : networks) outcome.errors[network] = done.error();
  }
  return outcome;
}

}  // namespace sf::net
