// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_report.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/base/reference.h"
#include "node/base/text.h"
#include "node/cli/client.h"
#include "node/cli/output/output.h"
#include "node/types/group.h"
#include "node/types/instance_view.h"
#include "node/types/interface.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr std::size_t kMostNamed = 20;

std::string Joined(const std::vector<std::string>& words, std::string_view separator = ", ") {
  return words.empty() ? "none" : fmt::format("{}", fmt::join(words, separator));
}

std::string ShowAny(const json& value) {
  if (value.is_null()) return "none";
  return value.is_string() ? value.get<std::string>() : JsonText(value);
}

/// Returns the values of `fields` that `object` has, with blanks between them.
std::string ShowFields(const json& object, std::initializer_list<const char*> fields) {
  std::vector<std::string> words;
  for (const std::string field : fields) {
    const json value = object.value(field, json());
    if (!value.is_null()) words.push_back(ShowAny(value) + (field == "size" ? "G" : ""));
  }
  return Joined(words, " ");
}

std::string ShowPort(const json& port) {
  std::string text = PortAsTyped(ReadAnswer<PublishedPort>(port).value_or(PublishedPort()));
  if (port.value("public", false)) text += " (public)";
  if (port.contains("from")) text += " from " + Joined(port["from"], " ");
  const int interface = port.value("interface", 0);
  return interface == 0 ? text : fmt::format("{} on interface {}", text, interface);
}

/// Plans end up in the logs of CI services, and user data may have passwords.
std::string ShowUserData(const json& value) {
  if (!value.is_string()) return "none";
  return fmt::format("{} bytes", DecodeBase64(value.get<std::string>()).value_or("").size());
}

std::string FirstDifference(const std::string& from, const std::string& to) {
  const std::string before = DecodeBase64(from).value_or("");
  const std::string after = DecodeBase64(to).value_or("");
  if (Trimmed(before) == Trimmed(after))
    return ", which differ only in leading or trailing whitespace";
  const auto differs = std::ranges::mismatch(before, after).in1;
  return fmt::format(", which first differ at line {}",
                     std::count(before.begin(), differs, '\n') + 1);
}

/// Shows only the end of each key, with its comment.
std::string ShowSshKeys(const json& value) {
  constexpr std::size_t kShown = 12;
  std::vector<std::string> keys;
  const std::string text = value.is_string() ? value.get<std::string>() : "";
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    const std::size_t comment = std::min(text.find(' ', text.find(' ', begin) + 1), end);
    const std::size_t shown = std::max(begin, comment - std::min(comment, kShown));
    keys.push_back("..." + text.substr(shown, end - shown));
    begin = end + 1;
  }
  return Joined(keys);
}

class StepDetails {
 public:
  StepDetails(const LabStep& step, const LabObjects& present) : step_(step), present_(present) {}

  std::vector<std::string> Differences() const {
    std::vector<std::string> lines;
    for (const Difference& difference : step_.change.differences) {
      const std::string field = difference.field.substr(difference.field.find('.') + 1);
      if (field == "metadata" || field == "dns") {
        AddChangedKeys(difference, lines);
        continue;
      }
      lines.push_back(fmt::format("{}: {} -> {}{}", difference.field, Show(field, difference.from),
                                  Show(field, difference.to), Remark(field, difference)));
    }
    return lines;
  }

 private:
  static void AddChangedKeys(const Difference& difference, std::vector<std::string>& lines) {
    json keys = difference.from;
    keys.update(difference.to);
    for (const auto& entry : keys.items()) {
      const json from = difference.from.value(entry.key(), json());
      const json to = difference.to.value(entry.key(), json());
      if (from == to) continue;
      const std::string what = difference.field == "metadata" && entry.key() == kLabOwner
                                   ? "belongs to the file"
                                   : difference.field + "." + entry.key();
      // The text "12" is not the number 12.
      const auto show = ShowAny(from) == ShowAny(to) ? JsonText : ShowAny;
      lines.push_back(fmt::format("{}: {} -> {}", what, show(from), show(to)));
    }
  }

