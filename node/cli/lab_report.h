// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/cli/lab_plan.h"

// These functions write the plan and the outcome that `sf apply` prints. They make no call.
namespace sf::cli {

struct PlanEntry {
  std::string line;                      ///< "replace instance db: memory". Scripts read this form.
  std::vector<std::string> details;      ///< the old and new values, and each disk that is lost
  std::vector<std::string> losers = {};  ///< the UUIDs of the instances whose disks are lost

  bool operator==(const PlanEntry&) const = default;
};

/// In the order of the file.
std::vector<PlanEntry> DescribePlan(const Plan& plan, const LabObjects& present);

/// "This deletes the disks of db and web-1."
std::string DescribeLoss(const std::vector<PlanEntry>& entries, const LabObjects& present);

/// Where the instances and groups that `plan` has made or changed are reached, and a command to go
/// on with. `port_addresses` has the addresses of the instances' published ports, by interface.
/// `sf` is the beginning of a command.
std::vector<std::string> DescribeOutcome(const Plan& plan, const LabObjects& present,
                                         const std::map<std::string, std::string>& port_addresses,
                                         const std::string& sf);

/// The instances that DescribeOutcome() names.
std::vector<const InstanceView*> InstancesToName(const Plan& plan, const LabObjects& present);

}  // namespace sf::cli
