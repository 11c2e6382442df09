// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/terminal_views.h"

#include <fmt/ranges.h>
#include <algorithm>
#include <cctype>
#include <ctime>
#include <map>

#include "node/base/json_text.h"
#include "node/base/reference.h"
#include "node/base/text.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/output/terminal.h"
#include "node/cli/output/view_parts.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/interfaces.h"
#include "node/types/endpoints/networks.h"
#include "node/types/endpoints/restore.h"
#include "node/types/group.h"
#include "node/types/login.h"
#include "node/types/network.h"

namespace sf::cli {
namespace {

std::string Capitalised(std::string_view text) {
  std::string word(text);
  if (!word.empty()) word[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(word[0])));
  return word;
}

std::string StatusInWords(const InstanceView& instance) {
  std::string status = Capitalised(ToString(instance.status));
  if (instance.status != InstanceStatus::kRunning) return status;
  if (HasPanicked(instance)) return "Panicked";
  return ExplainSetup(instance).empty() ? status : status + " (cloud-init failed)";
}

std::string ImageInWords(const DiskSpec& disk) {
  const std::string base = disk.base.value_or("");
  return base.empty() ? "blank" : WithoutQueries(base);
}

/// `built` has the disks of an instance as its guest sees them. A group has only requests.
std::string DisksSection(const std::vector<DiskSpec>& disks, const std::vector<DiskView>& built,
                         std::int64_t spare_gb, Style style) {
  std::vector<Cells> rows;
  for (const DiskSpec& disk : disks) {
    const DiskView* const actual = rows.size() < built.size() ? &built[rows.size()] : nullptr;
    const std::string type = actual != nullptr ? actual->type : disk.type.value_or("");
    const std::string bus = actual != nullptr ? actual->bus : disk.bus.value_or("");
    std::string size = "same as image";
    if (rows.empty() && spare_gb > 0 && type != "cdrom")
      size = fmt::format("image + {} GB", spare_gb);
    if (const std::int64_t own = disk.size_gb.value_or(0); own > 0)
      size = fmt::format("{} GB", own);
    Cells row = {{"SIZE", size},
                 {"BUS", bus.empty() ? "default" : bus},
                 {"TYPE", type},
                 {"IMAGE", ImageInWords(disk)}};
    if (actual != nullptr) row.emplace(row.begin(), "DEVICE", actual->device);
    rows.push_back(std::move(row));
  }
  return Section("Disks", rows, style);
}

std::string StopInWords(const InstanceView& instance) {
  if (!instance.stop_at) return "";
  const bool has_come = *instance.stop_at <= static_cast<double>(std::time(nullptr));
  return has_come ? "stopping" : TimeLeftInWords(*instance.stop_at);
}

/// One instance with many tags must not widen all rows of a list.
Tags FirstTagsOf(const InstanceView& instance) {
  constexpr std::size_t kShown = 4;
  Tags tags = TagsOf(instance.metadata);
  if (tags.size() <= kShown) return tags;
  const std::size_t others = tags.size() - kShown;
  tags.resize(kShown);
  tags.push_back(fmt::format("+{}", others));
  return tags;
}

std::string OnlyFrom(const Sources& sources) {
  return sources.is_all() ? "" : fmt::format(" (only from {})", SourcesInWords(sources));
}

std::string Forwarding(const std::string& place, const PublishedPort& port) {
  return fmt::format("{}{}{} to {}{}", place, ToString(port.range()), SuffixOf(port.protocol),
                     ToString(port.target()), OnlyFrom(port.from));
}

/// Counts the ports of its group among those of `nic`, which belongs to `instance`.
InterfaceView WithGroupPorts(InterfaceView nic, const InstanceView& instance) {
  for (const InstancePortView& port : instance.group_ports) {
    if (port.interface_uuid == nic.uuid) nic.published.push_back(port);
  }
  return nic;
}

std::vector<InterfaceView> InterfacesOf(const InstanceView& instance) {
  std::vector<InterfaceView> all = instance.interfaces;
  for (InterfaceView& nic : all) nic = WithGroupPorts(nic, instance);
  return all;
}

std::string RestartInWords(const InstanceView& instance) {
  if (!instance.restart) return "";
  const RestartView& restart = *instance.restart;
  std::string text(ToString(restart.state));
  if (restart.state == RestartState::kCopying) {
    text += fmt::format(" to {}, {} of {}", restart.node,
                        BytesInWords(static_cast<double>(restart.copied_bytes)),
                        BytesInWords(static_cast<double>(restart.total_bytes)));
  }
  return restart.error ? text + ": " + *restart.error : text;
}

Cells InstanceSummary(InstanceView instance, std::vector<InstancePortView> ports) {
  ports.append_range(instance.group_ports);
  std::vector<std::string> published;
  published.reserve(ports.size());
  for (const InstancePortView& port : ports)
    published.push_back(Forwarding(port.address + ":", port));
  if (!ports.empty()) {  // They have their own line.
    for (InterfaceView& nic : instance.interfaces) nic.published.clear();
  }
  return {{"Name", instance.name},
          {"State", StatusInWords(instance)},
          {"Resize or move", RestartInWords(instance)},
          {"Error", instance.error_message},
          {"Addresses", instance.interfaces, Format::kAddresses},
          {"Published ports", WithCommas(published)},
          {"Image", instance.disk_spec.empty() ? "" : ImageInWords(instance.disk_spec.front())},
          {"CPUs", instance.cpus},
          {"Memory", MemoryInWords(instance.memory_mb)},
          {"Disk", instance.disk_total_gb > 0 ? fmt::format("{} GB", instance.disk_total_gb) : ""},
          {"PCI devices", instance.devices},
          {"Tags", WithCommas(TagsOf(instance.metadata))},
          {"Will be stopped", instance.stop_at, Format::kTime},
          {"Will be deleted", instance.delete_at, Format::kTime},
          {"Undo until", instance.undo_until, Format::kTime},
          {"UUID", instance.uuid}};
}

std::string BootInWords(const InstanceView& instance) {
  const BootState boot = instance.login.value_or(LoginView()).boot;
  if (boot == BootState::kUnknown) return "";
  const std::string verdict = ExplainBoot(instance);
  return fmt::format("{}{}{}", ToString(boot), verdict.empty() ? "" : ": ", verdict);
}

Cells InstanceDetails(const InstanceView& instance) {
  const LoginView login = instance.login.value_or(LoginView());
  const char* const uefi = instance.secure_boot ? "UEFI with secure boot" : "UEFI";
  const std::size_t user_data = DecodeBase64(instance.user_data.value_or("")).value_or("").size();
  Cells cells = {{"Namespace", instance.name_space},
                 {"Created", instance.created_at, Format::kTime},
                 {"Created by", instance.created_by},
                 {"Node", instance.node},
                 {"Pinned to", instance.requested_placement},
                 {"Firmware", instance.uefi || instance.machine_type == "virt" ? uefi : ""},
                 {"TPM", instance.windows ? "2.0" : ""},
                 {"Boot", BootInWords(instance)},
                 {"Boot error", login.error},
                 {"Agent", instance.agent_state == kAgentNoContact ? "" : instance.agent_state},
                 {"Login user", login.user}};
  for (const std::string& key : SplitAt(instance.ssh_key.value_or(""), '\n'))
    cells.emplace_back("SSH key", std::string(Trimmed(key)));
  cells.emplace_back("User data",
                     user_data == 0 ? "" : BytesInWords(static_cast<double>(user_data)));
  nlohmann::json metadata = instance.metadata;
  if (!TagsOf(metadata).empty()) metadata.erase(kTagsKey);  // The summary has them.
  cells.emplace_back("Metadata", metadata);
  return cells;
}

bool SharesName(ApiClient& client, const InstanceView& instance) {
  const auto all = client.Call(endpoints::kListInstances);
  return all && std::ranges::any_of(*all, [&instance](const InstanceView& other) {
           return other.name == instance.name && other.uuid != instance.uuid &&
                  other.uuid != instance.replaces;
         });
}

/// Says what is open at the floating addresses of the members of a group, and to whom.
std::string AdmittedAtMembers(const MemberCreate& member) {
  std::vector<std::string> addresses;
  for (const InterfaceCreate& wanted : member.interfaces) {
    const auto ports = ParseOpenPorts(wanted.open_ports, "open_ports");
    const auto from = ParseSources(wanted.from, "from");
    if (!wanted.floating || !ports || !from) continue;
    InterfaceView nic;
    nic.open_ports = ShowOpenPorts(ports->value_or(AdmittedPorts()));
    nic.from = from->value_or(Sources::All());
    addresses.push_back(AdmittedAt(nic));
  }
  return fmt::to_string(fmt::join(addresses, "; "));
}

/// Returns a text such as "vda 12% of 8.0 GiB, vdc 97% of 100 GiB".
std::string DiskFillsInWords(const std::vector<DiskUsageView>& disks) {
  std::vector<std::string> words;
  for (const DiskUsageView& disk : disks) {
    const auto capacity = static_cast<double>(disk.capacity);
    // A full file is larger than its disk, by its tables.
    const double share = std::min(1.0, static_cast<double>(disk.allocated) / capacity);
    words.push_back(
        fmt::format("{} {:.0f}% of {}", disk.device, 100 * share, BytesInWords(capacity)));
  }
  return WithCommas(words);
}

/// Returns the time of the last restorable snapshot of `instances`, by UUID, with one request. The
/// list of instances works without the database, so a failure is only a warning.
std::map<std::string, double> LastSnapshotTimes(ApiClient& client,
                                                const std::vector<InstanceView>& instances) {
  std::map<std::string, double> times;
  if (instances.empty()) return times;
  NamedSnapshotQuery query;
  const std::string& first = instances.front().name_space;
  query.children = std::ranges::any_of(
      instances, [&first](const InstanceView& one) { return one.name_space != first; });
  if (!query.children) query.name_space = first;
  const auto snapshots = client.Call(endpoints::kFindNamedSnapshots, {}, query);
  if (!snapshots) {
    Warn("the ages of snapshots are not shown: " + snapshots.error().message);
    return times;
  }
  for (const NamedSnapshotView& one : *snapshots) {
    if (!one.IsRestorable() || !one.current_instance_uuid) continue;
    double& last = times[*one.current_instance_uuid];
    last = std::max(last, one.created_at);
  }
  return times;
}

Cells GroupSummary(const GroupView& group, const MemberCreate& member) {
  std::string ready = fmt::format("{} of {}", group.members_ready, group.keep);
  if (const std::int64_t outdated = group.members_serving - group.members_ready; outdated > 0)
    ready += fmt::format(", and {} outdated", outdated);
  const std::string check = group.ready == "agent" ? "its agent responds"
                            : group.ready.starts_with("tcp/")
                                ? "it responds on port " + group.ready.substr(4)
                                : "it is running";
  std::vector<std::string> ports;
  for (const PublishedPort& port : group.published) {
    const std::string place = port.is_public  ? "public port "
                              : group.address ? *group.address + ":"
                                              : "port ";
    ports.push_back(Forwarding(place, port));
  }
  return {{"Name", group.name},
          {"Ready", ready},
          {"Problem", group.problem},
          {"Address", group.address},
          {"Published ports", WithCommas(ports)},
          {"Floating addresses", AdmittedAtMembers(member)},
          {"A member is ready when", check},
          {"During updates", group.surge ? "an instance is added before one is replaced" : ""},
          {"CPUs", member.cpus},
          {"Memory", MemoryInWords(member.memory_mb)},
          {"PCI devices", member.devices},
          {"Namespace", group.name_space},
          {"UUID", group.uuid},
          {"Metadata", group.metadata}};
}

std::string StatusInWords(const NetworkView& network) {
  if (network.state == NetworkState::kCreated) return "Ready";
  return network.state == NetworkState::kDeleteWait ? "Deleting" : "Deleted";
}

std::string ServicesInWords(const NetworkView& network) {
  if (network.bridge) return "LAN on " + *network.bridge;
  std::vector<std::string> services;
  if (network.provide_dhcp) services.emplace_back("DHCP");
  if (network.provide_nat) services.emplace_back("NAT");
  if (network.provide_dns) services.emplace_back("DNS");
  if (network.ipv6) services.emplace_back("IPv6");
  return services.empty() ? "none" : WithCommas(services);
}

std::string ShortestReference(ApiClient& client, const InstanceView& instance) {
  if (SharesName(client, instance)) return instance.uuid;
  if (client.settings().name_space == instance.name_space) return instance.name;
  return ReferenceTo(instance.name_space, instance.name);
}

}  // namespace

