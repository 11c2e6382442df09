// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/health/condition.h"
#include "node/types/status.h"

namespace sf::health {

/// A condition that holds somewhere in the cluster.
struct Alert {
  std::string name;     ///< of the condition; a newer node may report one that this release lacks
  std::string subject;  ///< a node, or a tenant's object; empty for the cluster as a whole
  std::string cause;
  bool is_notice = false;
  /// Tells apart the alerts of one condition and subject: the resource that runs out, the replica
  /// that is missing, or the node of a stuck instance.
  std::string aspect = {};

  bool operator==(const Alert&) const = default;
};

using Alerts = std::vector<Alert>;

Alert MakeAlert(const Condition& condition, std::string cause, std::string subject = "");

/// Whether `symptom` goes unreported while `cause` holds.
bool Hides(const Alert& cause, const Alert& symptom);

enum class Audience : std::uint8_t { kOperator, kTenant };

struct Summary {
  std::vector<ProblemView> problems;
  std::vector<ProblemView> notices;
};

/// Groups alerts by their condition. Subjects with the same cause share a line. Unknown conditions
/// come last, and have no remedy.
Summary Summarize(const Alerts& alerts, Audience audience);

}  // namespace sf::health