  std::string Remark(const std::string& field, const Difference& difference) const {
    if (field == "delete_after" && difference.to != 0 && difference.in_place)
      return fmt::format(", so its disks are deleted {} from now", ShortTime(difference.to));
    if (field == "user_data" && difference.from.is_string() && difference.to.is_string())
      return FirstDifference(difference.from, difference.to);
    const bool changes_others_in_place =
        step_.change.differences.size() > 1 &&
        std::ranges::any_of(step_.change.differences, &Difference::in_place);
    if (step_.change.verdict == ChangeVerdict::kRestart) return "";
    return !difference.in_place && changes_others_in_place ? " (cannot change in place)" : "";
  }

  /// Returns the network that the file names for the interface at `position`.
  std::string NetworkInRequest(std::size_t position) const {
    const auto interfaces = InterfacesOf(step_);
    return position < interfaces.size() ? interfaces[position].network
                                        : fmt::format("interface {}", position);
  }

  /// A network that the plan makes is not among the present ones.
  std::string ShowInterface(json nic, std::size_t position) const {
    const std::string ref = TextAt(nic, "network_uuid");
    nic["network_uuid"] = present_.network_names.contains(ref)
                              ? present_.NameOfNetwork(ref)
                              : "the new " + NetworkInRequest(position);
    return ShowFields(nic, {"network_uuid", "address", "model"});
  }

  std::string ShowEntry(const std::string& field, const json& entry, std::size_t position) const {
    if (field == "network") return ShowInterface(entry, position);
    if (field == "ports") return ShowPort(entry);
    if (field == "float") return "in " + NetworkInRequest(entry);
    if (field != "disk") return ShowAny(entry);
    json disk = entry;
    if (TextAt(disk, "type") == "disk") disk.erase("type");
    return ShowFields(disk, {"base", "size", "bus", "type"});
  }

  std::string Show(const std::string& field, const json& value) const {
    if (field == "memory") return ShortMemory(value);
    if (field == "spare_disk") return ShowAny(value) + "G";
    if (field == "delete_after") return ShortTime(value);
    if (field == "snapshots" && value.is_object())
      return fmt::format(
          "{}, every {}{}, keeping {}", TextAt(value, "name"), ShortTime(value["every"]),
          value.contains("at") ? " at " + TextAt(value, "at") : "", ShowAny(value["keep"]));
    if (field == "user_data") return ShowUserData(value);
    if (field == "ssh_key") return ShowSshKeys(value);
    if (value.is_null() && (field == "open_ports" || field == "reach")) return "all";
    if (!value.is_array()) return ShowAny(value);
    std::vector<std::string> entries;
    for (const json& entry : value) entries.push_back(ShowEntry(field, entry, entries.size()));
    return Joined(entries);
  }

  const LabStep& step_;
  const LabObjects& present_;
};

void AddDisksOf(const InstanceView& instance, std::vector<std::string>& lines) {
  for (std::size_t i = 0; i < instance.disks.size(); ++i) {
    const DiskView& disk = instance.disks[i];
    std::vector<std::string> facts;
    if (disk.size_gb > 0) facts.push_back(fmt::format("{}G", disk.size_gb));
    if (i < instance.disk_spec.size() && !instance.disk_spec[i].base.value_or("").empty())
      facts.push_back("from " + WithoutQueries(instance.disk_spec[i].base.value_or("")));
    if (disk.type == "cdrom" || facts.empty()) continue;
    lines.push_back(
        fmt::format("loses disk {} of {} ({})", disk.device, instance.name, Joined(facts)));
  }
}

/// A group that shrinks keeps the members from NAME-1 on.
bool EndsMember(const LabStep& group, const InstanceView& member) {
  if (group.deletes() || ReplacesMembers(group.change)) return true;
  const auto number = ToNumber<std::int64_t>(member.name.substr(member.name.rfind('-') + 1));
  return number.value_or(0) > group.step.request.value("keep", GroupSettings().keep);
}