Cells ScheduleCells(const InstanceView& instance) {
  if (!instance.snapshots) return {};
  const SnapshotScheduleView& schedule = *instance.snapshots;
  return {{"Snapshots", fmt::format("{}, every {}{}, keeping {}", schedule.name,
                                    DurationInWords(schedule.every_s),
                                    schedule.at ? " at " + *schedule.at : "", schedule.keep)},
          {"Last snapshot", schedule.last_at, Format::kTime},
          {"Next snapshot", schedule.next_at, Format::kTime},
          {"Snapshot error", schedule.error}};
}

Result<std::string> InstancesOnTerminal(ApiClient& client, const std::string& answer, Style style) {
  const auto instances = TRY(ParseAnswer<std::vector<InstanceView>>(answer));
  const auto snapshot_times = LastSnapshotTimes(client, instances);
  const auto describe = [&snapshot_times](const InstanceView& instance) -> Cells {
    const auto last = snapshot_times.find(instance.uuid);
    return {
        {"UUID", instance.uuid},
        {"NAME", instance.name},
        {"STATE", StatusInWords(instance)},
        {"NAMESPACE", instance.name_space},
        {"CPUS", instance.cpus},
        {"MEMORY", MemoryInWords(instance.memory_mb)},
        {"NODE", instance.node},
        {"AGE", instance.created_at, Format::kAge},
        {"LAST SNAPSHOT", last == snapshot_times.end() ? "" : AgeInWords(last->second) + " ago"},
        {"STOPS IN", StopInWords(instance)},
        {"TAGS", FirstTagsOf(instance)},
        {"ADDRESSES", InterfacesOf(instance), Format::kAddresses}};
  };
  return TableOf(instances, style, describe, {"LAST SNAPSHOT", "STOPS IN", "TAGS"});
}

