// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "node/cli/lab/document.h"
#include "node/cli/lab/lab_objects.h"
#include "node/types/change.h"

// These functions pair the entries of a file of `sf apply` with the objects of a namespace. A node
// decides which change each pair needs. They are pure, and make no call.
namespace sf::cli {

struct LabStep {
  DryRunStep step;
  std::string name;
  Document::Pointer at = Document::Pointer();  ///< It points to the step's entry in the file.
  nlohmann::json owner = {};                   ///< This file owned the object before the run.
  /// The file does not own the object, so the object must already match the file.
  bool is_foreign = false;
  bool purges = false;      ///< It keeps no disks of the instance that it deletes or replaces.
  StepOutcome change = {};  ///< This is the node's answer.

  bool deletes() const { return step.request.is_null(); }
  bool is_network() const { return step.kind == ObjectKind::kNetwork; }
  /// Returns a text such as "instance web".
  std::string object() const { return fmt::format("{} {}", ToString(step.kind), name); }
};

struct LabWish {
  std::string name_space;
  bool adopts = false;  ///< The file takes over the objects that have the names of its entries.
  bool deletes_all = false;  ///< The file's objects are deleted.
  bool purges = false;       ///< The disks of replaced and deleted instances are not kept.
};

struct LabSteps {
  std::vector<LabStep> steps;
  std::vector<std::string> warnings = {};  ///< They name the objects that `deletes_all` leaves.
};

/// Returns the steps for a file that CheckLab() has accepted, in the order of the file.
LabSteps StepsFor(const Document& file, const LabObjects& present, const LabWish& wish);

enum class Deletions : std::uint8_t { kLast, kFirst };

/// Networks come before machines, and machines with a fixed address before those that take any.
std::vector<LabStep> InOrder(std::vector<LabStep> steps, Deletions deletions);

struct Plan {
  /// Holds only the steps that change something, in an order that works.
  std::vector<LabStep> steps;
  bool loses_disks = false;
  /// It loses others than those of a group's members that get successors.
  bool needs_confirmation = false;
};

/// `tried` has the node's answers. Returns kInvalid if the file lists a machine of another file,
/// or if it would change an object that is not its own, delete or replace a network that is still
/// in use, or move a port without its sources.
Result<Plan> PlanLab(const Document& file, const LabObjects& present,
                     const std::vector<LabStep>& tried);

/// Returns the interfaces that an entry asks for. For a group, they are those of each member.
std::vector<InterfaceCreate> InterfacesOf(const LabStep& lab_step);

/// Returns the top-level fields that differ: "instance" stands for "instance.memory".
std::set<std::string> FieldsOf(const ChangeView& change);

/// Adds the place in the file to `error`, which the request of `step` has caused.
std::unexpected<Error> InFile(const Document& file, const LabStep& step, const Error& error);

}  // namespace sf::cli
