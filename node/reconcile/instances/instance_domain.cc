// SPDX-License-Identifier: Apache-2.0
// These steps of InstanceBuilder describe the domain, and start it.
#include <algorithm>
#include <utility>

#include "compute/cpu_shares.h"
#include "compute/domain_xml.h"
#include "compute/tpm.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/model/machine.h"
#include "node/protocols/tcp_port.h"
#include "node/reconcile/instances/checkpoint_record.h"
#include "node/reconcile/instances/instance_builder.h"
#include "node/types/side_channels.h"

namespace sf::reconcile {
namespace {

constexpr int kPortAttempts = 3;

}  // namespace

Result<void> InstanceBuilder::Start(Instance& instance, const std::vector<Nic>& nics,
                                    Steps& steps) {
  TRY(RemoveAll(FilesOf(instance.uuid).open_config_drive()));
  TRY(RemoveAll(FilesOf(instance.uuid).move_fence()));
  TRY(drive_keys_.Update(instance));
  TRY(compute::RestoreTpmState(instance.uuid, FilesOf(instance.uuid)));
  log::IfFailed("dropping a checkpoint",
                DropDoubtfulCheckpoint(FilesOf(instance.uuid), instance.disks.size()));
  // Another program on this host may use a port that is free in the database.
  for (int attempt = 1;; ++attempt) {
    TRY(steps.Run("ports", [&] { return AvoidTakenPorts(instance); }));
    const std::string xml =
        TRY(steps.Run("domain_xml", [&] { return DomainXmlOf(instance, nics); }));
    // For the operator to read; libvirt has its own copy.
    TRY(WriteWhole(FilesOf(instance.uuid).domain_xml(), xml, Readable::kByAll,
                   Durability::kOrdinary));
    const auto started =
        steps.Run("libvirt", [&] { return hypervisor_.Start(instance.uuid, xml); });
    if (started) {
      steps.Took("libvirt_define", started->define);
      steps.Took("libvirt_create", started->create);
      // A domain that was running already keeps its console.
      if (started->create.count() > 0) NoteConsole(instance, !compute::HasConsolePort(xml));
      return {};
    }
    // A rebuild frees the device in the database before the old QEMU has ended.
    const std::string& cause = started.error().message;
    if (cause.contains("is in use by driver QEMU, domain " +
                       compute::DomainPrefix(settings_.cluster_id)))
      return Fail(Code::kUnavailable, "{}", cause);
    const bool port_taken = !IsPortFree(settings_.console_address, instance.console_port) ||
                            !IsPortFree(settings_.console_address, instance.vdi_port);
    if (!port_taken || attempt >= kPortAttempts) return std::unexpected(started.error());
  }
}

// A start must also work without the database.
void InstanceBuilder::NoteConsole(const Instance& instance, bool has_socket) {
  // A crash of the host leaves the socket behind.
  if (!has_socket)
    log::IfFailed("removing a socket", RemoveAll(FilesOf(instance.uuid).console_socket()));
  if (has_socket != instance.has_console_socket && !rows_.away())
    log::IfFailed("recording a console", store_.instances.RecordConsole(instance.uuid, has_socket));
}

Result<void> InstanceBuilder::AvoidTakenPorts(Instance& instance) {
  // The instance's own QEMU may use them, if it was started before a crash.
  if (TRY(Runs(instance.uuid))) return {};
  for (int attempt = 1; attempt <= kPortAttempts; ++attempt) {
    if (IsPortFree(settings_.console_address, instance.console_port) &&
        IsPortFree(settings_.console_address, instance.vdi_port)) {
      return {};
    }
    TRY(store_.instances.ReplacePorts(instance.uuid));
    const Instance fresh = TRY(store_.instances.Find(instance.uuid));
    instance.console_port = fresh.console_port;
    instance.vdi_port = fresh.vdi_port;
  }
  return Fail(Code::kNoCapacity, "no free console port found after {} attempts", kPortAttempts);
}

Result<std::vector<PciDevice>> InstanceBuilder::DevicesOf(const Instance& instance) const {
  std::vector<PciDevice> devices;
  if (instance.devices.list.empty()) return devices;
  const std::vector<PciDevice> present = settings_.pci_devices();
  for (const PciDevice& held : instance.devices.list)
    devices.push_back(TRY(FindDevice(held, present)));
  return devices;
}

// This overrides a setting of the guest, so it is only for guests that are made to be replaced.
// The node must also filter all their neighbours, and a PCI device may be a NIC on any network.
bool InstanceBuilder::MaySkipDad(const Instance& instance, const std::vector<Nic>& nics) {
  const bool is_disposable = instance.leased || !instance.member.group.empty();
  const auto is_filtered = [](const Nic& nic) {
    return !nic.network.lan && !nic.network.any_address;
  };
  return is_disposable && instance.devices.list.empty() && !nics.empty() &&
         std::ranges::all_of(nics, is_filtered);
}

Result<compute::DomainSpec> InstanceBuilder::ToDomainSpec(const Instance& instance,
                                                          const std::vector<Nic>& nics) const {
  const compute::InstanceFiles files = FilesOf(instance.uuid);
  const InstanceSpec& spec = instance.spec;
  compute::DomainSpec domain;
  domain.id = instance.uuid;
  domain.machine_id = MachineIdOf(instance);
  domain.title = spec.name;
  domain.cluster_id = settings_.cluster_id;
  domain.virt_type = settings_.virt_type();
  domain.cpus = static_cast<int>(spec.cpus);
  domain.cpu_shares = compute::CpuSharesFor(domain.cpus);
  domain.memory_mib = static_cast<int>(spec.memory_mb);
  domain.new_devices = spec.new_devices;
  domain.hyperv = spec.has_hyperv;
  domain.windows = spec.windows;
  domain.skips_dad = MaySkipDad(instance, nics);
  domain.nested_virtualization = instance.nested_virtualization;
  domain.pci_devices = TRY(DevicesOf(instance));
  domain.iops = settings_.iops;
  domain.architecture = spec.architecture;
  domain.machine = MachineOf(spec);
  domain.uefi = spec.uefi;
  domain.secure_boot = spec.secure_boot;
  domain.nvram = files.nvram().string();
  const compute::DeviceLayout layout = TRY(LayoutOf(instance));
  for (std::size_t i = 0; i < layout.disks.size(); ++i) {
    // Read from the disk itself: by now the cache may hold a newer image of the same URL.
    const auto backing = TRY(images::ReadBackingFile(files.Disk(i)));
    domain.disks.push_back({.path = files.Disk(i).string(),
                            .format = "qcow2",
                            .device = layout.disks[i],
                            .read_only = instance.disks[i].type == "cdrom",
                            .backing = backing ? cache_.QuickestBase(*backing).string() : ""});
  }
  if (layout.config_drive) {
    domain.disks.push_back({.path = files.config_drive().string(),
                            .format = "raw",
                            .device = *layout.config_drive,
                            .read_only = true,
                            .bootable = false});
  }
  for (const Nic& nic : nics) {
    domain.interfaces.push_back({nic.end.tap, nic.interface.mac, nic.interface.model, nic.end.mtu});
  }
  domain.console = {settings_.console_address, static_cast<std::uint16_t>(instance.console_port)};
  if (!settings_.has_console_ports) domain.console_socket = files.console_socket().string();
  domain.console_log = files.console_log().string();
  domain.vdi_type =
      spec.video.vdi == ScreenProtocol::kVnc ? compute::VdiType::kVnc : compute::VdiType::kSpice;
  domain.vdi = {settings_.console_address, static_cast<std::uint16_t>(instance.vdi_port)};
  domain.video_model = spec.video.model;
  domain.video_memory_kib = static_cast<int>(spec.video.memory_kib);
  for (const std::string& channel : SerialPorts(spec.side_channels)) {
    domain.side_channels.push_back({channel, files.Channel(channel).string()});
  }
  return domain;
}

// Guests name their NICs by their PCI addresses, so those survive a restart.
Result<std::string> InstanceBuilder::DomainXmlOf(const Instance& instance,
                                                 const std::vector<Nic>& nics) const {
  std::string xml = TRY(compute::DomainXml(TRY(ToDomainSpec(instance, nics)), templates_));
  if (!instance.restart || instance.was_built()) return xml;
  return compute::WithNicsAsIn(std::move(xml),
                               ReadWhole(FilesOf(instance.uuid).former_domain()).value_or(""));
}

}  // namespace sf::reconcile
