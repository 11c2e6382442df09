// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <vector>

#include "node/cluster/cluster_view.h"
#include "node/health/alerts.h"
#include "node/health/report.h"
#include "node/model/artifact.h"
#include "node/store/cache/picture.h"

namespace sf::health {

struct ClusterState {
  const store::Picture& rows;
  bool rows_are_stale;
  const ClusterView& members;
  const Reports& reports;
};

/// The result of a check, with what it was based on.
struct ClusterHealth {
  std::shared_ptr<const store::Picture> rows;
  Reports reports;
  Alerts alerts;
};

/// Returns what the operator sees. The rows must have their heartbeats, and each of their nodes an
/// entry in the reports.
Alerts JudgeCluster(const ClusterState& cluster, bool secrets_are_changing);

/// Returns what a tenant sees. Reports may be missing.
Alerts JudgeNamespace(const ClusterState& cluster, const NamespaceId& owner,
                      const std::vector<Artifact>& artifacts);

/// Returns the nodes that have not taken the last step of `rotate-secrets`. `rows` must have their
/// heartbeats.
std::vector<NodeId> NodesWithOldSecrets(const store::Picture& rows);

}  // namespace sf::health
