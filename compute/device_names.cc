// SPDX-License-Identifier: Apache-2.0
#include "compute/device_names.h"

#include <algorithm>
#include <cstddef>
#include <map>

namespace sf::compute {
namespace {

constexpr std::size_t kMaxDisks = 26;
constexpr int kMaxIdeDisks = 4;

std::string_view Prefix(Bus bus) {
  switch (bus) {
    case Bus::kVirtio: return "vd";
    case Bus::kIde: return "hd";
    case Bus::kScsi:
    case Bus::kSata:
    case Bus::kUsb: return "sd";
  }
  return "";
}

std::string NameOn(Bus bus, int letter) {
  return fmt::format("{}{}", Prefix(bus), static_cast<char>('a' + letter));
}

/// virtio has no cdrom, so it gets the bus where the firmware and every guest look for one.
Bus BusOf(const DiskRequest& request, Machine machine) {
  if (request.bus != Bus::kVirtio || request.type != DiskType::kCdrom) return request.bus;
  switch (machine) {
    case Machine::kPc: return Bus::kIde;
    case Machine::kQ35: return Bus::kSata;
    case Machine::kVirt: break;
  }
  return Bus::kScsi;
}

/// QEMU's SATA disks cannot be read-only, as the config drive must be, but a cdrom always is.
DiskType ConfigDriveType(Bus bus) { return bus == Bus::kSata ? DiskType::kCdrom : DiskType::kDisk; }

}  // namespace

std::string_view ToString(Machine machine) {
  switch (machine) {
    case Machine::kPc: return "pc";
    case Machine::kQ35: return "q35";
    case Machine::kVirt: return "virt";
  }
  return "";
}

std::string_view ToString(Bus bus) {
  switch (bus) {
    case Bus::kVirtio: return "virtio";
    case Bus::kScsi: return "scsi";
    case Bus::kSata: return "sata";
    case Bus::kUsb: return "usb";
    case Bus::kIde: return "ide";
  }
  return "";
}

std::string_view ToString(DiskType type) { return type == DiskType::kDisk ? "disk" : "cdrom"; }

Result<Bus> ParseBus(std::string_view name) {
  if (name.empty()) return Bus::kVirtio;
  for (const Bus bus : {Bus::kVirtio, Bus::kScsi, Bus::kSata, Bus::kUsb}) {
    if (name == ToString(bus)) return bus;
  }
  return Fail(Code::kInvalid, "disk bus '{}' is not one of virtio, scsi, sata, usb", name);
}

Result<DeviceLayout> AssignDevices(std::span<const DiskRequest> disks, Machine machine,
                                   bool config_drive) {
  const std::size_t total = disks.size() + (config_drive ? 1 : 0);
  if (total > kMaxDisks) {
    return Fail(Code::kInvalid, "too many disks: {} (the maximum is {})", total, kMaxDisks);
  }
  DeviceLayout layout;
  std::size_t position = 0;
  // IDE has few places, so its letters count only the disks on it.
  int ide_position = 0;
  for (const DiskRequest& request : disks) {
    if (config_drive && position == 1) ++position;
    const Bus bus = BusOf(request, machine);
    if (bus == Bus::kIde && ide_position == kMaxIdeDisks) {
      return Fail(Code::kInvalid,
                  "at most {} cdroms can use the default bus; specify a bus for the others",
                  kMaxIdeDisks);
    }
    const int letter = bus == Bus::kIde ? ide_position++ : static_cast<int>(position);
    layout.disks.push_back({NameOn(bus, letter), bus, request.type});
    ++position;
  }
  if (config_drive) {
    const Bus bus = disks.empty() ? Bus::kVirtio : disks.front().bus;
    layout.config_drive = Device{NameOn(bus, 1), bus, ConfigDriveType(bus)};
  }
  return layout;
}

DeviceLayout WithGuestNames(DeviceLayout layout) {
  if (!std::ranges::contains(layout.disks, DiskType::kCdrom, &Device::type)) return layout;
  std::vector<Device*> devices;
  for (Device& disk : layout.disks) devices.push_back(&disk);
  if (layout.config_drive) devices.insert(devices.begin() + 1, &*layout.config_drive);
  std::ranges::stable_sort(devices, {}, &Device::type);
  std::map<std::string_view, int> taken;  // letters, by prefix
  for (Device* const device : devices)
    device->name = NameOn(device->bus, taken[Prefix(device->bus)]++);
  return layout;
}

}  // namespace sf::compute
