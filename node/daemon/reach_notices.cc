// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/reach_notices.h"

#include <fmt/ranges.h>

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/control/groups/group_members.h"
#include "node/health/conditions.h"

namespace sf {
namespace {

using ImagesInUse = std::set<std::pair<NamespaceId, std::string>>;

/// A group without members has no artifact yet.
void AddImagesOfGroups(const store::Picture& rows, ImagesInUse& images) {
  for (const Group& group : rows.groups) {
    const auto member = control::ParseMember(group, group.wanted);
    if (!member) continue;
    for (const DiskSpec& disk : member->spec.disks) {
      if (const auto image = images::ParseImageUrl(disk.base.value_or("")))
        images.emplace(group.name_space, ToString(*image));
    }
  }
}

/// Returns the missing addresses by the namespace whose reach must list them.
Result<std::map<NamespaceId, std::set<std::string>>> FindMissingServers(
    const store::Store& store, const store::Picture& rows, const reconcile::ImageAccess& access) {
  // Tenants choose the names, so their slow name servers must not stall the job.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  ImagesInUse images = TRY(store.image_sources.ListOfLimited());
  AddImagesOfGroups(rows, images);
  std::map<NamespaceId, std::set<std::string>> missing;
  for (const auto& [owner, url] : images) {
    if (std::chrono::steady_clock::now() > deadline) break;
    const NamespaceId parent = rows.ParentOf(owner);
    if (const auto server = TRY(access.FindBlocked(store, owner, url)))
      missing[parent.empty() ? owner : parent].insert(server->address);
  }
  return missing;
}

}  // namespace

Result<health::Findings> FindReachNotices(const store::Store& store, const store::Picture& rows,
                                          const reconcile::ImageAccess& access) {
  health::Findings findings;
  if (const auto tenants = TRY(store.namespaces.ListWithoutReach()); !tenants.empty()) {
    findings.push_back(
        {&health::kReachNotChosen,
         fmt::format("tenants that reach everything, including your LAN: {}", tenants.size()),
         fmt::to_string(fmt::join(tenants, ", "))});
  }
  std::vector<std::string> needs;
  for (const auto& [owner, addresses] : TRY(FindMissingServers(store, rows, access)))
    needs.push_back(fmt::format("{} needs {}", owner, fmt::join(addresses, ",")));
  if (!needs.empty()) {
    findings.push_back({&health::kImageServerBlocked,
                        "groups or images use servers outside their namespace's reach",
                        fmt::to_string(fmt::join(needs, "; "))});
  }
  return findings;
}

}  // namespace sf