/// Indexes the instances by their own UUID, or by that of their group.
using InstanceIndex = std::multimap<std::string, const InstanceView*>;

/// Says how the SSH keys of an instance can change without fresh disks.
void AddWayToKeepData(const LabStep& step, const InstanceView& instance,
                      std::vector<std::string>& lines) {
  const auto is_possible = [](const Difference& one) {
    return one.in_place || one.field == "ssh_key" || one.field == "cpus" || one.field == "memory";
  };
  if (!FieldsOf(step.change).contains("ssh_key") ||
      !std::ranges::all_of(step.change.differences, is_possible))
    return;
  lines.push_back(fmt::format(
      "to keep the data: take a new key out of the file again, and use sf instance add-key {0}; "
      "for a dropped key, first use sf instance remove-key {0}",
      ReferenceTo(instance.name_space, instance.name)));
}

void AddLostDisks(const LabStep& step, const InstanceIndex& index, PlanEntry& entry) {
  const auto [first, last] = index.equal_range(step.step.uuid.value_or(""));
  for (auto found = first; found != last; ++found) {
    const InstanceView& instance = *found->second;
    if (instance.group_uuid && !EndsMember(step, instance)) continue;
    AddDisksOf(instance, entry.details);
    entry.losers.push_back(instance.uuid);
    if (step.step.kind == ObjectKind::kInstance) AddWayToKeepData(step, instance, entry.details);
  }
  if (!step.change.keeps_old_disks.has_value() || first == last) return;
  const std::string name = ReferenceTo(first->second->name_space, step.name);
  // The dry run of a deletion has no request, so it does not know of --purge.
  entry.details.push_back(step.purges || step.change.undo_s == 0
                              ? "this cannot be undone"
                              : fmt::format("to go back within {}: sf instance restore {} --undo",
                                            ShortTime(step.change.undo_s), name));
}

std::string LineOf(const LabStep& step) {
  const ChangeVerdict verdict = step.change.verdict;
  const auto fields = FieldsOf(step.change);
  return fmt::format("{} {}{}{}", verdict == ChangeVerdict::kInPlace ? "change" : ToString(verdict),
                     step.object(), fields.empty() ? "" : ": ", fmt::join(fields, ", "));
}

std::set<std::string> NamesIn(const Plan& plan, ObjectKind kind) {
  std::set<std::string> names;
  for (const LabStep& step : plan.steps) {
    if (step.step.kind == kind && !step.deletes()) names.insert(step.name);
  }
  return names;
}

void AddPorts(const std::string& address, const std::vector<PublishedPort>& ports,
              std::vector<std::string>& facts) {
  for (const PublishedPort& port : ports) {
    const std::string target =
        fmt::format("port {}{}", ToString(port.target()), SuffixOf(port.protocol));
    const std::string number = ToString(port.range());
    facts.push_back(port.is_public ? fmt::format("{} at port {} of every node", target, number)
                                   : fmt::format("{} at {}:{}", target, address, number));
    if (!port.from.is_all()) facts.back() += " from " + Joined(port.from.netblocks(), " ");
  }
}

std::string WhereIs(const InstanceView& instance,
                    const std::map<std::string, std::string>& port_addresses) {
  std::vector<std::string> facts;
  if (instance.state != InstanceState::kCreated) facts.emplace_back("starting");
  for (const InterfaceView& nic : instance.interfaces) {
    if (nic.ipv4) facts.push_back(*nic.ipv4);
    if (nic.ipv6) facts.push_back(*nic.ipv6);
    if (nic.floating)
      facts.push_back(fmt::format("floating {} ({})", *nic.floating, AdmittedAt(nic)));
    if (const auto found = port_addresses.find(nic.uuid); found != port_addresses.end())
      AddPorts(found->second, nic.published, facts);
  }
  return fmt::format("instance {}: {}", instance.name,
                     facts.empty() ? "no address" : Joined(facts));
}