Result<std::string> InstanceOnTerminal(ApiClient& client, const std::string& answer, Style style) {
  const auto instance = TRY(ParseAnswer<InstanceView>(answer));
  const auto ports = client.Call(endpoints::kListInstancePorts, {instance.uuid});
  Cells cells = InstanceSummary(instance, ports.value_or(std::vector<InstancePortView>()));
  std::ranges::move(ScheduleCells(instance), std::back_inserter(cells));
  std::ranges::move(InstanceDetails(instance), std::back_inserter(cells));
  std::vector<Cells> interfaces;
  interfaces.reserve(instance.interfaces.size());
  for (const InterfaceView& nic : instance.interfaces) {
    interfaces.push_back({{"NETWORK", nic.network_uuid},
                          {"ADDRESS", nic.ipv4},
                          {"FLOATING", nic.floating},
                          {"MAC", nic.mac},
                          {"UUID", nic.uuid}});
  }
  return RenderFilled(cells, style) +
         DisksSection(instance.disk_spec, instance.disks, instance.spare_disk_gb, style) +
         Section("Interfaces", interfaces, style);
}

Result<std::string> NewInstanceOnTerminal(ApiClient& client, const std::string& answer,
                                          Style style) {
  const auto instance = TRY(ParseAnswer<InstanceView>(answer));
  std::string text = RenderFilled(InstanceSummary(instance, {}), style);
  if (instance.state == InstanceState::kError) return text;
  text += "\n";
  if (instance.password)
    text += "Password (shown only once): " + Printable(*instance.password) + "\n";
  const bool has_ssh = instance.ssh_key && !instance.interfaces.empty();
  return text + fmt::format("To log in: {} {}\n", has_ssh ? "sf ssh" : "sf instance console",
                            Printable(ShortestReference(client, instance)));
}

