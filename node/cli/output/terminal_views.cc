// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/terminal_views.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include <cctype>
#include <cstdint>
#include <ctime>
#include <string>
#include <vector>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/types/instance_view.h"
#include "node/types/network.h"

namespace sf::cli {
namespace {

using nlohmann::json;

// Older and newer nodes may lack a field, so each is read with a default.

json FieldAt(const json& object, const char* key) {
  return object.is_object() ? object.value(key, json()) : json();
}

std::int64_t CountAt(const json& object, const char* key) {
  const json value = FieldAt(object, key);
  return value.is_number() ? value.get<std::int64_t>() : 0;
}

std::string Capitalised(std::string word) {
  if (!word.empty()) word[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(word[0])));
  return word;
}

std::string WithCommas(const std::vector<std::string>& words) {
  return fmt::to_string(fmt::join(words, ", "));
}

std::string MemoryInWords(std::int64_t megabytes) {
  constexpr std::int64_t kStep = 1024;
  if (megabytes == 0 || megabytes % (kStep / 2) != 0 || megabytes < kStep)
    return fmt::format("{} MiB", megabytes);
  return fmt::format("{} GiB", static_cast<double>(megabytes) / kStep);
}

/// Null instead of a list allows everything.
std::string ReachInWords(const json& list) {
  if (!list.is_array()) return "everything";
  if (list.empty()) return "nothing";
  std::vector<std::string> names;
  for (const json& name : list) names.push_back(name.is_string() ? name.get<std::string>() : "");
  return WithCommas(names);
}

/// `request` is an instance, or what a group asks of its members. `disks` names its list of disks.
void DescribeMachine(json& request, const char* disks) {
  if (!request.is_object()) return;
  request["memory_in_words"] = MemoryInWords(CountAt(request, "memory"));
  std::int64_t spare = CountAt(request, "spare_disk");
  if (!request[disks].is_array()) return;
  for (json& disk : request[disks]) {
    if (!disk.is_object()) continue;
    const std::int64_t size = CountAt(disk, "size");
    disk["size_in_words"] = size > 0    ? fmt::format("{} GB", size)
                            : spare > 0 ? fmt::format("its image + {} GB", spare)
                                        : "that of its image";
    disk["image"] = TextAt(disk, "base").empty() ? "blank" : WithoutQueries(TextAt(disk, "base"));
    if (!request.contains("image")) request["image"] = disk["image"];
    if (TextAt(disk, "bus").empty()) disk["bus"] = "default";
    spare = 0;
  }
}

std::string PortsInWords(const json& ports) {
  std::vector<std::string> words;
  for (const json& port : ports)
    words.push_back(fmt::format("{}:{} to {}", TextAt(port, "address"), CountAt(port, "port"),
                                CountAt(port, "to")));
  return WithCommas(words);
}

void DescribeUsage(json& usage) {
  if (usage["busy_cpus"].is_number())
    usage["cpus_in_words"] =
        fmt::format("{:.2f} of {}", usage["busy_cpus"].get<double>(), CountAt(usage, "cpus"));
  if (usage["guest_memory"].is_number())
    usage["memory_in_words"] =
        fmt::format("{} of {}", BytesInWords(usage["guest_memory"].get<double>()),
                    MemoryInWords(CountAt(usage, "memory")));
}

void DescribeInstance(json& instance) {
  const auto power = FromName<PowerState>(TextAt(instance, "power_state"));
  const InstanceStatus status =
      StatusOf(InstanceStateIn(instance), power.value_or(PowerState::kOff),
               !TextAt(instance, "error_message").empty());
  instance["status"] = Capitalised(std::string(ToString(status)));
  DescribeMachine(instance, "disk_spec");
  instance["ports_in_words"] = PortsInWords(instance["ports"]);
  if (const std::int64_t total = CountAt(instance, "disk_total"); total > 0)
    instance["disk_in_words"] = fmt::format("{} GB", total);
  if (instance["uefi"] == true || instance["machine_type"] == "virt")
    instance["firmware"] = instance["secure_boot"] == true ? "UEFI with secure boot" : "UEFI";
  if (instance["windows"] == true) instance["tpm"] = "2.0";
  if (const auto text = DecodeBase64(TextAt(instance, "user_data")); text && !text->empty())
    instance["user_data_size"] = text->size();
  if (TextAt(instance, "agent_state") == "not ready (no contact)") instance.erase("agent_state");
  if (TextAt(instance["login"], "boot") == ToString(BootState::kUnknown))
    instance["login"].erase("boot");
}

void DescribeNewInstance(json& instance) {
  DescribeInstance(instance);
  if (InstanceStateIn(instance) == InstanceState::kError) return;
  const std::string name = TextAt(instance, instance["shares_name"] == true ? "uuid" : "name");
  const std::string password = TextAt(instance, "password");
  json& lines = instance[kFooterLines];
  if (!password.empty()) lines.push_back("Its password is shown only now: " + password);
  const bool has_ssh = !TextAt(instance, "ssh_key").empty() && !instance["interfaces"].empty();
  lines.push_back(
      fmt::format("To log in: {} {}", has_ssh ? "sf ssh" : "sf instance console", name));
}

void DescribeGroup(json& group) {
  const std::int64_t ready = CountAt(group, "members_ready");
  std::string count = fmt::format("{} of {}", ready, CountAt(group, "keep"));
  if (const std::int64_t outdated = CountAt(group, "members_serving") - ready; outdated > 0)
    count += fmt::format(", and {} outdated", outdated);
  group["ready_in_words"] = count;
  const std::string check = TextAt(group, "ready");
  group["check_in_words"] = check == "agent"            ? "its agent answers"
                            : check.starts_with("tcp/") ? "it answers on port " + check.substr(4)
                                                        : "it runs";
  if (group["surge"] == true)
    group["surge_in_words"] = "an instance is added before one is replaced";
  std::vector<std::string> ports;
  for (const json& port : group["published"]) {
    const std::string place = FieldAt(port, "public") == true    ? "public port "
                              : TextAt(group, "address").empty() ? "port "
                                                                 : TextAt(group, "address") + ":";
    ports.push_back(fmt::format("{}{} to {}", place, CountAt(port, "port"), CountAt(port, "to")));
  }
  group["ports_in_words"] = WithCommas(ports);
  DescribeMachine(group["instance"], "disk");
  for (json& member : group["members"]) member["status"] = Capitalised(TextAt(member, "state"));
}

void DescribeNetwork(json& network) {
  const auto state = FromName<NetworkState>(TextAt(network, "state"));
  network["status"] = state == NetworkState::kCreated      ? "Ready"
                      : state == NetworkState::kDeleteWait ? "Deleting"
                                                           : Capitalised(TextAt(network, "state"));
  std::vector<std::string> services;
  for (const char* const service : {"DHCP", "NAT", "DNS"}) {
    if (network["provide_" + Lowered(service)] == true) services.emplace_back(service);
  }
  network["services"] = services.empty() ? "none" : WithCommas(services);
  network["reach_in_words"] =
      network["provide_nat"] == true ? ReachInWords(network["reachable"]) : "nothing";
  if (network["any_address"] == true) network["addresses_in_words"] = "guests may use any";
}

std::string KeyInWords(const std::string& name, const json& rights) {
  std::vector<std::string> limits;
  if (FieldAt(rights, "read_only") == true) limits.emplace_back("read-only");
  if (const std::time_t end = CountAt(rights, "expires_at"); end > 0)
    limits.push_back(fmt::format("until {:%Y-%m-%d %H:%M} UTC", fmt::gmtime(end)));
  return limits.empty() ? name : fmt::format("{} ({})", name, WithCommas(limits));
}

void DescribeNamespace(json& space) {
  std::vector<std::string> keys;
  for (const json& key : space["keys"]) {
    const std::string name = key.is_string() ? key.get<std::string>() : "";
    keys.push_back(KeyInWords(name, FieldAt(space["lesser_keys"], name.c_str())));
  }
  space["keys_in_words"] = keys.empty() ? "none" : WithCommas(keys);
  space["reach_in_words"] = ReachInWords(space["reach"]);
  if (space["state"] == "deleted") space["status"] = "Deleted";
  constexpr std::pair<const char*, const char*> kResources[] = {{"cpus", "CPUs"},
                                                                {"memory", "Memory"},
                                                                {"disk", "Disk"},
                                                                {"instances", "Instances"},
                                                                {"addresses", "Floating addresses"},
                                                                {"networks", "Networks"},
                                                                {"devices", "PCI devices"}};
  for (const auto& [resource, title] : kResources) {
    const auto in_words = [name = std::string(resource)](const json& amounts) -> json {
      if (FieldAt(amounts, name.c_str()).is_null()) return nullptr;
      const std::int64_t amount = CountAt(amounts, name.c_str());
      if (name == "memory") return MemoryInWords(amount);
      return fmt::format("{}{}", amount, name == "disk" ? " GB" : "");
    };
    const json used = in_words(space["used"]);
    const json limit = in_words(space["limits"]);
    const bool needs_limit = std::string_view(resource) == "devices" && space["name"] != "system";
    if (limit.is_null() && (used.is_null() || needs_limit)) continue;
    space["quota"].push_back(
        {{"title", title}, {"used", used}, {"limit", limit.is_null() ? json("no limit") : limit}});
  }
}

void DescribeArtifact(json& artifact) {
  const std::string state = TextAt(artifact, "state");
  artifact["status"] = state == "created"   ? "Ready"
                       : state == "initial" ? "Fetching"
                       : state == "error"   ? "Failed"
                                            : Capitalised(state);
  const std::string newest = std::to_string(CountAt(artifact, "index"));
  artifact["size"] = FieldAt(FieldAt(artifact["blobs"], newest.c_str()), "size");
  if (state == "initial") artifact["fetched"] = FieldAt(artifact["progress"], "bytes");
  if (artifact["shared"] == true) artifact["shared_in_words"] = "with all namespaces";
}

Part DisksPart(std::string_view pointer) {
  return {"Disks",
          pointer,
          {{"SIZE", "/size_in_words"}, {"BUS", "/bus"}, {"TYPE", "/type"}, {"IMAGE", "/image"}}};
}

std::vector<Column> InstanceSummary() {
  return {{"Name", "/name"},
          {"State", "/status"},
          {"Error", "/error_message"},
          {"Addresses", "/interfaces", Format::kAddresses},
          {"Published ports", "/ports_in_words"},
          {"Image", "/image"},
          {"CPUs", "/cpus"},
          {"Memory", "/memory_in_words"},
          {"Disk", "/disk_in_words"},
          {"PCI devices", "/devices"},
          {"Will be deleted", "/delete_at", Format::kTime},
          {"UUID", "/uuid"}};
}

}  // namespace

