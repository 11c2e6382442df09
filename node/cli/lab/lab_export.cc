// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_export.h"

#include <algorithm>
#include <set>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/cli/lab/lab_file.h"
#include "node/types/codec.h"
#include "node/types/group.h"
#include "node/types/instance.h"
#include "node/types/instance_view.h"
#include "node/types/interface.h"
#include "node/types/network.h"

namespace sf::cli {
namespace {

using nlohmann::json;

json RequestFor(const Sources& sources) {
  return sources.is_all() ? json() : json(sources.netblocks());
}

PortCreate RequestFor(const PublishedPort& port) {
  return {port.port,
          port.to == port.port ? std::nullopt : std::optional(port.to),
          port.is_public,
          RequestFor(port.from),
          port.protocol == Protocol::kBoth ? std::nullopt : std::optional(port.protocol),
          port.last_port == 0 ? std::nullopt : std::optional(port.last_port)};
}

/// In another namespace, the address is new, so the file must name its ports.
json OpenPortsFor(bool floats, const json& ports) {
  return floats && ports.is_null() ? json("all") : ports;
}

/// The original's clients send empty texts for a default, but a file must not have them.
void DropEmptyFields(json& object) {
  std::erase_if(object.get_ref<json::object_t&>(),
                [](const auto& field) { return IsEmptyValue(field.second); });
}

/// The long form needs CPUs and memory even if they are the defaults.
template <class Machine>
json MachineEntry(const Machine& machine) {
  json entry = ToApi(machine, Spelling::kShortest);
  entry["cpus"] = machine.cpus;
  entry["memory"] = machine.memory_mb;
  if (entry.contains("delete_after")) entry["delete_after"] = ShortTime(machine.delete_after_s);
  if (entry.contains("snapshots"))
    entry["snapshots"]["every"] = ShortTime(entry["snapshots"]["every"]);
  DropEmptyFields(entry);
  for (json& disk : entry["disk"]) DropEmptyFields(disk);
  if (!machine.windows) return entry;
  // Windows has other defaults, so the usual ones must be named.
  entry.update({{"uefi", machine.uefi},
                {"secure_boot", machine.secure_boot},
                {"video", ToApi(machine.video)}});
  for (std::size_t i = 0; i < machine.interfaces.size(); ++i)
    entry["network"][i]["model"] = machine.interfaces[i].model;
  return entry;
}

json EntryFor(const NetworkView& view, const std::vector<DnsEntry>& dns) {
  NetworkCreate request;
  static_cast<NetworkSettings&>(request) = static_cast<const NetworkSettings&>(view);
  request.metadata.erase(kLabOwner);
  request.dns = dns;
  json entry = ToApi(request, Spelling::kShortest);
  // Lab files have another default than the API.
  if (!view.bridge) entry["provide_dns"] = view.provide_dns;
  return entry;
}

// The file may be for another namespace, so it names networks, and leaves random MAC addresses out.
json EntryFor(const InstanceView& view, const LabObjects& present) {
  InstanceCreate request;
  static_cast<InstanceSettings&>(request) = static_cast<const InstanceSettings&>(view);
  request.name = view.name;
  request.disks = view.disk_spec;
  request.force = view.memory_mb < kLeastMemoryMb;
  request.metadata = view.metadata;
  request.metadata.erase(kLabOwner);
  request.delete_after_s = view.delete_after_s;
  request.placed_on = view.requested_placement;
  if (view.snapshots)
    request.snapshots = {view.snapshots->every_s, view.snapshots->keep, view.snapshots->name,
                         view.snapshots->at};
  for (const InterfaceView& nic : view.interfaces) {
    const std::string network = present.NameOfNetwork(nic.network_uuid);
    request.interfaces.push_back(
        {.network = network,
         .address = nic.ipv4.value_or(kNoAddress),
         .mac = nic.is_mac_chosen ? std::optional(nic.mac) : std::nullopt,
         .model = nic.model,
         .floating = nic.floating.has_value(),
         .open_ports = OpenPortsFor(nic.floating.has_value(), nic.open_ports),
         .from = RequestFor(nic.from)});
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
  request.metadata.erase(kLabOwner);
  if (view.ready != kReadyWhenCreated) request.ready = view.ready;
  for (const PublishedPort& port : view.published) request.ports.push_back(RequestFor(port));
  if (auto member = ReadAnswer<MemberCreate>(view.instance)) {
    for (InterfaceCreate& nic : member->interfaces) {
      nic.network = present.NameOfNetwork(nic.network);
      nic.open_ports = OpenPortsFor(nic.floating, nic.open_ports);
    }
    request.instance = MachineEntry(*member);
  }
  return ToApi(request, Spelling::kShortest);
}

struct Entry {
  std::string kind;
  json owner;
  json fields;
};

std::vector<Entry> EntriesFor(const LabObjects& present,
                              const std::map<std::string, std::vector<DnsEntry>>& dns) {
  std::vector<Entry> entries;
  for (const NetworkView& network : present.networks) {
    if (network.is_built_in()) continue;
    const auto records = dns.find(network.uuid);
    entries.push_back(
        {"network", OwnerIn(network.metadata),
         EntryFor(network, records == dns.end() ? std::vector<DnsEntry>() : records->second)});
  }
  for (const InstanceView& instance : present.instances) {
    if (!instance.lease && !instance.group_uuid)
      entries.push_back({"instance", OwnerIn(instance.metadata), EntryFor(instance, present)});
  }
  for (const GroupView& group : present.groups)
    entries.push_back({"group", OwnerIn(group.metadata), EntryFor(group, present)});
  return entries;
}

void ShortenPorts(json& owner) {
  if (!owner.contains("ports")) return;
  for (json& port : owner["ports"]) {
    if (port.contains("network") || port.contains("public") || port.contains("from")) continue;
    std::string word = port["port"].dump();
    if (port.contains("last_port")) word += "-" + port["last_port"].dump();
    if (port.contains("to")) word += ":" + port["to"].dump();
    if (port.contains("protocol")) word += "/" + TextAt(port, "protocol");
    port = port.size() == 1 ? json(port["port"]) : json(word);
  }
}

void ShortenInterfaces(json& machine) {
  if (!machine.contains("network")) return;
  for (json nic : machine["network"]) {
    nic["name"] = nic["network_uuid"];
    nic.erase("network_uuid");
    machine["networks"].push_back(nic.size() == 1 ? nic["name"] : nic);
  }
  machine.erase("network");
}

void ShortenDisks(json& machine) {
  for (json& disk : machine["disk"]) {
    if (TextAt(disk, "type") == "disk") disk.erase("type");
    if (TextAt(disk, "bus") == "virtio" && !machine.contains("windows")) disk.erase("bus");
    if (TextAt(disk, "base").empty()) disk.erase("base");
    if (disk.value("size", 0) > 0) {
      disk["size"] = disk["size"].dump() + "G";
    } else {
      disk.erase("size");
    }
  }
}

/// The field `image` implies defaults, so some fields can be left out, and others must be named.
void UseImageField(json& machine) {
  json& disks = machine["disk"];
  if (disks.empty() || disks[0].size() != 1 || !disks[0].contains("base")) return;
  machine["image"] = disks[0]["base"];
  disks.erase(0);
  machine.emplace("spare_disk", 0);
  machine.emplace("networks", json::array());
  const InstanceSettings usual;
  const json defaults = {{"cpus", usual.cpus},
                         {"memory", ShortMemory(usual.memory_mb)},
                         {"disk", json::array()},
                         {"spare_disk", kSpareDiskGb},
                         {"networks", json::array({kDefaultNetwork})}};
  for (const auto& field : defaults.items()) {
    if (machine[field.key()] == field.value()) machine.erase(field.key());
  }
}

void ShortenMachine(json& machine) {
  if (machine.contains("memory")) machine["memory"] = ShortMemory(machine["memory"]);
  // A text that looks like base64 would be decoded.
  const auto text = DecodeBase64(TextAt(machine, "user_data"));
  if (text && !IsEmptyValue(*text) && !FindBadUtf8(*text) && !DecodeBase64(*text))
    machine["user_data"] = *text;
  ShortenInterfaces(machine);
  ShortenDisks(machine);
  UseImageField(machine);
}

}  // namespace

ExportedLab ToLab(const LabObjects& present,
                  const std::map<std::string, std::vector<DnsEntry>>& dns,
                  const std::string& name) {
  std::vector<Entry> entries = EntriesFor(present, dns);
  std::set<json> files;
  for (const Entry& entry : entries) {
    if (entry.owner.is_string()) files.insert(entry.owner);
  }
  const json file = files.size() == 1 ? *files.begin() : json(name);
  // If several objects have one name, sf apply takes the first that the file owns.
  std::stable_partition(entries.begin(), entries.end(),
                        [&file](const Entry& one) { return one.owner == file; });

  ExportedLab exported;
  exported.lab["name"] = file;
  std::set<std::string> seen;
  for (Entry& entry : entries) {
    const std::string what = entry.kind + " " + TextAt(entry.fields, "name");
    if (!seen.insert(what).second) {
      exported.omissions.push_back(
          fmt::format("skipped a second {}: names in a lab file must be unique", what));
      continue;
    }
    if (entry.owner != file) exported.owners.push_back(what + " " + DescribeOwner(entry.owner));
    exported.lab[entry.kind + "s"].push_back(std::move(entry.fields));
  }
  return exported;
}

json InShortForms(json lab) {
  for (const std::string kind : {"instances", "groups"}) {
    if (!lab.contains(kind)) continue;
    for (json& entry : lab[kind]) {
      ShortenPorts(entry);
      ShortenMachine(kind == "groups" ? entry["instance"] : entry);
    }
  }
  return lab;
}

}  // namespace sf::cli