Result<std::string> UsageOnTerminal(ApiClient& /*client*/, const std::string& answer, Style style) {
  const auto all = TRY(ParseAnswer<std::vector<PresentUsageView>>(answer));
  return TableOf(all, style, [](const PresentUsageView& usage) -> Cells {
    std::string cpus;
    std::string memory;
    std::string disk;
    if (usage.disk_rate) disk = BytesInWords(static_cast<double>(*usage.disk_rate)) + "/s";
    if (usage.busy_cpus) cpus = fmt::format("{:.2f} of {}", *usage.busy_cpus, usage.cpus);
    if (usage.guest_memory)
      memory = fmt::format("{} of {}", BytesInWords(static_cast<double>(*usage.guest_memory)),
                           MemoryInWords(usage.memory));
    return {{"UUID", usage.uuid},
            {"NAME", usage.name},
            {"NAMESPACE", usage.name_space},
            {"NODE", usage.node},
            {"BUSY CPUS", cpus},
            {"USED MEMORY", memory},
            {"DISK I/O", disk},
            {"DISK FILES", DiskFillsInWords(usage.disks)}};
  });
}

Result<std::string> GroupOnTerminal(ApiClient& /*client*/, const std::string& answer, Style style) {
  const auto group = TRY(ParseAnswer<GroupView>(answer));
  const auto wanted = ReadAnswer<MemberCreate>(group.instance).value_or(MemberCreate());
  std::vector<Cells> addresses;
  addresses.reserve(group.public_addresses.size());
  for (const PublicAddress& where : group.public_addresses)
    addresses.push_back({{"NODE", where.node}, {"ADDRESS", where.address}});
  std::vector<Cells> members;
  members.reserve(group.members.size());
  for (const GroupMemberView& member : group.members) {
    members.push_back({{"UUID", member.uuid},
                       {"NAME", member.name},
                       {"STATE", Capitalised(ToString(member.state))},
                       {"ADDRESSES", member.addresses},
                       {"NODE", member.node},
                       {"REASON", member.reason}});
  }
  return RenderFilled(GroupSummary(group, wanted), style) + Section("Public at", addresses, style) +
         Section("Members", members, style) +
         DisksSection(wanted.disks, {}, wanted.spare_disk_gb, style);
}

