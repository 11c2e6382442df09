// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab_objects.h"

#include <algorithm>

#include "node/types/codec.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// A file names networks, because its copy in another namespace has other UUIDs.
std::string NameOfNetwork(const LabObjects& present, const std::string& ref) {
  const auto found = std::ranges::find(present.networks, ref, &NetworkView::uuid);
  return found == present.networks.end() ? ref : found->name;
}

PortCreate RequestFor(const PublishedPort& port) {
  return {port.port, port.to == port.port ? std::nullopt : std::optional(port.to)};
}

/// The long form needs CPUs and memory even if they are the defaults.
template <class Machine>
json MachineEntry(const Machine& machine) {
  json entry = ToApi(machine, Spelling::kShortest);
  entry["cpus"] = machine.cpus;
  entry["memory"] = machine.memory_mb;
  return entry;
}

json EntryFor(const NetworkView& view, const std::vector<DnsEntry>& dns) {
  NetworkCreate request;
  static_cast<NetworkSettings&>(request) = static_cast<const NetworkSettings&>(view);
  request.metadata.erase(kOwner);
  request.dns = dns;
  return ToApi(request, Spelling::kShortest);
}

// A MAC address is left out, because the file may be for another namespace.
json EntryFor(const InstanceView& view, const LabObjects& present) {
  InstanceCreate request;
  static_cast<InstanceSettings&>(request) = static_cast<const InstanceSettings&>(view);
  request.name = view.name;
  request.disks = view.disk_spec;
  request.force = view.memory_mb < kLeastMemoryMb;
  request.metadata = view.metadata;
  request.metadata.erase(kOwner);
  request.delete_after_s = view.delete_after_s;
  request.placed_on = view.requested_placement;
  for (const InterfaceView& nic : view.interfaces) {
    const std::string network = NameOfNetwork(present, nic.network_uuid);
    request.interfaces.push_back({.network = network,
                                  .address = nic.ipv4.value_or(kNoAddress),
                                  .model = nic.model,
                                  .floating = nic.floating.has_value(),
                                  .open_ports = nic.open_ports});
    for (const PublishedPort& port : nic.published) {
      request.ports.push_back(
          {RequestFor(port), view.interfaces.size() > 1 ? std::optional(network) : std::nullopt});
    }
  }
  return MachineEntry(request);
}

json EntryFor(const GroupView& view, const LabObjects& present) {
  GroupCreate request;
  static_cast<GroupSettings&>(request) = static_cast<const GroupSettings&>(view);
  request.metadata.erase(kOwner);
  if (view.ready != kReadyWhenCreated) request.ready = view.ready;
  for (const PublishedPort& port : view.published) request.ports.push_back(RequestFor(port));
  if (auto member = ReadAnswer<MemberCreate>(view.instance)) {
    for (InterfaceCreate& nic : member->interfaces)
      nic.network = NameOfNetwork(present, nic.network);
    request.instance = MachineEntry(*member);
  }
  return ToApi(request, Spelling::kShortest);
}

}  // namespace

json ToLab(const LabObjects& present, const std::map<std::string, std::vector<DnsEntry>>& dns,
           const std::string& name) {
  json lab = {{"name", name}};
  const auto add = [&lab](const char* list, const json& metadata, const json& entry) {
    lab[list].push_back(entry);
    if (OwnerIn(metadata).is_string()) lab["name"] = OwnerIn(metadata);
  };
  for (const NetworkView& network : present.networks) {
    const auto records = dns.find(network.uuid);
    add("networks", network.metadata,
        EntryFor(network, records == dns.end() ? std::vector<DnsEntry>() : records->second));
  }
  for (const InstanceView& instance : present.instances) {
    if (!instance.lease && !instance.group_uuid)
      add("instances", instance.metadata, EntryFor(instance, present));
  }
  for (const GroupView& group : present.groups)
    add("groups", group.metadata, EntryFor(group, present));
  return lab;
}

}  // namespace sf::cli
