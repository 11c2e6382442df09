// SPDX-License-Identifier: Apache-2.0
// This takes the place of libvirt and QEMU. Its guests obey the power button at once, and its
// copies are complete at once. It has no bitmaps for snapshots, so each of them is a full copy.
#include "compute/hypervisor.h"

#include <algorithm>
#include <ranges>

#include "compute/xml_document.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/file.h"
#include "tests/world/world.h"

namespace sf::compute {
namespace {

using world::Domain;
using world::Host;
using world::World;

Result<Domain*> Find(const InstanceId& id) {
  auto& domains = Host::Current()->domains;
  if (!domains.contains(id)) return Fail(Code::kNotFound, "instance {} has no domain", id);
  return &domains.at(id);
}

Result<Domain*> FindRunning(const InstanceId& id) {
  Domain* const domain = TRY(Find(id));
  if (!domain->runs()) return Fail(Code::kConflict, "instance {} is off", id);
  return domain;
}

Result<void> Changed() {
  Host::Current()->PassPoint();
  return {};
}

const std::filesystem::path& DiskOf(const Domain& domain, const std::string& device) {
  return domain.disks.at(
      static_cast<std::size_t>(std::ranges::find(domain.devices, device) - domain.devices.begin()));
}

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): the product declares it.
Hypervisor::Hypervisor(std::string /*uri*/, const std::string& /*cluster_id*/,
                       std::chrono::milliseconds /*patience*/) {}
Hypervisor::~Hypervisor() = default;

Result<std::map<InstanceId, DomainState>> Hypervisor::List() {
  std::map<InstanceId, DomainState> states;
  for (const auto& [id, domain] : Host::Current()->domains) states[id] = domain.state;
  return states;
}

Result<DomainState> Hypervisor::State(const InstanceId& id) { return TRY(Find(id))->state; }

Result<std::string> Hypervisor::Describe(const InstanceId& id) { return TRY(Find(id))->xml; }

Result<void> Hypervisor::Define(const InstanceId& id, const std::string& xml) {
  Domain& domain = Host::Current()->domains[id];
  domain.xml = xml;
  if (domain.runs()) return Changed();
  const XmlDocument document(xml);
  const std::string disks = "/domain/devices/disk[driver/@type='qcow2']";
  domain.devices = document.Values(disks + "/target/@dev");
  const auto files = document.Values(disks + "/source/@file");
  domain.disks.assign(files.begin(), files.end());
  World::Current().promises().OnDefinition(id);
  return Changed();
}

Result<StartTimes> Hypervisor::Start(const InstanceId& id, const std::string& xml) {
  if (FindRunning(id)) return StartTimes();
  TRY(Define(id, xml));
  TRY(PowerOn(id));
  return StartTimes{.define = std::chrono::milliseconds(1), .create = std::chrono::milliseconds(1)};
}

Result<void> Hypervisor::PowerOn(const InstanceId& id) {
  Domain& domain = *TRY(Find(id));
  if (domain.state.power == Power::kOn) return {};
  if (domain.runs()) return Fail(Code::kConflict, "instance {} is paused", id);
  if (std::exchange(Host::Current()->fails_next_start, false) ||
      !std::ranges::all_of(domain.disks, [](const auto& disk) { return Exists(disk); }))
    return Fail(Code::kInternal, "instance {} could not be started: QEMU has exited", id);
  World::Current().promises().OnStart(id, domain);
  domain.state = {.power = Power::kOn};
  World::Current().promises().WriteMarks(domain);
  return Changed();
}

Result<void> Hypervisor::PowerOff(const InstanceId& id) {
  Domain& domain = *TRY(Find(id));
  if (!domain.runs()) return {};
  World::Current().promises().WriteMarks(domain);
  domain.state = {.power = Power::kOff, .by_guest_or_owner = true};
  return Changed();
}

Result<void> Hypervisor::ShutDown(const InstanceId& id) {
  if (TRY(State(id)).power == Power::kPaused)
    return Fail(Code::kConflict, "instance {} is paused", id);
  return PowerOff(id);
}

Result<void> Hypervisor::Pause(const InstanceId& id) {
  TRY(FindRunning(id))->state.power = Power::kPaused;
  return Changed();
}

Result<void> Hypervisor::Unpause(const InstanceId& id) {
  TRY(FindRunning(id))->state.power = Power::kOn;
  return Changed();
}

Result<void> Hypervisor::Remove(const InstanceId& id, bool /*keep_nvram*/) {
  if (!Find(id)) return {};
  TRY(PowerOff(id));
  Host::Current()->domains.erase(id);
  return Changed();
}

Result<void> Hypervisor::BeginCopy(const InstanceId& id, const std::string& xml,
                                   const std::string& /*checkpoint*/) {
  const Domain& domain = *TRY(FindRunning(id));
  const XmlDocument document(xml);
  const auto devices = document.Values("//disk/@name");
  const auto files = document.Values("//disk/target/@file");
  for (const auto& [device, file] : std::views::zip(devices, files)) {
    TRY(images::QemuImgConvert(DiskOf(domain, device), images::DiskFormat::kQcow2, file,
                               std::chrono::minutes(1)));
  }
  return Changed();
}

Result<CopyProgress> Hypervisor::FollowCopy(const InstanceId& id) {
  TRY(FindRunning(id));
  return CopyProgress{.done = true};
}

Result<void> Hypervisor::AbortCopy(const InstanceId& /*id*/) { return {}; }

Result<std::map<std::string, std::uint64_t>> Hypervisor::ChangedBytes(
    const InstanceId& id, const std::string& checkpoint) {
  return Fail(Code::kNotFound, "instance {} has no bitmap {}", id, checkpoint);
}

Result<void> Hypervisor::AddCheckpoint(const InstanceId& id, const std::string& xml) {
  const Domain& domain = *TRY(FindRunning(id));
  const XmlDocument document(xml);
  for (const std::string& device : document.Values("//disk/@name"))
    TRY(images::QemuImgAddBitmap(DiskOf(domain, device), document.Value("/domaincheckpoint/name")));
  return Changed();
}

Result<void> Hypervisor::RemoveCheckpoints(const InstanceId& id) {
  for (const auto& disk : TRY(FindRunning(id))->disks) {
    if (TRY(images::HasBitmaps(disk))) TRY(images::QemuImgRemoveBitmaps(disk));
  }
  return {};
}

}  // namespace sf::compute
