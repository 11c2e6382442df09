// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/node_removal.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ranges>
#include <string>
#include <thread>
#include <vector>

#include "node/cli/args/confirmation.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/output/present.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/kept_disks.h"
#include "node/cli/verbs/node_evacuation.h"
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

/// Returns an empty text if nothing is left.
std::string WhatIsLeft(const std::string& node, const NodeContentsView& left, bool has_moved) {
  const auto is_member = [](const InstanceView& one) { return one.group_uuid.has_value(); };
  std::string text;
  if (std::ranges::any_of(left.instances, is_member))
    text += "Group members will be replaced on other nodes, if those have capacity.\n";
  if (!std::ranges::all_of(left.instances, is_member)) {
    text += has_moved ? "To let a pinned instance move, unpin it and repeat the drain:\n"
                        "  sf instance set NAMESPACE/NAME -p any\n"
                      : fmt::format(
                            "To move the instances that are not in a group, with their "
                            "disks:\n  sf node drain {0} --move\n"
                            "If the machine is gone for good:\n  sf node recover {0}\n",
                            node);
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

/// Returns an empty text if the node keeps no disks for an undo.
Result<std::string> NameKeptDisks(ApiClient& client, const std::string& node) {
  std::vector<std::string> names;
  for (const KeptDisksView& kept : TRY(ListKeptDisks(client, {}))) {
    if (kept.node == node)
      names.push_back(fmt::format("{}/{}/{}", kept.name_space, kept.instance_name, kept.name));
  }
  return names.empty() ? "" : CountAndName(names, "kept disk set");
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

/// Adds advice to the `table` of a drain.
Result<Outcome> ReportDrain(ApiClient& client, const std::string& node, const std::string& table,
                            bool has_moved, Style style) {
  const auto left = SettledContents(client, node);
  if (!left) {
    const std::string message = fmt::format("{} is drained, but what is left on it is unknown: {}",
                                            node, left.error().message);
    return Outcome{table, ReportError({left.error().code, message})};
  }
  std::string advice = WhatIsLeft(node, *left, has_moved);
  if (advice.empty()) advice = WhatIsDamaged(client, node);
  // Scripts get only the table on standard output.
  if (style.columns == 0 || style != Style::kPretty) {
    fmt::print(stderr, "{}", advice);
    return Outcome{table};
  }
  const std::string shown = has_moved || !left->instances.empty() ? table + "\n" : "";
  if (!advice.empty()) return Outcome{shown + advice};
  std::string kept = TRY(NameKeptDisks(client, node));
  if (!kept.empty())
    kept =
        fmt::format("Removing it ends the undo for {}; see sf instance snapshots --kept.\n", kept);
  return Outcome{
      shown +
      fmt::format("Nothing in use is left on {0}. To use it again:\n"
                  "  sf node undrain {0}\n"
                  "To remove it for good, run on that node:\n"
                  "  sudo sf-node lost-found         # lists the disks that belong to no instance\n"
                  "  sudo sf-node clear-host --all\n{1}",
                  node, kept)};
}

Result<Outcome> DrainNode(ApiClient& client, const Arguments& given, Style style) {
  const std::string& node = Text(given, "node");
  if (!Has(given, "move")) {
    const std::string answer = TRY(client.CallForText(endpoints::kDrainNode, {node}, nullptr));
    return ReportDrain(client, node, TRY(Present(client, DrainedInstances(), style, answer)),
                       /*has_moved=*/false, style);
  }
  const auto moves = TRY(MoveInstancesOf(client, node, Has(given, "dry-run")));
  const std::string table = RenderMoves(moves, style);
  if (Has(given, "dry-run") || client.patience().count() == 0) return Outcome{table};
  Outcome outcome = TRY(ReportDrain(client, node, table, /*has_moved=*/true, style));
  const NodeContentsView left = TRY(client.Call(endpoints::kGetNodeContents, {node}));
  const auto stays = [](const InstanceView& one) { return !one.group_uuid; };
  if (outcome.status == 0 && std::ranges::any_of(left.instances, stays))
    outcome.status = ReportError({Code::kConflict, "some instances stay on " + node});
  return outcome;
}

Result<void> CheckDrainFlags(Verb& /*verb*/, const Arguments& given) {
  return Has(given, "move") ? Result<void>() : CheckLacks(given, {"dry-run"}, "requires --move");
}

std::string CountAndNameInstances(const std::vector<InstanceView>& instances) {
  const auto full_name = [](const InstanceView& one) { return one.name_space + "/" + one.name; };
  return CountAndName(instances | std::views::transform(full_name) | std::ranges::to<std::vector>(),
                      "instance");
}

void NameRestorable(ApiClient& client, const std::string& node,
                    const std::vector<InstanceView>& instances) {
  const auto snapshots = client.Call(endpoints::kFindNamedSnapshots);
  if (!snapshots) return;
  std::vector<std::string> names;
  for (const InstanceView& instance : instances) {
    const auto is_usable = [&](const NamedSnapshotView& one) {
      return one.current_instance_uuid == instance.uuid && one.state == SnapshotState::kCreated &&
             !one.error_message;
    };
    if (!instance.group_uuid && std::ranges::any_of(*snapshots, is_usable))
      names.push_back(instance.name_space + "/" + instance.name);
  }
  if (names.empty()) return;
  Warn(
      fmt::format("these instances have snapshots: {}. To restore them all, first run: sf node "
                  "recover {}",
                  fmt::join(names, ", "), node));
}

/// No disk is kept of these instances, because the node that would keep it is deleted.
Result<void> CheckMayDeleteInstances(ApiClient& client, const Arguments& given,
                                     nlohmann::json& /*body*/) {
  const std::string& node = Text(given, "node");
  const auto left = client.Call(endpoints::kGetNodeContents, {node});
  // The deletion reports an unknown node, and goes on with the other names.
  if (!left && left.error().code == Code::kNotFound) return {};
  if (!left) return std::unexpected(left.error());
  const std::vector<InstanceView>& instances = left->instances;
  if (instances.empty()) return {};
  if (!Has(given, "force")) {
    return Fail(Code::kConflict,
                "node {0} still has {1}; move them (sf node drain {0} --move), restore them (sf "
                "node recover {0}), or pass --force to delete them with the node, which cannot be "
                "undone",
                node, CountAndNameInstances(instances));
  }
  NameRestorable(client, node, instances);
  return {};
}

Result<std::string> LossWithNode(ApiClient& client, const Target& target) {
  const std::string& node = Text(target.given, "node");
  const NodeContentsView left = TRY(client.Call(endpoints::kGetNodeContents, {node}));
  std::vector<std::string> files, losses;
  for (const StrandedFileView& file : left.files) {
    if (file.last_copy) files.push_back(file.name);
  }
  if (!left.instances.empty()) losses.push_back(CountAndNameInstances(left.instances));
  if (!files.empty()) losses.push_back("the last copy of " + CountAndName(files, "file"));
  if (std::string kept = TRY(NameKeptDisks(client, node)); !kept.empty())
    losses.push_back(std::move(kept));
  if (losses.empty()) return "";
  return fmt::format("This deletes {} with {}.", node, fmt::join(losses, " and "));
}

Result<void> NameNextSteps(ApiClient& client, const Arguments& given, std::string& /*response*/) {
  Warn(
      fmt::format("the host of {} still has the cluster's secrets. To revoke its access, run this "
                  "on a node: sudo sf-node rotate-secrets --authority",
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
               "drain n1", DrainedInstances(),
               {{"node", "its name"},
                {"--move",
                 "move its instances to other nodes, with their disks; each restarts once",
                 {},
                 Type::kSwitch},
                {"--dry-run", "with --move: only show where each would go", {}, Type::kSwitch}});
  verb.calls.insert(verb.calls.end(), {endpoints::kEvacuateNode, endpoints::kGetNodeContents});
  verb.adapt = &CheckDrainFlags;
  verb.run = &DrainNode;
  return Confirmed({.loss = &LossOfEach<&RestartsOfDrain>}, std::move(verb));
}

Verb DeleteNodeVerb() {
  Verb verb = MakeVerb("delete", endpoints::kDeleteNode, "Delete a node that is permanently gone.",
                       "delete n3", Nothing(),
                       {{"node", "its name"},
                        {"--force", "even if it has instances, or the last replica of a file",
                         &NodeDeletion::force, Type::kSwitch}});
  verb.prepare = &CheckMayDeleteInstances;
  verb.finish = &NameNextSteps;
  return Confirmed({.loss = &LossOfEach<&LossWithNode>}, std::move(verb));
}

}  // namespace sf::cli
