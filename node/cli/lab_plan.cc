// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab_plan.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "node/base/json_text.h"
#include "node/types/codec.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// An object that the entry of a file could mean.
struct Candidate {
  std::string uuid;
  json owner;
};
using Candidates = std::multimap<std::string, Candidate>;  ///< by name

Candidates CandidatesOf(ObjectKind kind, const LabObjects& present) {
  Candidates found;
  const auto add = [&found](const auto& view) {
    found.emplace(view.name, Candidate{view.uuid, OwnerIn(view.metadata)});
  };
  if (kind == ObjectKind::kNetwork) std::ranges::for_each(present.networks, add);
  if (kind == ObjectKind::kGroup) std::ranges::for_each(present.groups, add);
  for (const InstanceView& instance : present.instances) {
    if (kind == ObjectKind::kInstance && !instance.group_uuid) add(instance);
  }
  return found;
}

void AddStepsOfKind(ObjectKind kind, const Document& file, const LabObjects& present,
                    const std::string& name_space, std::vector<LabStep>& steps) {
  const json& lab = file.root.at("name");
  Candidates own;
  Candidates others;
  for (const auto& candidate : CandidatesOf(kind, present))
    (candidate.second.owner == lab ? own : others).insert(candidate);

  const std::string list = fmt::format("{}s", ToString(kind));
  const json entries = file.root.value(list, json());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    LabStep made{.step = {.kind = kind},
                 .name = TextAt(entries[i], "name"),
                 .at = Document::Pointer() / list / i,
                 .position = steps.size()};
    json owner = lab;
    if (const auto found = own.extract(made.name)) {
      made.step.uuid = found.mapped().uuid;
    } else if (const auto other = others.find(made.name); other != others.end()) {
      made.step.uuid = other->second.uuid;
      made.is_foreign = true;
      owner = other->second.owner;
    }
    json& request = made.step.request = entries[i];
    request["namespace"] = name_space;
    if (!owner.is_null()) request["metadata"][kOwner] = owner;
    steps.push_back(std::move(made));
  }
  for (const auto& [name, candidate] : own) {
    steps.push_back(
        {.step = {.kind = kind, .uuid = candidate.uuid}, .name = name, .position = steps.size()});
  }
}

/// Instances with a fixed address come before others, which take any free one.
enum class Phase : std::uint8_t { kDeleteMachine, kDeleteNetwork, kNetwork, kFixedAddress, kOther };

Phase PhaseOf(const LabStep& lab_step) {
  const DryRunStep& step = lab_step.step;
  if (step.kind == ObjectKind::kNetwork)
    return lab_step.deletes() ? Phase::kDeleteNetwork : Phase::kNetwork;
  if (lab_step.deletes()) return Phase::kDeleteMachine;
  const auto machine = ReadAnswer<MemberCreate>(step.request.value("instance", step.request));
  const auto is_fixed = [](const InterfaceCreate& nic) { return nic.address.has_value(); };
  return machine && std::ranges::any_of(machine->interfaces, is_fixed) ? Phase::kFixedAddress
                                                                       : Phase::kOther;
}

/// The fields of the file that differ: "instance" stands for "instance.memory".
std::set<std::string> FieldsOf(const ChangeView& change) {
  std::set<std::string> fields;
  for (const Difference& difference : change.differences)
    fields.insert(difference.field.substr(0, difference.field.find('.')));
  return fields;
}

std::string LineOf(const LabStep& step) {
  const ChangeVerdict verdict = step.change.verdict;
  const auto fields = FieldsOf(step.change);
  return fmt::format(
      "{} {} {}{}{}", verdict == ChangeVerdict::kInPlace ? "change" : ToString(verdict),
      ToString(step.step.kind), step.name, fields.empty() ? "" : ": ", fmt::join(fields, ", "));
}

/// The instances in the network `uuid` that the file `lab` would leave behind in it.
std::vector<std::string> OtherUsersOf(const std::string& uuid, const json& lab,
                                      const LabObjects& present) {
  std::vector<std::string> users;
  for (const InstanceView& instance : present.instances) {
    const auto group =
        std::ranges::find(present.groups, instance.group_uuid.value_or(""), &GroupView::uuid);
    const json owner = OwnerIn(group == present.groups.end() ? instance.metadata : group->metadata);
    if (owner != lab &&
        std::ranges::count(instance.interfaces, uuid, &InterfaceView::network_uuid) > 0)
      users.push_back(instance.name);
  }
  return users;
}

Result<void> CheckConcernsNoOthers(const Document& file, const LabObjects& present,
                                   const LabStep& step) {
  auto fields = FieldsOf(step.change);
  fields.erase("state");
  if (step.is_foreign && !fields.empty()) {
    return file.Mistake(
        step.at, fmt::format("{0} {1} exists, differs in {2}, and was not made by this file; to "
                             "hand it over, run: sf {0} set-metadata {1} {3} {4}",
                             ToString(step.step.kind), step.name, fmt::join(fields, ", "), kOwner,
                             TextAt(file.root, "name")));
  }
  if (step.step.kind != ObjectKind::kNetwork || step.change.verdict != ChangeVerdict::kReplace)
    return {};
  const auto users = OtherUsersOf(step.change.uuid, file.root.at("name"), present);
  if (users.empty()) return {};
  return file.Mistake(
      step.at, fmt::format("network {} would be replaced, but these instances of others use it: {}",
                           step.name, fmt::join(users, ", ")));
}

}  // namespace

std::vector<LabStep> StepsFor(const Document& file, const LabObjects& present,
                              const std::string& name_space) {
  std::vector<LabStep> steps;
  for (const auto& kind : NamesOf(ObjectKind()))
    AddStepsOfKind(kind.value, file, present, name_space, steps);
  std::multimap<Phase, LabStep> by_phase;
  for (const LabStep& step : steps) by_phase.emplace(PhaseOf(step), step);
  steps.clear();
  for (auto& entry : by_phase) steps.push_back(std::move(entry.second));
  return steps;
}

Result<Plan> PlanLab(const Document& file, const LabObjects& present,
                     const std::vector<LabStep>& tried) {
  Plan plan;
  std::map<std::size_t, std::string> lines;
  for (const LabStep& step : tried) {
    TRY(CheckConcernsNoOthers(file, present, step));
    if (step.is_foreign || step.change.verdict == ChangeVerdict::kUnchanged) continue;
    lines[step.position] = LineOf(step);
    plan.loses_disks = plan.loses_disks || step.change.loses_disks;
    plan.steps.push_back(step);
  }
  for (auto& line : lines) plan.lines.push_back(std::move(line.second));
  return plan;
}

Document::Pointer PlaceOf(const LabStep& step, const std::string& field) {
  Document::Pointer place = step.at;
  std::string part;
  for (const char letter : field + '.') {
    if (letter != '.' && letter != '[' && letter != ']') {
      part += letter;
    } else if (!part.empty()) {
      place /= std::exchange(part, "");
    }
  }
  return place;
}

}  // namespace sf::cli
