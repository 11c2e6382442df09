// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/cli/lab/lab_plan.h"
#include "node/types/instance_view.h"

// These functions write the plan and the outcome that `sf apply` prints. They make no call.
namespace sf::cli {

struct PlanEntry {
  std::string line;  ///< Scripts read this form: "replace instance db: memory".
  /// They show the old and new values, and each disk that is lost.
  std::vector<std::string> details;
  /// These are the UUIDs of the instances whose disks are lost.
  std::vector<std::string> losers = {};

  bool operator==(const PlanEntry&) const = default;
};

/// Returns a line such as "memory: 2G -> 4G" for each difference.
std::vector<std::string> DescribeDifferences(const LabStep& step, const LabObjects& present);

/// Returns the entries in the order of the file.
std::vector<PlanEntry> DescribePlan(const Plan& plan, const LabObjects& present);

/// Returns a text such as "This deletes the disks of db and web-1."
std::string DescribeLoss(const std::vector<PlanEntry>& entries, const LabObjects& present);

/// Returns a text such as "This restarts db.", or an empty one.
std::string DescribeRestarts(const Plan& plan);

/// Returns lines that show where to reach the instances and groups that `plan` has made or changed,
/// and that suggest the next command. `port_addresses` has the addresses of the instances'
/// published ports, by interface. `sf` is the beginning of a command.
std::vector<std::string> DescribeOutcome(const Plan& plan, const LabObjects& present,
                                         const std::map<std::string, std::string>& port_addresses,
                                         const std::string& sf);

/// Returns the instances that DescribeOutcome() names.
std::vector<const InstanceView*> InstancesToName(const Plan& plan, const LabObjects& present);

}  // namespace sf::cli