Result<std::string> NetworksOnTerminal(ApiClient& /*client*/, const std::string& answer,
                                       Style style) {
  const auto networks = TRY(ParseAnswer<std::vector<NetworkView>>(answer));
  return TableOf(networks, style, [](const NetworkView& network) -> Cells {
    return {{"UUID", network.uuid},
            {"NAME", network.name},
            {"STATE", StatusInWords(network)},
            {"NAMESPACE", network.name_space},
            {"NETBLOCK", network.netblock},
            {"SERVICES", ServicesInWords(network)}};
  });
}

namespace {

std::string ReachLimitsInWords(const NetworkView& network) {
  std::vector<std::string> limits;
  if (!network.reach.is_null()) {
    limits.emplace_back(
        network.name == kJobsNetwork
            ? "the list of its namespace or the cluster, unless you have set its own"
            : "its own list (sf network reach)");
  }
  if (network.reachable != network.reach)
    limits.emplace_back("its namespace (ask an administrator for sf namespace reach)");
  return WithCommas(limits);
}

/// Returns a row for each of the `interfaces` of a network, or only for those with open ports.
std::vector<Cells> GuestRows(ApiClient& client, const std::vector<InterfaceView>& interfaces,
                             bool only_open) {
  std::vector<Cells> rows;
  if (interfaces.empty()) return rows;
  const auto instances =
      client.Call(endpoints::kListInstances).value_or(std::vector<InstanceView>());
  for (InterfaceView nic : interfaces) {
    // For a terminal, `instance_uuid` may have been replaced by a name.
    const auto instance = std::ranges::find_if(instances, [&nic](const InstanceView& one) {
      return std::ranges::contains(one.interfaces, nic.uuid, &InterfaceView::uuid);
    });
    const bool is_listed = instance != instances.end();
    if (is_listed) nic = WithGroupPorts(nic, *instance);
    if (only_open && !nic.floating && nic.published.empty()) continue;
    rows.push_back({{"UUID", nic.instance_uuid},
                    {"NAME", is_listed ? instance->name : nic.instance_uuid},
                    {"MAC", nic.mac},
                    {"ADDRESSES", std::vector{nic}, Format::kAddresses}});
  }
  return rows;
}

}  // namespace

