// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_plan.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "node/base/json_text.h"
#include "node/cli/output/output.h"
#include "node/types/codec.h"
#include "node/types/endpoints/networks.h"
#include "node/types/error.h"
#include "node/types/group.h"
#include "node/types/instance_request.h"
#include "node/types/instance_view.h"
#include "node/types/json_fields.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// An entry of a file could mean this object.
struct Candidate {
  std::string uuid;
  json owner;
};
using Candidates = std::multimap<std::string, Candidate>;  ///< The key is the name.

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

/// If the file does not say, a new private network gets DNS. An existing one stays as it is, also
/// when it is replaced.
void AddDnsDefault(DryRunStep& network, const LabObjects& present) {
  if (IsGiven(network.request, "provide_dns") || IsGiven(network.request, "bridge")) return;
  const auto stored = std::ranges::find(present.networks, network.uuid, &NetworkView::uuid);
  network.request["provide_dns"] = stored == present.networks.end() || stored->provide_dns;
}

void AddStepsOfKind(ObjectKind kind, const Document& file, const LabObjects& present,
                    const LabWish& wish, LabSteps& all) {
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
                 .at = Document::Pointer() / list / i};
    Candidates& among = own.contains(made.name) ? own : others;
    if (among.contains(made.name)) {
      const Candidate found = among.extract(among.lower_bound(made.name)).mapped();
      made.step.uuid = found.uuid;
      made.owner = found.owner;
      made.is_foreign = found.owner != lab && !wish.adopts;
    }
    if (!wish.deletes_all) {
      json& request = made.step.request = entries[i];
      request["namespace"] = wish.name_space;
      if (made.is_network()) AddDnsDefault(made.step, present);
      const json& owner = made.is_foreign ? made.owner : lab;
      if (!owner.is_null()) request["metadata"][kLabOwner] = owner;
    } else if (made.is_foreign) {
      all.warnings.push_back(fmt::format("keeping {} because it {}; use --adopt to delete it too",
                                         made.object(), DescribeOwner(made.owner)));
    }
    if (!wish.deletes_all || (made.step.uuid && !made.is_foreign))
      all.steps.push_back(std::move(made));
  }
  for (const auto& [name, candidate] : own) {
    all.steps.push_back(
        {.step = {.kind = kind, .uuid = candidate.uuid}, .name = name, .owner = candidate.owner});
  }
}

/// Returns the interfaces that a request for an instance, or for the members of a group, asks for.
std::vector<InterfaceCreate> InterfacesIn(const json& machine) {
  const json long_form = InLongForm(machine).value_or(json::object());
  return ReadAnswer<std::vector<InterfaceCreate>>(long_form.value("network", json::array()))
      .value_or(std::vector<InterfaceCreate>());
}

enum class Phase : std::uint8_t {
  kDeleteMachineFirst,
  kDeleteNetworkFirst,
  kNetwork,
  kFixedAddress,
  kNewMachine,
  kOtherMachine,
  kDeleteMachine,
  kDeleteNetwork
};

Phase PhaseOf(const LabStep& step, Deletions deletions) {
  if (step.deletes() && deletions == Deletions::kFirst)
    return step.is_network() ? Phase::kDeleteNetworkFirst : Phase::kDeleteMachineFirst;
  if (step.deletes()) return step.is_network() ? Phase::kDeleteNetwork : Phase::kDeleteMachine;
  if (step.is_network()) return Phase::kNetwork;
  const auto is_fixed = [](const InterfaceCreate& nic) { return nic.address.has_value(); };
  if (std::ranges::any_of(InterfacesOf(step), is_fixed)) return Phase::kFixedAddress;
  return step.step.uuid ? Phase::kOtherMachine : Phase::kNewMachine;
}

bool NamesNetwork(const std::vector<InterfaceCreate>& interfaces, const LabStep& network) {
  return std::ranges::any_of(interfaces, [&network](const InterfaceCreate& nic) {
    return nic.network == network.name || nic.network == network.step.uuid;
  });
}

/// Returns the instances and groups in `network` that the plan does not move or delete.
std::vector<std::string> OtherUsersOf(const LabStep& network, const LabObjects& present,
                                      const std::vector<LabStep>& steps) {
  std::set<std::string> own;
  for (const LabStep& step : steps) {
    if (step.step.uuid && !step.is_foreign) own.insert(*step.step.uuid);
  }
  std::vector<std::string> users;
  for (const InstanceView& instance : present.instances) {
    if (!own.contains(instance.group_uuid.value_or(instance.uuid)) &&
        std::ranges::contains(instance.interfaces, network.step.uuid, &InterfaceView::network_uuid))
      users.push_back(instance.name);
  }
  for (const GroupView& group : present.groups) {
    if (!own.contains(group.uuid) && group.members.empty() &&
        NamesNetwork(InterfacesIn(group.instance), network))
      users.push_back("group " + group.name);
  }
  return users;
}

