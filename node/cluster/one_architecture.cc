// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/one_architecture.h"

#include <string>

namespace sf {
namespace {

Result<bool> HasId(store::ClusterStore& cluster) { return !TRY(cluster.GetOrEmpty("id")).empty(); }

}  // namespace

Result<void> CheckArchitecture(store::ClusterStore& cluster, Architecture own) {
  const bool has_id = TRY(HasId(cluster));
  const std::string name = TRY(cluster.GetOrEmpty(kArchitectureSetting));
  if (name.empty() && !has_id) return {};
  return CheckSameArchitecture(ReadArchitecture(name).value_or(Architecture::kAmd64), own);
}

Result<void> ClaimArchitecture(store::ClusterStore& cluster, Architecture own) {
  if (!TRY(HasId(cluster)))
    TRY(cluster.GetOrMake(kArchitectureSetting, std::string(ToString(own))));
  return CheckArchitecture(cluster, own);
}

}  // namespace sf
