// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "node/base/number.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/verbs/node_removal.h"
#include "node/types/endpoints/nodes.h"
#include "node/types/event.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr double kHog = 0.25;
const Parameter kNode = {"node", "its name"};

Result<double> Threshold(const Arguments& given) {
  if (!Has(given, "threshold")) return kHog;
  if (const auto value = ToNumber<double>(Text(given, "threshold"))) return *value;
  return Fail(Code::kInvalid, "invalid threshold '{1}': expected a fraction of a CPU, like {0}",
              kHog, Text(given, "threshold"));
}

/// Fails with the names of the processes if there are any, so that a script notices them.
Result<void> FindHogs(ApiClient& client, const Arguments& given, std::string& answer) {
  constexpr std::string_view kPrefix = "process_cpu_fraction_";
  const double threshold = TRY(Threshold(given));
  const auto& ignored = All(given, "ignore");
  std::string hogs;
  for (const NodeView& node : TRY(ParseAnswer<std::vector<NodeView>>(answer))) {
    for (const auto& [figure, value] :
         TRY(client.Call(endpoints::kGetProcessMetrics, {node.name}))) {
      if (!figure.starts_with(kPrefix)) continue;
      const std::string process = figure.substr(kPrefix.size());
      if (value <= threshold || std::ranges::contains(ignored, process)) continue;
      hogs += fmt::format("{}{} on node {} is using {:.2f} of a CPU", hogs.empty() ? "" : ", ",
                          process, node.name, value);
    }
  }
  if (hogs.empty()) return {};
  return Fail(Code::kConflict, "{}", hogs);
}

Verb HogsVerb() {
  Verb verb =
      MakeVerb("cpuhogs", endpoints::kListNodes,
               "Report processes that use too much CPU on any node, and fail if there are any.",
               "cpuhogs -t 0.5", Nothing(),
               {{"-t,--threshold", "limit as a fraction of a CPU (default 0.25)"},
                {"-i,--ignore NAME", "process to ignore, like sf-node", {}, Type::kMany}});
  verb.finish = &FindHogs;
  return Hidden(verb);
}

Verb ShowVerb() {
  return MakeVerb("show", endpoints::kGetNode, "Show a node.", "show n1",
                  Record({{"Name", &NodeView::name},
                          {"IP", &NodeView::ip},
                          {"Zone", &NodeView::zone},
                          {"State", &NodeView::state, Format::kNodeState},
                          {"Last seen", &NodeView::lastseen, Format::kTime},
                          {"Release", &NodeView::release},
                          {"Serves networks", &NodeView::is_network_node},
                          {"Drained", &NodeView::drained},
                          {"Virt type", &NodeView::virt_type},
                          {"Architecture", &NodeView::architecture},
                          {"Limit", &NodeView::limit},
                          {"Used", &NodeView::used},
                          {"Gossip state", {&NodeView::gossip, &GossipView::state}},
                          {"Metadata", &NodeView::metadata}}),
                  {kNode});
}

/// sf-upgrade reads these columns.
View NodeInstances() {
  return Table({{"NAMESPACE", &InstanceView::name_space},
                {"NAME", &InstanceView::name},
                {"STATE", &InstanceView::state},
                {"POWER", &InstanceView::power_state},
                {"JOB", &InstanceView::lease},
                {"GROUP", &InstanceView::group_uuid}});
}

Result<Outcome> ListNodeInstances(ApiClient& client, const Arguments& given, Style style) {
  const auto contents = TRY(client.Call(endpoints::kGetNodeContents, {Text(given, "node")}));
  return Outcome{Render(NodeInstances(), style, ToApi(contents.instances).dump())};
}

Verb NodeInstancesVerb() {
  Verb verb = MakeVerb("instances", endpoints::kGetNodeContents,
                       "List the instances on a node, and which are jobs or members of groups.",
                       "instances n1", Nothing(), {kNode});
  verb.run = &ListNodeInstances;
  return verb;
}

Verb DevicesVerb() {
  return MakeVerb("devices", endpoints::kListDevices,
                  "List the PCI devices available to instances; for all users.", "devices",
                  Table({{"DEVICE", &DeviceView::model},
                         {"NODE", &DeviceView::node},
                         {"SLOTS", &DeviceView::slots},
                         {"STATE", &DeviceView::state},
                         {"INSTANCE", &DeviceView::instance_uuid},
                         {"NAME", &DeviceView::name},
                         {"PROBLEM", &DeviceView::problem}}));
}

}  // namespace

Noun NodeNoun() {
  return {
      "node",
      "The servers of the cluster; for administrators",
      &ListNames<endpoints::kListNodes, &NodeView::name>,
      {MakeVerb("list", endpoints::kListNodes, "List nodes.", "list",
                Table({{"NAME", &NodeView::name},
                       {"IP", &NodeView::ip},
                       {"STATE", &NodeView::state, Format::kNodeState},
                       {"RELEASE", &NodeView::release},
                       {"CPUS", {&NodeView::limit, &RoomView::cpus}},
                       {"USED", {&NodeView::used, &RoomView::cpus}},
                       {"MEMORY MB", {&NodeView::limit, &RoomView::memory_mb}},
                       {"USED", {&NodeView::used, &RoomView::memory_mb}},
                       {"DISK GB", {&NodeView::limit, &RoomView::disk_gb}},
                       {"USED", {&NodeView::used, &RoomView::disk_gb}},
                       {"LAST SEEN", &NodeView::lastseen, Format::kTime},
                       {"VIRT", &NodeView::virt_type}})),
       ShowVerb(), NodeInstancesVerb(), DevicesVerb(), DrainNodeVerb(),
       MakeVerb("undrain", endpoints::kUndrainNode, "Allow instances to be placed on a node again.",
                "undrain n1", Nothing(), {kNode}),
       DeleteNodeVerb(),
       Hidden(MakeVerb("locks", endpoints::kListWork,
                       "Print the running operations of all nodes, as JSON.", "locks", Json())),
       Hidden(MakeVerb("processes", endpoints::kGetProcessMetrics,
                       "Print CPU and memory usage of sf-node and each QEMU on a node, as JSON.",
                       "processes n1", Json(), {kNode})),
       Hidden(MakeVerb("resources", endpoints::kListNodeEvents,
                       "Show the capacity of a node and how much of it is used.", "resources n1",
                       Table({{"NODE", &EventView::fqdn},
                              {"CPUS", {&EventView::extra, &ResourcesExtra::cpus_limit}},
                              {"USED", {&EventView::extra, &ResourcesExtra::cpus_used}},
                              {"MEMORY MB", {&EventView::extra, &ResourcesExtra::memory_mb_limit}},
                              {"USED", {&EventView::extra, &ResourcesExtra::memory_mb_used}},
                              {"DISK GB", {&EventView::extra, &ResourcesExtra::disk_gb_limit}},
                              {"USED", {&EventView::extra, &ResourcesExtra::disk_gb_used}}}),
                       {kNode},
                       [](const Arguments&) -> Result<json> {
                         return ToApi(EventQuery{.event_type = "resources", .limit = 1});
                       })),
       HogsVerb(), EventsVerb("node", endpoints::kListNodeEvents, "events n1"),
       SetMetadataVerb("node", endpoints::kNodeMetadata, "set-metadata n1 rack 7"),
       DeleteMetadataVerb("node", endpoints::kNodeMetadata, "delete-metadata n1 rack")}};
}

}  // namespace sf::cli