Result<void> CheckNetworkMayEnd(const Document& file, const LabObjects& present,
                                const std::vector<LabStep>& steps, const LabStep& network) {
  if (const auto users = OtherUsersOf(network, present, steps); !users.empty()) {
    return file.Mistake(
        network.at,
        fmt::format("{} would be {}, but instances outside this file use it: {}", network.object(),
                    network.deletes() ? "deleted" : "replaced", fmt::join(users, ", ")));
  }
  const auto has_its_name = [&network](const LabStep& step) {
    return step.is_network() && !step.deletes() && step.name == network.name;
  };
  if (std::ranges::any_of(steps, has_its_name)) return {};
  for (const LabStep& step : steps) {
    if (!NamesNetwork(InterfacesOf(step), network)) continue;
    return file.Mistake(step.at, fmt::format("{} uses {}, which is no longer in the file",
                                             step.object(), network.object()));
  }
  return {};
}

/// Files may share a network. But a file that lists the machines of another is probably a copy,
/// whose author expects machines of its own.
Result<void> CheckMayUseForeign(const Document& file, const LabStep& step) {
  if (!step.is_network() && !step.owner.is_null()) {
    return file.Mistake(step.at,
                        fmt::format("{} {}; give it another name, or take it over with --adopt",
                                    step.object(), DescribeOwner(step.owner)));
  }
  auto fields = FieldsOf(step.change);
  fields.erase("state");
  if (fields.empty()) return {};
  return file.Mistake(
      step.at,
      fmt::format("{} exists, differs in {}, and was not created by this file{}; to take it over, "
                  "add --adopt",
                  step.object(), fmt::join(fields, ", "),
                  step.owner.is_null() ? "" : ": it " + DescribeOwner(step.owner)));
}

/// Returns the ports that the object of `step` has before the run.
std::vector<PublishedPort> PresentPortsOf(const LabStep& step, const LabObjects& present) {
  const auto group = std::ranges::find(present.groups, step.step.uuid, &GroupView::uuid);
  if (group != present.groups.end()) return group->published;
  std::vector<PublishedPort> ports;
  const auto instance = std::ranges::find(present.instances, step.step.uuid, &InstanceView::uuid);
  if (instance == present.instances.end()) return ports;
  for (const InterfaceView& nic : instance->interfaces)
    ports.insert(ports.end(), nic.published.begin(), nic.published.end());
  return ports;
}

std::vector<InstancePortCreate> WantedPortsOf(const LabStep& step) {
  using Ports = std::vector<InstancePortCreate>;
  if (step.deletes()) return {};
  return ReadAnswer<Ports>(step.step.request.value("ports", json::array())).value_or(Ports());
}

/// Returns the whole entry of a file for `port`, limited to the sources `from`.
std::string EntryWithSources(const InstancePortCreate& port, const Sources& from) {
  const auto quoted = [](const std::string& word) {  // YAML gives a colon a meaning.
    return word.contains(':') ? '"' + word + '"' : word;
  };
  const std::string word = PortAsTyped({.port = port.port,
                                        .to = port.to.value_or(port.port),
                                        .protocol = port.protocol.value_or(Protocol::kBoth),
                                        .last_port = port.last_port.value_or(0)});
  return fmt::format("{{port: {}{}{}, from: [{}]}}", quoted(word),
                     port.is_public ? ", public: true" : "",
                     port.network ? ", network: " + *port.network : "",
                     fmt::join(from.netblocks() | std::views::transform(quoted), ", "));
}

bool Covers(const auto& ports, PortRange range) {
  return std::ranges::any_of(ports,
                             [range](const auto& one) { return one.range().Contains(range); });
}

