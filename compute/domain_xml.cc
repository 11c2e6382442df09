// SPDX-License-Identifier: Apache-2.0
#include "compute/domain_xml.h"

#include <algorithm>
#include <bit>
#include <map>
#include <nlohmann/json.hpp>

#include "compute/libvirt_link.h"
#include "compute/platform.h"
#include "compute/xml_document.h"
#include "templates/xml_text.h"

namespace sf::compute {
namespace {

using nlohmann::json;

/// libvirt 9.0 refuses the type of a loader that it is to choose itself. The firmware that makes
/// the type necessary came after libvirt 11.
bool KnowsLoaderType() {
  constexpr unsigned long kLibvirt11 = 11'000'000;
  unsigned long version = 0;
  return virGetVersion(&version, nullptr, nullptr) == 0 && version >= kLibvirt11;
}

/// A value for an optional section, in which it is "."; without a value, the section is left out.
template <class T>
json Optional(bool present, T value) {
  return present ? json(value) : json(false);
}

json Disks(const DomainSpec& spec) {
  json disks = json::array();
  int boot_order = 0;
  for (const DomainDisk& disk : spec.disks) {
    const Device& device = disk.device;
    const bool scsi = device.bus == Bus::kScsi;
    if (disk.bootable) ++boot_order;
    disks.push_back({
        {"device", ToString(device.type)},
        {"format", disk.format},
        {"cache", disk.cache},
        {"path", disk.path},
        {"backing", Optional(!disk.backing.empty(), disk.backing)},
        {"target", device.name},
        {"bus", ToString(device.bus)},
        {"virtio", device.bus == Bus::kVirtio},
        {"read_only", disk.read_only},
        {"boot_order", Optional(disk.bootable, boot_order)},
        // By default, a controller supports 7 disks, and libvirt would add others of another model.
        {"scsi_target", Optional(scsi, device.name.back() - 'a')},
    });
  }
  return disks;
}

json Interfaces(const DomainSpec& spec) {
  json interfaces = json::array();
  for (const DomainInterface& each : spec.interfaces) {
    interfaces.push_back(
        {{"mac", each.mac}, {"tap", each.tap}, {"model", each.model}, {"mtu", each.mtu}});
  }
  return interfaces;
}

json SideChannels(const DomainSpec& spec) {
  json channels = json::array();
  for (const SideChannel& each : spec.side_channels) {
    channels.push_back({{"channel", each.name}, {"socket", each.socket}});
  }
  return channels;
}

/// Drivers expect the functions of one card in one slot, so each card gets a bus of the guest.
json PciFunctions(const DomainSpec& spec) {
  std::map<std::string, std::vector<std::string>> cards;
  for (const PciDevice& device : spec.pci_devices) {
    for (const PciFunction& function : device.functions)
      cards[function.slot.substr(0, function.slot.rfind('.'))].push_back(function.slot);
  }
  json functions = json::array();
  int guest_bus = 0;
  for (const auto& [card, slots] : cards) {
    ++guest_bus;
    for (std::size_t i = 0; i < slots.size(); ++i) {
      const std::string& slot = slots[i];  // DDDD:BB:SS.F
      functions.push_back({{"pci_domain", slot.substr(0, 4)},
                           {"pci_bus", slot.substr(5, 2)},
                           {"pci_slot", slot.substr(8, 2)},
                           {"pci_function", slot.substr(11)},
                           {"guest_bus", guest_bus},
                           {"guest_function", i},
                           {"multifunction", i == 0 && slots.size() > 1 ? "on" : "off"}});
    }
  }
  return functions;
}

/// The addresses that UEFI must reserve for the devices, in MB, or false if its own 32 GB suffice.
/// Each range is aligned to its size, so they need up to twice their sum.
json PciWindowMb(const DomainSpec& spec) {
  constexpr std::uint64_t kUsualMb = 32 << 10;
  std::uint64_t needed = 0;
  for (const PciDevice& device : spec.pci_devices)
    needed += 2 * static_cast<std::uint64_t>(device.memory_mb);
  return Optional(spec.uefi && needed > kUsualMb, std::bit_ceil(needed));
}

/// Each device of a virt machine needs a port, and ports cannot be added while it runs. libvirt
/// would leave only one free for a NIC that is plugged in later.
json PciePorts(const DomainSpec& spec) {
  // The other devices are two controllers, the channels, the video card, the tablet, the source of
  // entropy and the balloon.
  constexpr std::size_t kOtherDevices = 7;
  constexpr std::size_t kSparePorts = 4;
  const std::size_t count = kOtherDevices + spec.disks.size() + spec.interfaces.size() +
                            spec.pci_devices.size() + kSparePorts;
  json indexes = json::array();
  for (std::size_t index = 1; index <= count; ++index) indexes.push_back(index);
  return indexes;
}

std::string_view MissingSections(const DomainSpec& spec, const std::string& xml) {
  const auto lacks = [&xml](std::string_view text) { return !xml.contains(text); };
  if (spec.architecture == Architecture::kArm64 && lacks("<gic"))
    return "{{#arm64}} and {{#amd64}}, and the value {{kernel_architecture}}";
  if (!spec.pci_devices.empty() && lacks("<hostdev "))
    return "{{#pci_functions}}, {{#has_pci_devices}} and {{#pci_window_mb}}";
  return spec.windows && lacks("<tpm ") ? "{{#windows}}" : "";
}

/// A copy of an older template would start the guest without a word, and without its devices.
Result<void> CheckHasSections(const DomainSpec& spec, const std::string& xml) {
  const std::string_view missing = MissingSections(spec, xml);
  if (missing.empty()) return {};
  return Fail(Code::kConflict, "the node's copy of domain.xml is missing the sections {}", missing);
}

/// The limit is not in domain.xml, because operators can replace that.
std::string WithLimit(std::string xml, int iops) {
  if (iops == 0) return xml;
  XmlDocument domain(std::move(xml));
  // A template with limits of its own keeps them.
  domain.Append(
      "/domain/devices[not(disk/iotune)]/disk",
      fmt::format(
          "<iotune><total_iops_sec>{}</total_iops_sec><group_name>all</group_name></iotune>",
          iops));
  return domain.Text();
}

/// This is not in domain.xml either. On arm64, QEMU offers nested virtualization only on request.
std::string WithoutNestedVirtualization(std::string xml) {
  XmlDocument domain(std::move(xml));
  for (const char* const feature : {"vmx", "svm"}) {
    domain.Remove(fmt::format("/domain/cpu/feature[@name='{}']", feature));
    domain.Append("/domain/cpu", fmt::format("<feature policy='disable' name='{}'/>", feature));
  }
  return domain.Text();
}

/// libvirt 9 can only show a guest the UUID of its domain. QEMU takes the last one.
std::string WithMachineId(std::string xml, const InstanceId& machine_id) {
  XmlDocument domain(std::move(xml));
  domain.Append("/domain",
                fmt::format("<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>"
                            "<arg value='-uuid'/><arg value='{}'/></commandline>",
                            machine_id));
  return domain.Text();
}

std::string PathOfNic(const std::string& mac) {
  return fmt::format("/domain/devices/interface[mac/@address='{}']", mac);
}

bool HasBus(const DomainSpec& spec, Bus bus) {
  return std::ranges::any_of(spec.disks,
                             [bus](const DomainDisk& disk) { return disk.device.bus == bus; });
}

}  // namespace

Result<std::string> DomainXml(const DomainSpec& spec, const Templates& templates) {
  if (spec.secure_boot && !(spec.uefi && spec.machine == Machine::kQ35)) {
    return Fail(Code::kInvalid, "instance {}: secure boot needs UEFI on a q35 machine", spec.id);
  }
  const bool kvm = spec.virt_type == VirtType::kKvm;
  const Platform& platform = PlatformOf(spec.architecture);
  const bool uefi = platform.BootsByUefi(spec.uefi);
  const json values = {
      {"amd64", spec.architecture == Architecture::kAmd64},
      {"arm64", spec.architecture == Architecture::kArm64},
      {"kernel_architecture", KernelName(spec.architecture)},
      {"pcie_ports", PciePorts(spec)},
      {"virt_type", kvm ? "kvm" : "qemu"},
      {"kvm", kvm},
      {"new_devices", spec.new_devices},
      {"hyperv", spec.hyperv},
      {"windows", spec.windows},
      {"skips_dad", spec.skips_dad},
      {"has_pci_devices", !spec.pci_devices.empty()},
      {"pci_functions", PciFunctions(spec)},
      {"pci_window_mb", PciWindowMb(spec)},
      {"name", DomainName(spec.cluster_id, spec.id)},
      {"uuid", spec.id.value},
      {"title", spec.title},
      {"cluster", spec.cluster_id},
      {"memory_mib", spec.memory_mib},
      {"cpus", spec.cpus},
      {"cpu_shares", Optional(spec.cpu_shares > 0, spec.cpu_shares)},
      {"machine", ToString(spec.machine)},
      {"uefi", uefi},
      {"secure_boot", spec.secure_boot ? "yes" : "no"},
      {"knows_loader_type", uefi && KnowsLoaderType()},
      {"nvram", uefi ? spec.nvram : ""},
      {"disks", Disks(spec)},
      {"has_scsi", HasBus(spec, Bus::kScsi)},
      {"has_usb", HasBus(spec, Bus::kUsb) || spec.windows || platform.has_usb_keyboard},
      {"interfaces", Interfaces(spec)},
      {"console_address", spec.console.address},
      {"console_port", spec.console.port},
      {"console_socket", Optional(!spec.console_socket.empty(), spec.console_socket)},
      {"console_log", spec.console_log},
      {"vdi_type", spec.vdi_type == VdiType::kVnc ? "vnc" : "spice"},
      {"vdi_address", spec.vdi.address},
      {"vdi_port", spec.vdi.port},
      {"video_model", platform.VideoFor(spec.video_model)},
      {"video_memory_kib", spec.video_memory_kib},
      {"side_channels", SideChannels(spec)},
  };
  std::string xml = TRY(templates.Render("domain.xml", values));
  TRY(CheckHasSections(spec, xml));
  // An emulated guest does not reach the host's KVM, and without svm it sees a socket for each
  // core.
  if (!spec.nested_virtualization && spec.architecture == Architecture::kAmd64 && kvm)
    xml = WithoutNestedVirtualization(std::move(xml));
  if (!spec.machine_id.empty() && spec.machine_id != spec.id)
    xml = WithMachineId(std::move(xml), spec.machine_id);
  return WithLimit(std::move(xml), spec.iops);
}

std::string LackForDevices(const Templates& templates) {
  DomainSpec spec;
  spec.virt_type = VirtType::kKvm;
  spec.uefi = true;
  spec.pci_devices = {{.functions = {{"0000:01:00.0", "10de:2684"}}, .memory_mb = 1 << 20}};
  const auto xml = DomainXml(spec, templates);
  return xml ? "" : xml.error().message;
}

bool HasConsolePort(const std::string& domain_xml) {
  return !XmlDocument(domain_xml).Element("/domain/devices/serial[@type='tcp']").empty();
}

bool AlwaysOpensConsolePort(const Templates& templates, Architecture architecture) {
  DomainSpec spec;
  spec.architecture = architecture;
  spec.console_socket = "/socket";
  return HasConsolePort(DomainXml(spec, templates).value_or(""));
}

std::string LackForWindows(const Templates& templates) {
  DomainSpec spec;
  spec.windows = true;
  const auto xml = DomainXml(spec, templates);
  return xml ? "" : xml.error().message;
}

Result<std::string> CopyXml(const std::vector<DiskCopy>& disks, const Templates& templates,
                            const std::string& since) {
  json list = json::array();
  for (const DiskCopy& disk : disks) list.push_back({{"target", disk.device}, {"path", disk.path}});
  XmlDocument xml(TRY(templates.Render("backup.xml", {{"disks", list}})));
  // The template must not decide this: a copy of the wrong kind would silently lack data.
  xml.Remove("/domainbackup/incremental");
  xml.RemoveAttribute("/domainbackup/disks/disk", "backupmode");
  xml.RemoveAttribute("/domainbackup/disks/disk", "incremental");
  if (!since.empty())
    xml.Append("/domainbackup", fmt::format("<incremental>{}</incremental>", EscapeXml(since)));
  return xml.Text();
}

std::string CheckpointXml(const std::vector<DiskCopy>& disks, const std::string& name) {
  std::string list;
  for (const DiskCopy& disk : disks)
    list += fmt::format("<disk name='{}' checkpoint='bitmap'/>", EscapeXml(disk.device));
  return fmt::format("<domaincheckpoint><name>{}</name><disks>{}</disks></domaincheckpoint>",
                     EscapeXml(name), list);
}

Result<std::string> InterfaceXml(const std::string& domain_xml, const std::string& mac) {
  std::string nic = XmlDocument(domain_xml).Element(PathOfNic(mac));
  if (nic.empty())
    return Fail(Code::kInvalid, "domain.xml has no interface with the MAC address {}", mac);
  return nic;
}

std::string WithNicsAsIn(std::string domain_xml, const std::string& before) {
  XmlDocument domain(std::move(domain_xml));
  const XmlDocument old(before);
  for (const std::string& mac : old.Values("/domain/devices/interface/mac/@address")) {
    const std::string nic = PathOfNic(mac);
    domain.Append(nic + "[not(address)]", old.Element(nic + "/address[@type='pci']"));
  }
  return domain.Text();
}

Result<void> CheckDomainTemplate(const Templates& templates, Architecture architecture) {
  // Renders the sections for missing values; `most` renders all others.
  DomainSpec least;
  least.architecture = architecture;
  DomainSpec most = least;
  most.virt_type = VirtType::kKvm;
  most.uefi = most.new_devices = most.hyperv = most.skips_dad = true;
  most.cpu_shares = 200;
  most.disks = {{"/scsi", "raw", {"sda", Bus::kScsi, DiskType::kDisk}, true},
                {"/usb", "raw", {"sdb", Bus::kUsb, DiskType::kDisk}}};
  most.disks[0].backing = "/image";
  most.interfaces.push_back({.tap = "sf-0123456789ab", .mac = "02:00:00:00:00:01"});
  most.side_channels.emplace_back();
  TRY(DomainXml(least, templates));
  const std::string xml = TRY(DomainXml(most, templates));
  // In a copy of the template from before there were taps, guests could send without rules.
  if (!xml.contains("dev='" + most.interfaces[0].tap + "' managed='no'")) {
    return Fail(Code::kInvalid,
                "template domain.xml: each interface must have <target dev='{{{{tap}}}}' "
                "managed='no'/>, the device that filters the guest's traffic");
  }
  TRY(CopyXml({{"vda", "/copy"}}, templates));
  return {};
}

}  // namespace sf::compute