TerminalView InstancesOnTerminal() {
  return {&DescribeInstance,
          {{"UUID", "/uuid"},
           {"NAME", "/name"},
           {"STATE", "/status"},
           {"NAMESPACE", "/namespace"},
           {"CPUS", "/cpus"},
           {"MEMORY", "/memory_in_words"},
           {"NODE", "/node"},
           {"ADDRESSES", "/interfaces", Format::kAddresses}}};
}

TerminalView InstanceOnTerminal() {
  std::vector<Column> columns = InstanceSummary();
  columns.insert(columns.end(), {{"Namespace", "/namespace"},
                                 {"Node", "/node"},
                                 {"Firmware", "/firmware"},
                                 {"TPM", "/tpm"},
                                 {"Boot", "/login/boot"},
                                 {"Agent", "/agent_state"},
                                 {"Login user", "/login/user"},
                                 {"SSH key", "/ssh_key"},
                                 {"User data", "/user_data_size", Format::kBytes},
                                 {"Metadata", "/metadata"}});
  return {&DescribeInstance,
          columns,
          {DisksPart("/disk_spec"),
           {"Interfaces",
            "/interfaces",
            {{"NETWORK", "/network_uuid"},
             {"ADDRESS", "/ipv4"},
             {"FLOATING", "/floating"},
             {"MAC", "/macaddr"},
             {"UUID", "/uuid"}}}}};
}

