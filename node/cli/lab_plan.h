// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "node/cli/lab_objects.h"
#include "node/cli/yaml.h"
#include "node/types/change.h"

// Pairs the entries of a file of `sf apply` with the objects of a namespace. A node says what each
// pair means. Pure: it makes no call.
namespace sf::cli {

struct LabStep {
  DryRunStep step;
  std::string name;
  Document::Pointer at = Document::Pointer();  ///< of its entry in the file
  bool is_foreign = false;  ///< Its object was not made by this file, and must be as the file says.
  std::size_t position = 0;  ///< among the lines of the plan
  StepOutcome change = {};   ///< the node's answer

  bool deletes() const { return step.request.is_null(); }
};

/// The steps for a file that CheckLab() has accepted: deletions, then networks, then the rest.
std::vector<LabStep> StepsFor(const Document& file, const LabObjects& present,
                              const std::string& name_space);

struct Plan {
  std::vector<std::string> lines;  ///< for people, one for each object
  std::vector<LabStep> steps;      ///< only those that change something
  bool loses_disks = false;
};

/// `tried` has the node's answers, in the order that works. kInvalid if the file would change an
/// object that is not its own, or replace a network that others use.
Result<Plan> PlanLab(const Document& file, const LabObjects& present,
                     const std::vector<LabStep>& tried);

/// The place in the file of `field`, a field of the request of `step`, such as "disk[0].bus".
Document::Pointer PlaceOf(const LabStep& step, const std::string& field);

}  // namespace sf::cli
