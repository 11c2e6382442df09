// SPDX-License-Identifier: Apache-2.0
#include "node/control/differences.h"

#include <fmt/ranges.h>
#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "compute/device_names.h"
#include "images/ssh_keys.h"
#include "images/user_data.h"
#include "node/base/text.h"
#include "node/control/instances/architecture_fit.h"
#include "node/types/codec.h"
#include "node/types/side_channels.h"

namespace sf::control {
namespace {

using nlohmann::json;

/// Returns the settings as the guest would get them in the `present` instance.
json MeaningOf(const WantedInstance& instance, const InstanceSpec& present) {
  InstanceSettings settings = AsGiven(present.architecture, instance.spec);
  const std::string given_keys = settings.ssh_key.value_or("");
  const auto keys = images::ReadSshKeys(given_keys).value_or(std::vector{given_keys});
  if (settings.ssh_key) settings.ssh_key = fmt::format("{}", fmt::join(keys, "\n"));
  if (const auto text = DecodeBase64(settings.user_data.value_or("")); text && settings.user_data) {
    settings.user_data = EncodeBase64(images::MendUserData(*text).text);
  }
  settings.side_channels = SerialPorts(settings.side_channels);
  std::ranges::sort(settings.side_channels);
  settings.spare_disk_gb = present.SpareGbFor(settings.spare_disk_gb);
  const auto& disks = instance.spec.disks;
  if (disks.empty() || disks[0].size_gb > 0 || disks[0].type == "cdrom") settings.spare_disk_gb = 0;
  settings.agent = instance.spec.has_agent;
  settings.hyperv = instance.spec.has_hyperv;
  return ToApi(settings);
}

bool HaveSameDisks(const Instance& is, const WantedInstance& wanted, ImageNames names) {
  if (is.spec.disks.size() != wanted.spec.disks.size()) return false;
  const auto shape = [](const DiskSpec& disk) {
    const compute::Bus bus = compute::ParseBus(disk.bus.value_or("")).value_or(compute::Bus::kIde);
    return std::tuple(bus, disk.size_gb.value_or(0), disk.type == "cdrom");
  };
  for (std::size_t i = 0; i < is.spec.disks.size(); ++i) {
    const DiskSpec& one = is.spec.disks[i];
    const DiskSpec& other = wanted.spec.disks[i];
    const std::string words = one.base.value_or("");
    const bool same_words = words == other.base.value_or("") &&
                            (words.empty() || names == ImageNames::kSameWordsSameImage);
    const bool same_source = !is.disks[i].url.empty() && is.disks[i].url == wanted.disks[i].url;
    if (shape(one) != shape(other) || !(same_words || same_source)) return false;
  }
  return true;
}

bool IsSameInterface(const InterfaceSpec& is, const InterfaceSpec& wanted) {
  return is.network == wanted.network && is.model == wanted.model &&
         is.with_address == wanted.with_address &&
         (wanted.address.empty() || wanted.address == is.address) &&
         (wanted.mac.empty() || wanted.mac == is.mac);
}

json Shown(const std::vector<InterfaceSpec>& interfaces) {
  json list = json::array();
  for (const InterfaceSpec& nic : interfaces) {
    InterfaceCreate shown{.network = nic.network.value, .model = nic.model};
    if (!nic.address.empty() || !nic.with_address)
      shown.address = nic.with_address ? nic.address : kNoAddress;
    if (!nic.mac.empty()) shown.mac = nic.mac;
    list.push_back(ToApi(shown, Spelling::kShortest));
  }
  return list;
}

json Shown(const std::optional<SnapshotSchedule>& schedule) {
  if (!schedule) return nullptr;
  return ToApi(SnapshotScheduleRequest{schedule->every_s, schedule->keep, schedule->name,
                                       schedule->TextOfAt()},
               Spelling::kShortest);
}

/// Holds the parts of an instance's interfaces that others reach from outside.
struct Exposure {
  /// These are the positions of the interfaces with a floating address.
  std::vector<std::size_t> floating;
  json ports = json::array();
};

Exposure ExposureOf(const std::vector<InterfaceSpec>& interfaces) {
  Exposure exposure;
  for (std::size_t i = 0; i < interfaces.size(); ++i) {
    if (interfaces[i].floating) exposure.floating.push_back(i);
    auto published = interfaces[i].published;
    std::ranges::sort(published, {}, &PortSpec::port);
    for (const PortSpec& port : published) {
      exposure.ports.push_back(ToApi(port.InPlaceOf({})));
      exposure.ports.back()["interface"] = i;
    }
  }
  return exposure;
}

void CompareInterfaces(const std::vector<InterfaceSpec>& is,
                       const std::vector<InterfaceSpec>& wanted,
                       std::vector<Difference>& differences) {
  const auto [old, added] = std::ranges::mismatch(is, wanted, IsSameInterface);
  if (old != is.end() || added != wanted.end()) {
    // An interface can be plugged in, but none can be taken out or exchanged.
    differences.push_back({"network", Shown(is), Shown(wanted), /*in_place=*/old == is.end()});
  }
  const Exposure before = ExposureOf(is);
  const Exposure after = ExposureOf(wanted);
  NoteDifference(differences, {"float", before.floating, after.floating, true});
  NoteDifference(differences, {"ports", before.ports, after.ports, true});

  const auto open = [](const InterfaceSpec& nic) {
    const auto ports = nic.open_ports.value_or(AdmittedPorts());
    const std::set sorted(ports.begin(), ports.end());
    return ShowOpenPorts({sorted.begin(), sorted.end()});
  };
  for (std::size_t i = 0; i < std::min(is.size(), wanted.size()); ++i) {
    if (wanted[i].open_ports)
      NoteDifference(differences, {"open_ports", open(is[i]), open(wanted[i]), true});
    if (const auto& from = wanted[i].floating_from) {
      NoteDifference(differences,
                     {"from", SourcesInWords(is[i].floating_from.value_or(Sources::All())),
                      SourcesInWords(*from), true});
    }
  }
}

}  // namespace

Instance AsRequested(Instance instance) {
  instance.spec.interfaces.clear();
  for (const Interface& nic : instance.interfaces) instance.spec.interfaces.push_back(SpecOf(nic));
  return instance;
}

std::vector<Difference> Compare(const Instance& is, const WantedInstance& wanted,
                                ImageNames names) {
  std::vector<Difference> differences;
  const json before = MeaningOf(is, is.spec);
  json after = MeaningOf(wanted, is.spec);
  after["agent"] = wanted.spec.agent.value_or(is.spec.has_agent);
  after["hyperv"] = wanted.spec.hyperv.value_or(is.spec.has_hyperv);
  if (is.spec.detects_firmware && wanted.spec.detects_firmware) after["uefi"] = before["uefi"];
  for (const auto& field : before.items())
    NoteDifference(differences, {field.key(), field.value(), after[field.key()], false});
  if (!HaveSameDisks(is, wanted, names))
    differences.push_back({"disk", ToApi(is.spec.disks), ToApi(wanted.spec.disks), false});
  std::vector<InterfaceSpec> interfaces = wanted.spec.interfaces;
  KeepPortSources(is.interfaces, interfaces);
  CompareInterfaces(is.spec.interfaces, interfaces, differences);
  NoteDifference(differences, {"metadata", is.metadata, wanted.metadata, true});
  NoteDifference(differences, {"lease", is.leased, wanted.leased, true});
  NoteDifference(differences, {"snapshots", Shown(is.snapshots), Shown(wanted.snapshots), true});

  const auto name_of = [](const std::optional<NodeId>& node) {
    return node ? json(node->value) : json();
  };
  const bool stays = wanted.spec.placed_on.value_or(is.node) == is.node;
  NoteDifference(differences,
                 {"placed_on", name_of(is.spec.placed_on), name_of(wanted.spec.placed_on), stays});

  // An older release did not store the time that was asked for, so any deadline that it has set
  // matches.
  const std::int64_t lifetime = LifetimeOf(wanted);
  if (is.spec.lifetime_s || is.delete_at == 0 || lifetime == 0) {
    NoteDifference(differences, {"delete_after", LifetimeOf(is), lifetime, true});
  }
  std::ranges::stable_sort(differences, {}, &Difference::field);
  return differences;
}

bool CanKeepDisks(const Instance& is, WantedInstance wanted) {
  std::vector<DiskSpec>& disks = wanted.spec.disks;
  const auto is_blank = [](const DiskSpec& disk) {
    return disk.base.value_or("").empty() && disk.type != "cdrom";
  };
  while (disks.size() > is.disks.size() && is_blank(disks.back())) disks.pop_back();
  for (std::size_t i = 0; i < std::min(disks.size(), is.disks.size()); ++i) {
    if (is.disks[i].type == "disk") disks[i].size_gb = is.spec.disks[i].size_gb;
  }
  return HaveSameDisks(is, wanted, ImageNames::kSameWordsSameImage);
}

bool NeedsReplacement(const std::vector<Difference>& differences) {
  return !std::ranges::all_of(differences, &Difference::in_place);
}

bool HasNewLifetime(const std::vector<Difference>& differences) {
  return std::ranges::contains(differences, "delete_after", &Difference::field);
}

void NoteDifference(std::vector<Difference>& differences, Difference difference) {
  if (difference.from != difference.to) differences.push_back(std::move(difference));
}

ChangeView VerdictOn(std::string uuid, std::vector<Difference> differences) {
  ChangeView change{.uuid = std::move(uuid), .differences = std::move(differences)};
  if (!change.differences.empty()) {
    change.verdict =
        NeedsReplacement(change.differences) ? ChangeVerdict::kReplace : ChangeVerdict::kInPlace;
  }
  return change;
}

Result<void> CheckMayReplace(const ChangeView& change, const json& body) {
  if (change.verdict != ChangeVerdict::kReplace && !change.loses_disks) return {};
  if (TRY(ReadField<bool>(body, "replace"))) return {};
  std::vector<std::string> fields;
  for (const Difference& difference : change.differences) {
    if (!difference.in_place) fields.push_back(difference.field);
  }
  return Because(
      Reason::kMustReplace,
      InField(fields.empty() ? "" : fields.front(),
              Fail(Code::kConflict,
                   "{} cannot be changed in place; set replace to allow the loss of {}",
                   fmt::join(fields, ", "), change.loses_disks ? "disks" : "the network")));
}

}  // namespace sf::control
