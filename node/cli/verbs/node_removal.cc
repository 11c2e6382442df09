// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/node_removal.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include "node/cli/args/confirmation.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/output/present.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/nodes.h"
#include "node/types/endpoints/restore.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"
#include "node/types/replicas.h"

namespace sf::cli {
namespace {

/// Returns a text such as "2 files (a, b)".
std::string CountAndName(std::vector<std::string> names, std::string_view noun) {
  constexpr std::size_t kMostNamed = 5;
  const std::size_t count = names.size();
  names.resize(std::min(count, kMostNamed));
  if (count > kMostNamed) names.emplace_back("…");
  return Printable(
      fmt::format("{} {}{} ({})", count, noun, count == 1 ? "" : "s", fmt::join(names, ", ")));
}

/// The restore takes the newest snapshot, so it depends on the command before it. With `--keep`, a
/// repeat takes a new one.
std::string HowToMove(const InstanceView& instance) {
  const bool is_off = instance.power_state == PowerState::kOff;
  const std::string sf =
      fmt::format("  sf --namespace {} instance", Printable(instance.name_space));
  const std::string name = Printable(instance.name);
  return (is_off ? "" : fmt::format("{} stop {} &&\n", sf, name)) +
         fmt::format("{0} snapshot {1} node-drain --keep 1 &&\n{0} restore {1}{2}{3}\n", sf, name,
                     is_off ? " --stopped" : "",
                     instance.requested_placement ? " -p OTHER_NODE" : "");
}

/// Returns an empty text if nothing is left.
std::string WhatIsLeft(const std::string& node, const NodeContentsView& left) {
  const auto is_member = [](const InstanceView& one) { return one.group_uuid.has_value(); };
  std::string text;
  if (std::ranges::any_of(left.instances, is_member))
    text += "Group members will be replaced on other nodes, if those have capacity.\n";
  const auto first = std::ranges::find_if_not(left.instances, is_member);
  if (first != left.instances.end()) {
    text += fmt::format(
        "To remove {} permanently, first move each instance that is not in a group, for "
        "example:\n{}",
        node, HowToMove(*first));
    const auto other = std::ranges::find_if(left.instances, [&](const InstanceView& one) {
      return !is_member(one) &&
             (one.power_state == PowerState::kOff) != (first->power_state == PowerState::kOff);
    });
    if (other != left.instances.end())
      text += fmt::format("For an instance that is {}:\n{}", ToString(other->power_state),
                          HowToMove(*other));
  }
  std::vector<std::string> files, unverified;
  for (const StrandedFileView& file : left.files)
    (file.verifying ? unverified : files).push_back(file.name);
  if (!unverified.empty()) {
    text += fmt::format(
        "Other nodes are verifying their replicas of {}. To check again:\n  sf node drain {}\n",
        CountAndName(unverified, "file"), node);
  }
  if (files.empty()) return text;
  return text + fmt::format(
                    "No undrained node has {1} yet.\n"
                    "Undrained nodes with enough disk space copy such files while {0} is running. "
                    "To check again:\n"
                    "  sf node drain {0}\n",
                    node, CountAndName(files, "file"));
}

/// A damaged replica does not count, so only the status knows of it.
std::string WhatIsDamaged(ApiClient& client, const std::string& node) {
  const auto is_about_node = [&](const std::string& cause) {
    const std::string nodes = fmt::format(" {},", cause.substr(0, cause.find(':')));
    return nodes.contains(fmt::format(" {},", node));
  };
  const StatusView status = client.Call(endpoints::kGetStatus, {}).value_or(StatusView());
  const auto damage =
      std::ranges::find(status.problems, std::string("FilesDamaged"), &ProblemView::name);
  if (damage == status.problems.end() || std::ranges::none_of(damage->causes, is_about_node))
    return "";
  return fmt::format(
      "{} has damaged files. Repair or salvage them before you remove it. To list them, run on "
      "that node:\n"
      "  sudo sf-node verify\n",
      node);
}

/// Waits a little for verifications, because small files need only seconds.
Result<NodeContentsView> SettledContents(ApiClient& client, const std::string& node) {
  constexpr int kMaxRequests = 40;
  for (int request = 1;; ++request) {
    NodeContentsView left = TRY(client.Call(endpoints::kGetNodeContents, {node}));
    if (request == kMaxRequests || std::ranges::none_of(left.files, &StrandedFileView::verifying))
      return left;
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

View DrainedInstances() {
  return Table({{"UUID", &InstanceView::uuid},
                {"NAMESPACE", &InstanceView::name_space},
                {"NAME", &InstanceView::name},
                {"STATE", &InstanceView::state},
                {"POWER", &InstanceView::power_state}});
}

Result<Outcome> DrainNode(ApiClient& client, const Arguments& given, Style style) {
  const std::string& node = Text(given, "node");
  const std::string answer = TRY(client.CallForText(endpoints::kDrainNode, {node}, nullptr));
  const std::string table = TRY(Present(client, DrainedInstances(), style, answer));
  const auto left = SettledContents(client, node);
  if (!left) {
    const std::string message = fmt::format("{} is drained, but what is left on it is unknown: {}",
                                            node, left.error().message);
    return Outcome{table, ReportError({left.error().code, message})};
  }
  std::string advice = WhatIsLeft(node, *left);
  if (advice.empty()) advice = WhatIsDamaged(client, node);
  // Scripts get only the table on standard output.
  if (style.columns == 0 || style != Style::kPretty) {
    fmt::print(stderr, "{}", advice);
    return Outcome{table};
  }
  if (!advice.empty()) return Outcome{left->instances.empty() ? advice : table + "\n" + advice};
  return Outcome{fmt::format(
      "Nothing in use is left on {}. To remove it, run on that node:\n"
      "  sudo sf-node lost-found         # lists old disks, including those kept for an undo\n"
      "  sudo sf-node clear-host --all\n",
      node)};
}

Result<void> NameRestorable(ApiClient& client, const Arguments& given, nlohmann::json& /*body*/) {
  const auto left = client.Call(endpoints::kGetNodeContents, {Text(given, "node")});
  if (!left || left->instances.empty()) return {};
  const auto snapshots = client.Call(endpoints::kFindNamedSnapshots);
  if (!snapshots) return {};
  std::vector<std::string> names;
  for (const InstanceView& instance : left->instances) {
    const auto is_usable = [&](const NamedSnapshotView& one) {
      return one.current_instance_uuid == instance.uuid && one.state == SnapshotState::kCreated &&
             !one.error_message;
    };
    if (!instance.group_uuid && std::ranges::any_of(*snapshots, is_usable))
      names.push_back(instance.name_space + "/" + instance.name);
  }
  if (names.empty()) return {};
  Warn(
      fmt::format("these instances have snapshots: {}. After the deletion, sf instance restore "
                  "NAMESPACE/NAME restores each one, if another node has its snapshot",
                  fmt::join(names, ", ")));
  return {};
}

Result<std::string> LossWithNode(ApiClient& client, const Target& target) {
  const std::string& node = Text(target.given, "node");
  const NodeContentsView left = TRY(client.Call(endpoints::kGetNodeContents, {node}));
  std::vector<std::string> instances, files, losses;
  instances.reserve(left.instances.size());
  for (const InstanceView& one : left.instances)
    instances.push_back(one.name_space + "/" + one.name);
  for (const StrandedFileView& file : left.files) {
    if (file.last_copy) files.push_back(file.name);
  }
  if (!instances.empty()) losses.push_back(CountAndName(instances, "instance"));
  if (!files.empty()) losses.push_back("the last copy of " + CountAndName(files, "file"));
  if (losses.empty()) return "";
  return fmt::format("This deletes {} with {}.", node, fmt::join(losses, " and "));
}

Result<void> NameNextSteps(ApiClient& client, const Arguments& given, std::string& /*response*/) {
  Warn(
      fmt::format("the host of {} still has the cluster's secrets. To revoke its access, run this "
                  "on a node: sudo sf-node rotate-secrets",
                  Text(given, "node")));
  const auto nodes = client.Call(endpoints::kListNodes, {});
  if (!nodes) return {};  // The node is deleted, and the status has the same advice.
  const auto replicas = std::ranges::count_if(*nodes, &NodeView::is_database_node);
  const auto shortage = DescribeReplicaShortage(static_cast<std::size_t>(replicas), nodes->size());
  if (!shortage.empty()) Warn(fmt::format("{}. {}", shortage, kHowToAddReplica));
  return {};
}

}  // namespace

Verb DrainNodeVerb() {
  Verb verb =
      MakeVerb("drain", endpoints::kDrainNode,
               "Stop placing instances on a node, copy its files to others, and show what is left.",
               "drain n1", DrainedInstances(), {{"node", "its name"}});
  verb.calls.push_back(endpoints::kGetNodeContents);
  verb.run = &DrainNode;
  return verb;
}

Verb DeleteNodeVerb() {
  Verb verb = MakeVerb("delete", endpoints::kDeleteNode,
                       "Delete a node that is permanently gone, with its instances.", "delete n3",
                       Nothing(),
                       {{"node", "its name"},
                        {"--force", "even if it has the last replica of a file",
                         &NodeDeletion::force, Type::kSwitch}});
  verb.prepare = &NameRestorable;
  verb.finish = &NameNextSteps;
  return Confirmed({.loss = &LossOfEach<&LossWithNode>}, std::move(verb));
}

}  // namespace sf::cli