/// Returns kInvalid if one of the `steps` takes `port` from `giver`, and omits its sources.
Result<void> CheckTakerNamesSources(const Document& file, const LabObjects& present,
                                    const std::vector<LabStep>& steps, const LabStep& giver,
                                    const PublishedPort& port) {
  for (const LabStep& step : steps) {
    const std::vector<InstancePortCreate> wanted = WantedPortsOf(step);
    const std::vector<PublishedPort> own = PresentPortsOf(step, present);
    for (std::size_t i = 0; i < wanted.size() && &step != &giver; ++i) {
      const PortRange range = wanted[i].range();
      if (!range.Overlaps(port.range()) || !wanted[i].from.is_null() || Covers(own, range))
        continue;
      return file.Mistake(
          step.at / "ports" / i,
          fmt::format(
              "port {} moves here from {}, where only {} may connect; write {} to keep that limit, "
              "or from: all to lift it",
              ToString(range.Intersection(port.range())), giver.object(), SourcesInWords(port.from),
              EntryWithSources(wanted[i], port.from)));
    }
  }
  return {};
}

// The run cannot pass the sources on by itself: if it were interrupted after the port was closed,
// the next run would find none, and open the port to all.
Result<void> CheckNoMoveLiftsSources(const Document& file, const LabObjects& present,
                                     const std::vector<LabStep>& steps) {
  for (const LabStep& giver : steps) {
    for (const PublishedPort& port : PresentPortsOf(giver, present)) {
      if (!port.from.is_all() && !Covers(WantedPortsOf(giver), port.range()))
        TRY(CheckTakerNamesSources(file, present, steps, giver, port));
    }
  }
  return {};
}

/// The cluster itself replaces members without a question, so they hold no data.
bool NeedsConfirmation(const LabStep& step) {
  if (!step.change.loses_disks) return false;
  if (step.step.kind != ObjectKind::kGroup || step.deletes()) return true;
  return std::ranges::any_of(step.change.differences, [](const Difference& difference) {
    return !difference.in_place && !difference.field.starts_with("instance.");
  });
}

/// Returns the place in the file of `field`, which is a field of the request of `step`, such as
/// "disk[0].bus".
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

}  // namespace

LabSteps StepsFor(const Document& file, const LabObjects& present, const LabWish& wish) {
  LabSteps all;
  for (const auto& kind : NamesOf(ObjectKind()))
    AddStepsOfKind(kind.value, file, present, wish, all);
  for (LabStep& one : all.steps) {
    one.purges = wish.purges && one.step.kind == ObjectKind::kInstance && one.step.uuid;
    if (one.step.kind != ObjectKind::kInstance || !one.step.uuid || one.deletes()) continue;
    one.step.request[KeyOf(&InstanceUpdate::restart)] = true;
    if (one.purges) one.step.request[KeyOf(&InstanceUpdate::purge)] = true;
  }
  return all;
}

std::vector<LabStep> InOrder(std::vector<LabStep> steps, Deletions deletions) {
  std::multimap<Phase, LabStep> by_phase;
  for (LabStep& step : steps) {
    const Phase phase = PhaseOf(step, deletions);
    by_phase.emplace(phase, std::move(step));
  }
  steps.clear();
  for (auto& entry : by_phase) steps.push_back(std::move(entry.second));
  return steps;
}

Result<Plan> PlanLab(const Document& file, const LabObjects& present,
                     const std::vector<LabStep>& tried) {
  Plan plan;
  for (const LabStep& step : tried) {
    if (step.is_foreign) TRY(CheckMayUseForeign(file, step));
    if (step.is_foreign || step.change.verdict == ChangeVerdict::kUnchanged) continue;
    if (step.is_network() && (step.deletes() || step.change.verdict == ChangeVerdict::kReplace))
      TRY(CheckNetworkMayEnd(file, present, tried, step));
    plan.loses_disks = plan.loses_disks || step.change.loses_disks;
    plan.needs_confirmation = plan.needs_confirmation || NeedsConfirmation(step);
    plan.steps.push_back(step);
  }
  TRY(CheckNoMoveLiftsSources(file, present, plan.steps));
  return plan;
}

std::vector<InterfaceCreate> InterfacesOf(const LabStep& lab_step) {
  if (lab_step.deletes() || lab_step.is_network()) return {};
  const json& request = lab_step.step.request;
  return InterfacesIn(lab_step.step.kind == ObjectKind::kGroup ? request.at("instance") : request);
}

std::set<std::string> FieldsOf(const ChangeView& change) {
  std::set<std::string> fields;
  for (const Difference& difference : change.differences)
    fields.insert(difference.field.substr(0, difference.field.find('.')));
  return fields;
}

std::unexpected<Error> InFile(const Document& file, const LabStep& step, const Error& error) {
  auto mistake = file.Mistake(PlaceOf(step, error.field), error.message,
                              error.reason == Reason::kInvalid ? Code::kInvalid : error.code);
  return Because(error.reason, InField(error.field, std::move(mistake)));
}

}  // namespace sf::cli
