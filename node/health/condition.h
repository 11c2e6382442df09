// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace sf::health {

inline constexpr std::string_view kTellAdministrator = "Contact an administrator if this persists.";

/// Describes a kind of problem or notice. Each kind is an alert of
/// node/package/monitoring/alerts.yml, and a test keeps the two lists equal.
struct Condition {
  std::string_view name;  ///< This is the alert's name without "ShakenFist".
  /// The cause and its effect on users, in Markdown, because only docs/reference.md shows it.
  std::string_view meaning;
  /// Each command in it is complete, with capitals for what the reader fills in.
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
  /// A tenant can cause it on healthy nodes, so it is no reason to call the operator.
  bool tenant_can_cause = false;
  /// Only the daily reminder has this problem, as if it were a notice.
  bool can_wait_a_day = false;

  using Symptoms = std::array<const Condition*, 6>;  ///< Unused elements are null.
  /// A node that has this condition does not report these, not even in its metrics.
  Symptoms explains = {};
  /// The status and the messages leave these out, but their metrics and alerts stay.
  Symptoms hides = {};
  bool hides_on_all_nodes = false;
  /// These stay visible, because they may have a cause of their own. They get the `hint`.
  Symptoms may_explain = {};
  std::string_view hint = {};
};

/// A condition that holds on this node.
struct Finding {
  const Condition* condition;
  std::string cause;        ///< It needs no key to read, so it must name no object of a user.
  std::string detail = {};  ///< Only administrators see it.
  /// Splits the detail by Alert::aspect, if the parts of the problem come and go separately.
  std::map<std::string, std::string> aspects = {};
};

using Findings = std::vector<Finding>;

}  // namespace sf::health