Result<std::string> NetworkInstancesOnTerminal(ApiClient& client, const std::string& answer,
                                               Style style) {
  const auto interfaces = TRY(ParseAnswer<std::vector<InterfaceView>>(answer));
  return RenderTable({{"UUID", ""}, {"NAME", ""}, {"MAC", ""}, {"ADDRESSES", ""}},
                     GuestRows(client, interfaces, /*only_open=*/false), style);
}

Result<std::string> NetworkOnTerminal(ApiClient& client, const std::string& answer, Style style) {
  const auto network = TRY(ParseAnswer<NetworkView>(answer));
  const auto interfaces = client.Call(endpoints::kListNetworkInterfaces, {network.uuid})
                              .value_or(std::vector<InterfaceView>());
  const std::string summary = RenderFilled(
      {{"Name", network.name},
       {"State", StatusInWords(network)},
       {"Netblock", network.netblock},
       {"IPv6 netblock", network.netblock6},
       {"Services", ServicesInWords(network)},
       {"Range", network.range},
       {"Router", network.router},
       {"Name server", network.dns_server},
       {"May reach outside",
        network.provide_nat || network.bridge ? ReachInWords(network.reachable) : "nothing"},
       {"Limited by", ReachLimitsInWords(network)},
       {"Outside address", network.floating_gateway},
       {"Addresses", network.any_address ? "guests may use any" : ""},
       {"Isolated", network.isolated == true ? "guests cannot reach each other" : ""},
       {"Namespace", network.name_space},
       {"VXLAN", network.bridge ? std::nullopt : std::optional(network.vxid)},
       {"UUID", network.uuid},
       {"Metadata", network.metadata}},
      style);
  return summary +
         Section("Open to the outside", GuestRows(client, interfaces, /*only_open=*/true), style);
}

Result<std::string> AddressesOnTerminal(ApiClient& client, const std::string& answer, Style style) {
  const auto addresses = TRY(ParseAnswer<std::vector<AddressView>>(answer));
  std::map<std::string, std::string> names;  // by UUID
  const auto learn_names = [&](const auto& endpoint) {
    const auto objects = client.Call(endpoint);
    if (!objects || style.uuids) return;
    for (const auto& object : *objects) names[object.uuid] = object.name;
  };
  learn_names(endpoints::kListInstances);
  learn_names(endpoints::kListNetworks);
  return TableOf(addresses, style, [&](const AddressView& address) -> Cells {
    std::vector<std::string> user = address.user;
    if (!user.empty() && names.contains(user.back())) user.back() = names.at(user.back());
    const bool is_only_uuid = !style.uuids && address.comment.starts_with("interface ");
    return {{"ADDRESS", address.address},
            {"TYPE", address.type},
            {"USER", fmt::to_string(fmt::join(user, " "))},
            {"COMMENT", is_only_uuid ? "" : address.comment}};
  });
}

}  // namespace sf::cli
