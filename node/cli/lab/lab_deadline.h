// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/cli/client.h"
#include "node/cli/lab/lab_plan.h"
#include "node/cli/lab/lab_report.h"
#include "node/types/lab_deadline.h"

// The `delete_after` at the top of a lab file.
namespace sf::cli {

using LabDeadlines = std::map<std::string, LabDeadlineView>;  ///< by the names of the files

Result<LabDeadlines> ReadDeadlines(ApiClient& client);
/// Warns, and returns none, if they cannot be read, as while the database is down.
LabDeadlines DeadlinesIfKnown(ApiClient& client);

/// The lifetimes of a file before and after a run, in seconds. 0 is never.
struct LifetimeChange {
  std::string file = {};
  std::int64_t from = 0;
  std::int64_t to = 0;

  /// Returns nothing if the lifetime stays, although it then begins again.
  std::optional<PlanEntry> Describe() const;
  /// Names the existing instances of `steps` to which the run would give the file's deadline.
  /// Returns an empty text if there are none.
  std::string DescribeNewlyExpiring(const std::vector<LabStep>& steps) const;
  /// Lets the new lifetime begin now.
  Result<void> Begin(ApiClient& client) const;
};

}  // namespace sf::cli
