// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace sf::api {

/// Describes a kind of problem or notice. Each kind is an alert of
/// node/package/monitoring/alerts.yml, and a test keeps the two lists equal.
struct Condition {
  std::string_view name;  ///< This is the alert's name without "ShakenFist".
  std::string_view remedy;
  /// Tenants get this remedy instead. They see a notice of their instances' nodes only if it is
  /// set.
  std::string_view user_remedy = {};
  /// A notice is shown, but does not make the cluster unhealthy.
  bool is_notice = false;
  /// All nodes find it in the same rows, so the status names no node.
  bool is_cluster_wide = false;
  /// False if only GET /status can judge it. It then has no series of shakenfist_condition.
  bool has_metric = true;
};

/// The status lists them in this order.
std::span<const Condition> Conditions();

/// Returns null for an unknown name, as from a node of a newer release.
const Condition* FindCondition(std::string_view name);

}  // namespace sf::api
