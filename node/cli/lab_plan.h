// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "node/cli/document.h"
#include "node/cli/lab_objects.h"
#include "node/types/change.h"

// Pairs the entries of a file of `sf apply` with the objects of a namespace. A node says what each
// pair means. Pure: it makes no call.
namespace sf::cli {

struct LabStep {
  DryRunStep step;
  std::string name;
  Document::Pointer at = Document::Pointer();  ///< of its entry in the file
  nlohmann::json owner = {};                   ///< of its object before the run
  bool is_foreign = false;   ///< Its object is not the file's, and must be as the file says.
  std::size_t position = 0;  ///< among the lines of the plan
  StepOutcome change = {};   ///< the node's answer

  bool deletes() const { return step.request.is_null(); }
  bool is_network() const { return step.kind == ObjectKind::kNetwork; }
  /// "instance web"
  std::string object() const { return fmt::format("{} {}", ToString(step.kind), name); }
};

struct LabWish {
  std::string name_space;
  bool adopts = false;       ///< Objects with the names of its entries become the file's.
  bool deletes_all = false;  ///< The file's objects are deleted.
};

struct LabSteps {
  std::vector<LabStep> steps;
  std::vector<std::string> warnings = {};  ///< about objects that `deletes_all` leaves
};

/// The steps for a file that CheckLab() has accepted, in the order of the file.
LabSteps StepsFor(const Document& file, const LabObjects& present, const LabWish& wish);

enum class Deletions : std::uint8_t { kLast, kFirst };

/// Networks come before machines, and machines with a fixed address before those that take any.
std::vector<LabStep> InOrder(std::vector<LabStep> steps, Deletions deletions);

struct Plan {
  std::vector<LabStep> steps;  ///< only those that change something, in the order that works
  bool loses_disks = false;
};

/// `tried` has the node's answers. kInvalid if the file would change an object that is not its own,
/// or end a network that is still in use.
Result<Plan> PlanLab(const Document& file, const LabObjects& present,
                     const std::vector<LabStep>& tried);

/// The interfaces that an entry asks for; for a group, those of each member.
std::vector<InterfaceCreate> InterfacesOf(const LabStep& lab_step);

/// The fields of the file that differ: "instance" stands for "instance.memory".
std::set<std::string> FieldsOf(const ChangeView& change);

/// `error` of the request of `step`, with its place in the file.
tl::unexpected<Error> InFile(const Document& file, const LabStep& step, const Error& error);

}  // namespace sf::cli
