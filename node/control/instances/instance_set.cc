// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_set.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/control/differences.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/restart.h"
#include "node/control/instances/restart_wish.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/control/networks/ways_in.h"
#include "node/model/lineage.h"
#include "node/types/codec.h"
#include "node/types/error.h"
#include "node/types/lab_owner.h"

namespace sf::control {
namespace {

Result<void> SetName(const Instance& instance, const std::string& name, InstanceSpec& spec) {
  TRY(CheckInstanceName(name, "name"));
  spec.name = name;
  if (name == instance.spec.name || !instance.metadata.contains(kLabOwner)) return {};
  return InField(
      "name",
      Fail(Code::kConflict,
           "instance {} cannot be renamed, because the lab file {:.100} finds it by its name",
           instance.spec.name, TextAt(instance.metadata, kLabOwner)));
}

Result<void> SetDiskSize(Context& context, const Instance& instance, const DiskGrowth& asked,
                         const std::string& where, InstanceSpec& spec) {
  const auto is_disk = [](const InstanceDisk& disk) { return disk.type == "disk"; };
  const auto found = std::ranges::find_if(instance.disks, [&](const InstanceDisk& disk) {
    return is_disk(disk) && asked.device.value_or(disk.device) == disk.device;
  });
  if (found == instance.disks.end()) {
    auto names = instance.disks | std::views::filter(is_disk) |
                 std::views::transform(&InstanceDisk::device) | std::ranges::to<std::vector>();
    if (names.empty()) names.emplace_back("only CDs");
    return InField(where + ".device",
                   Fail(Code::kInvalid, "{} has no disk {:.20}; it has {}", instance.spec.name,
                        asked.device.value_or("to grow"), fmt::join(names, ", ")));
  }
  const auto position = static_cast<std::size_t>(found - instance.disks.begin());
  const auto present_gb =
      static_cast<std::int64_t>(TRY(BytesOfDisk(context, instance, position)) / kGigabyte);
  if (asked.size_gb < present_gb) {
    return InField(where + ".size",
                   Fail(Code::kInvalid, "disk {} of {} has {} GB, and a disk cannot shrink",
                        found->device, instance.spec.name, present_gb));
  }
  if (asked.size_gb == present_gb) return {};
  spec.disks[position].size_gb = asked.size_gb;
  if (position == 0) spec.spare_disk_gb = 0;
  return {};
}

Result<void> SetDisks(Context& context, const Instance& instance, const InstanceSet& asked,
                      InstanceSpec& spec) {
  for (std::size_t i = 0; i < asked.disk_sizes.size(); ++i)
    TRY(SetDiskSize(context, instance, asked.disk_sizes[i], fmt::format("disk_sizes[{}]", i),
                    spec));
  // The guest has a driver for the bus of its first disk.
  const auto first = std::ranges::find(instance.disks, "disk", &InstanceDisk::type);
  std::optional<std::string> bus;
  if (first != instance.disks.end())
    bus = spec.disks[static_cast<std::size_t>(first - instance.disks.begin())].bus;
  for (const BlankDiskCreate& disk : asked.add_disks)
    spec.disks.push_back({.bus = bus, .size_gb = disk.size_gb, .type = "disk"});
  return {};
}

/// An interface that stays keeps what the request does not name.
Result<void> SetInterfaces(Context& context, const Request& request, const Instance& instance,
                           const std::vector<InterfaceCreate>& asked, InstanceSpec& spec) {
  const std::vector<InterfaceSpec> before = std::exchange(spec.interfaces, {});
  for (const InterfaceCreate& nic : asked)
    spec.interfaces.push_back(
        TRY(ToInterfaceSpec(nic, fmt::format("network[{}]", spec.interfaces.size()))));
  TRY(FindNetworks(context, spec));
  TRY(CheckNetworksStay(context, spec));
  TRY(CheckMayChooseMacs(context, request.caller, spec, instance.interfaces));
  TRY(CheckNamesPorts(spec.interfaces));
  const auto matches = MatchInterfaces(instance.interfaces, spec.interfaces);
  for (std::size_t i = 0; i < matches.size(); ++i) {
    InterfaceSpec& nic = spec.interfaces[i];
    if (!IsGiven(request.body.at("network").at(i), "model"))
      nic.model = matches[i] != nullptr ? matches[i]->model
                  : spec.windows        ? kWindowsNic
                                        : nic.model;
    if (matches[i] == nullptr) continue;
    const IngressSpec present = SpecOf(matches[i]->ingress());
    if (!nic.floating) nic.ingress() = present;
    nic.published = present.published;
  }
  for (const Interface& nic : instance.interfaces) {
    if (std::ranges::contains(matches, &nic)) continue;
    request.warnings.push_back(fmt::format(
        "{} loses its interface {}{}", instance.spec.name, nic.ipv4.empty() ? nic.mac : nic.ipv4,
        nic.is_closed() ? "" : ", with its floating address and published ports"));
  }
  return CheckSourcesHold(before, spec.interfaces);
}

Result<WantedInstance> WithSettings(Context& context, const Request& request,
                                    const Instance& instance, const InstanceSet& asked) {
  WantedInstance wanted = instance;
  CarryOver(instance, wanted);
  InstanceSpec& spec = wanted.spec;
  if (asked.name) TRY(SetName(instance, *asked.name, spec));
  spec.cpus = asked.cpus.value_or(spec.cpus);
  spec.memory_mb = asked.memory_mb.value_or(spec.memory_mb);
  if (asked.devices) spec.devices = TRY(ReadDeviceModels(*asked.devices));
  if (asked.unpin && asked.placed_on)
    return WrongPair("unpin", "cannot be combined with", "placed_on");
  if (asked.unpin) spec.placed_on.reset();
  if (asked.placed_on) spec.placed_on = NodeId(*asked.placed_on);
  TRY(SetDisks(context, instance, asked, spec));
  if (asked.interfaces) TRY(SetInterfaces(context, request, instance, *asked.interfaces, spec));
  return wanted;
}

}  // namespace

Result<ChangeView> SetInstance(Context& context, const Request& request, const Instance& instance,
                               const InstanceSet& asked) {
  const WantedInstance wanted = TRY(WithSettings(context, request, instance, asked));
  auto differences = Compare(AsRequested(instance), wanted, ImageNames::kSameWordsSameImage);
  NoteDifference(differences, {"name", instance.spec.name, wanted.spec.name, false});
  // A guest configures a new interface only at its boot.
  for (Difference& difference : differences) difference.in_place &= difference.field == "placed_on";
  const bool has_new_ingress = !std::ranges::all_of(differences, IsForRestart) &&
                               !std::ranges::contains(differences, "network", &Difference::field);
  if (asked.interfaces && has_new_ingress) {
    return WrongField(
        "network",
        "has the present interfaces; to change only a floating address: sf instance float");
  }
  ChangeView change = VerdictOn(instance.uuid.value, std::move(differences));
  if (change.verdict == ChangeVerdict::kUnchanged && !instance.awaits_restart()) return change;
  if (change.verdict == ChangeVerdict::kReplace || instance.awaits_restart() ||
      !instance.member.group.empty()) {
    TRY(RequestRestart(context, instance, wanted.spec, change, request.warnings));
  } else {
    TRY(Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
      TRY(within.store.instances.Lock(instance));
      return within.store.instances.RecordRequest(instance, wanted);
    }));
  }
  if (instance.metadata.contains(kLabOwner)) {
    request.warnings.push_back(fmt::format(
        "{} belongs to the lab file {:.100}; make the same change there before the next sf apply",
        instance.spec.name, TextAt(instance.metadata, kLabOwner)));
  }
  return change;
}

}  // namespace sf::control