TerminalView NewInstanceOnTerminal() { return {&DescribeNewInstance, InstanceSummary()}; }

TerminalView UsageOnTerminal() {
  return {&DescribeUsage,
          {{"UUID", "/uuid"},
           {"NAME", "/name"},
           {"NAMESPACE", "/namespace"},
           {"BUSY CPUS", "/cpus_in_words"},
           {"USED MEMORY", "/memory_in_words"}}};
}

TerminalView GroupOnTerminal() {
  return {&DescribeGroup,
          {{"Name", "/name"},
           {"Ready", "/ready_in_words"},
           {"Problem", "/problem"},
           {"Address", "/address"},
           {"Published ports", "/ports_in_words"},
           {"A member is ready when", "/check_in_words"},
           {"In a change", "/surge_in_words"},
           {"CPUs", "/instance/cpus"},
           {"Memory", "/instance/memory_in_words"},
           {"PCI devices", "/instance/devices"},
           {"Namespace", "/namespace"},
           {"UUID", "/uuid"},
           {"Metadata", "/metadata"}},
          {{"Public at", "/public_addresses", {{"NODE", "/node"}, {"ADDRESS", "/address"}}},
           {"Members",
            "/members",
            {{"UUID", "/uuid"},
             {"NAME", "/name"},
             {"STATE", "/status"},
             {"ADDRESSES", "/addresses"},
             {"NODE", "/node"},
             {"REASON", "/reason"}}},
           DisksPart("/instance/disk")}};
}