std::string WhereIs(const GroupView& group) {
  std::vector<std::string> facts = {fmt::format("{} of {} ready", group.members_ready, group.keep)};
  if (group.address) AddPorts(*group.address, group.published, facts);
  for (const auto& [node, address] : group.public_addresses)
    facts.push_back(fmt::format("{} is {}", node, address));
  return fmt::format("group {}: {}", group.name, Joined(facts));
}

std::string NextCommand(const InstanceView& instance) {
  const bool has_address = std::ranges::any_of(
      instance.interfaces, [](const InterfaceView& nic) { return nic.ipv4.has_value(); });
  return fmt::format("{} {}", instance.ssh_key && has_address ? "ssh" : "instance console",
                     instance.name);
}

}  // namespace

std::vector<std::string> DescribeDifferences(const LabStep& step, const LabObjects& present) {
  return StepDetails(step, present).Differences();
}

std::vector<PlanEntry> DescribePlan(const Plan& plan, const LabObjects& present) {
  InstanceIndex index;
  for (const InstanceView& instance : present.instances)
    index.emplace(instance.group_uuid.value_or(instance.uuid), &instance);
  std::vector<PlanEntry> entries;
  for (const LabStep& step : plan.steps) {
    PlanEntry& entry = entries.emplace_back();
    entry.line = LineOf(step);
    entry.details = DescribeDifferences(step, present);
    if (step.change.node) entry.details.push_back("moves to node " + *step.change.node);
    if (step.change.loses_disks) AddLostDisks(step, index, entry);
  }
  return entries;
}

std::string DescribeLoss(const std::vector<PlanEntry>& entries, const LabObjects& present) {
  std::set<std::string> losers;
  for (const PlanEntry& entry : entries) losers.insert(entry.losers.begin(), entry.losers.end());
  std::vector<std::string> names;
  for (const InstanceView& instance : present.instances) {
    if (losers.contains(instance.uuid) && names.size() < kMostNamed) names.push_back(instance.name);
  }
  if (names.empty()) return "This deletes disks.";
  if (losers.size() > names.size())
    names.push_back(fmt::format("and {} more", losers.size() - names.size()));
  return fmt::format("This deletes the disks of {}.", Joined(names));
}

std::string DescribeRestarts(const Plan& plan) {
  std::vector<std::string> names;
  for (const LabStep& step : plan.steps) {
    if (step.change.restarts_guest) names.push_back(step.name);
  }
  if (const std::size_t count = names.size(); count > kMostNamed) {
    names.resize(kMostNamed);
    names.push_back(fmt::format("and {} more", count - kMostNamed));
  }
  return names.empty() ? "" : fmt::format("This restarts {}.", Joined(names));
}

std::vector<const InstanceView*> InstancesToName(const Plan& plan, const LabObjects& present) {
  const auto names = NamesIn(plan, ObjectKind::kInstance);
  std::vector<const InstanceView*> found;
  for (const InstanceView& instance : present.instances) {
    if (found.size() < kMostNamed && !instance.group_uuid && names.contains(instance.name))
      found.push_back(&instance);
  }
  return found;
}

std::vector<std::string> DescribeOutcome(const Plan& plan, const LabObjects& present,
                                         const std::map<std::string, std::string>& port_addresses,
                                         const std::string& sf) {
  std::vector<std::string> lines;
  const auto instances = InstancesToName(plan, present);
  std::string next = instances.empty() ? "" : NextCommand(*instances.front());
  lines.reserve(instances.size());
  for (const InstanceView* instance : instances)
    lines.push_back(WhereIs(*instance, port_addresses));
  if (const std::size_t all = NamesIn(plan, ObjectKind::kInstance).size(); all > kMostNamed) {
    lines.push_back(fmt::format("and {} more instances", all - kMostNamed));
    next = "instance list";
  }
  const auto groups = NamesIn(plan, ObjectKind::kGroup);
  for (const GroupView& group : present.groups) {
    if (!groups.contains(group.name)) continue;
    lines.push_back(WhereIs(group));
    if (next.empty()) next = "group show " + group.name;
  }
  if (!next.empty()) lines.push_back(fmt::format("next: {} {}", sf, next));
  return lines;
}

}  // namespace sf::cli
