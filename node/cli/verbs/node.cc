// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/verbs/node_evacuation.h"
#include "node/cli/verbs/node_removal.h"
#include "node/types/endpoints/nodes.h"

namespace sf::cli {
namespace {

const Parameter kNode = {"node", "its name"};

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
       RecoverNodeVerb(), DeleteNodeVerb(),
       EventsVerb("node", endpoints::kListNodeEvents, "events n1"),
       SetMetadataVerb("node", endpoints::kNodeMetadata, "set-metadata n1 rack 7"),
       DeleteMetadataVerb("node", endpoints::kNodeMetadata, "delete-metadata n1 rack")}};
}

}  // namespace sf::cli