TerminalView NetworksOnTerminal() {
  return {&DescribeNetwork,
          {{"UUID", "/uuid"},
           {"NAME", "/name"},
           {"STATE", "/status"},
           {"NAMESPACE", "/namespace"},
           {"NETBLOCK", "/netblock"},
           {"SERVICES", "/services"}}};
}

TerminalView NetworkOnTerminal() {
  return {&DescribeNetwork,
          {{"Name", "/name"},
           {"State", "/status"},
           {"Netblock", "/netblock"},
           {"Services", "/services"},
           {"May reach outside", "/reach_in_words"},
           {"Outside address", "/floating_gateway"},
           {"Addresses", "/addresses_in_words"},
           {"Namespace", "/namespace"},
           {"VXLAN", "/vxid"},
           {"UUID", "/uuid"},
           {"Metadata", "/metadata"}}};
}

TerminalView NamespaceOnTerminal() {
  return {&DescribeNamespace,
          {{"Name", "/name"},
           {"State", "/status"},
           {"Keys", "/keys_in_words"},
           {"Trusts", "/trust/full"},
           {"May reach outside", "/reach_in_words"},
           {"Public ports", "/public_ports"},
           {"Metadata", "/metadata"}},
          {{"Quota", "/quota", {{"RESOURCE", "/title"}, {"USED", "/used"}, {"LIMIT", "/limit"}}}}};
}

TerminalView ArtifactOnTerminal() {
  return {&DescribeArtifact,
          {{"Source", "/source_url"},
           {"State", "/status"},
           {"Error", "/error_message"},
           {"Size", "/size", Format::kBytes},
           {"Fetched so far", "/fetched", Format::kBytes},
           {"Type", "/artifact_type"},
           {"Version", "/index"},
           {"Shared", "/shared_in_words"},
           {"Namespace", "/namespace"},
           {"UUID", "/uuid"},
           {"Blob", "/blob_uuid"},
           {"Metadata", "/metadata"}}};
}

}  // namespace sf::cli
