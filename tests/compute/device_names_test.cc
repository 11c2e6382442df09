// SPDX-License-Identifier: Apache-2.0
#include "compute/device_names.h"

#include <vector>

#include "tests/catch.h"

namespace {

using namespace sf::compute;

std::vector<std::string> Names(const DeviceLayout& layout) {
  std::vector<std::string> names;
  for (const Device& device : layout.disks) names.push_back(device.name);
  if (layout.config_drive) names.push_back("config:" + layout.config_drive->name);
  return names;
}

std::vector<std::string> Names(const std::vector<DiskRequest>& disks, bool config_drive) {
  return Names(AssignDevices(disks, Machine::kPc, config_drive).value());
}

std::vector<std::string> GuestNames(const std::vector<DiskRequest>& disks, Machine machine) {
  return Names(WithGuestNames(AssignDevices(disks, machine, /*config_drive=*/true).value()));
}

using Strings = std::vector<std::string>;

}  // namespace

TEST_CASE("AssignDevices: a typical guest has vda, the config drive vdb, and vdc") {
  CHECK(Names({{}, {}, {}}, true) == Strings{"vda", "vdc", "vdd", "config:vdb"});
  CHECK(Names({{}}, true) == Strings{"vda", "config:vdb"});
}

TEST_CASE("AssignDevices: without a config drive the second disk is vdb") {
  CHECK(Names({{}, {}}, false) == Strings{"vda", "vdb"});
}

TEST_CASE("AssignDevices: the prefix depends on the bus, and the letter on the position") {
  CHECK(Names({{.bus = Bus::kScsi}, {.bus = Bus::kSata}, {.bus = Bus::kUsb}, {}}, true) ==
        Strings{"sda", "sdc", "sdd", "vde", "config:sdb"});
}

TEST_CASE("AssignDevices: a cdrom is never on virtio") {
  const std::vector<DiskRequest> disks{{}, {.type = DiskType::kCdrom}};
  CHECK(AssignDevices(disks, Machine::kPc, true)->disks[1] ==
        Device{"hda", Bus::kIde, DiskType::kCdrom});
  CHECK(AssignDevices(disks, Machine::kQ35, true)->disks[1] ==
        Device{"sdc", Bus::kSata, DiskType::kCdrom});
}

TEST_CASE("AssignDevices: a config drive on SATA is a cdrom, because it must be read-only") {
  const std::vector<DiskRequest> disks{{.bus = Bus::kSata}};
  CHECK(AssignDevices(disks, Machine::kQ35, true)->config_drive ==
        Device{"sdb", Bus::kSata, DiskType::kCdrom});
}

TEST_CASE("AssignDevices: more disks than letters, or cdroms than places on IDE, are refused") {
  CHECK(AssignDevices(std::vector<DiskRequest>(25), Machine::kPc, true)->disks.back().name ==
        "vdz");
  CHECK(AssignDevices(std::vector<DiskRequest>(26), Machine::kPc, true).error().code ==
        sf::Code::kInvalid);
  const DiskRequest cdrom{.type = DiskType::kCdrom};
  CHECK(AssignDevices(std::vector(4, cdrom), Machine::kPc, false)->disks.back().name == "hdd");
  CHECK_FALSE(AssignDevices(std::vector(5, cdrom), Machine::kPc, false));
}

TEST_CASE("WithGuestNames: a CD takes no letter from the disks") {
  const DiskRequest cd{.type = DiskType::kCdrom};
  const DiskRequest sata{.bus = Bus::kSata};
  CHECK(GuestNames({cd, {}, {}}, Machine::kPc) == Strings{"hda", "vdb", "vdc", "config:vda"});
  CHECK(GuestNames({{}, cd, {}}, Machine::kPc) == Strings{"vda", "hda", "vdc", "config:vdb"});
  CHECK(GuestNames({sata, cd, sata}, Machine::kQ35) == Strings{"sda", "sdd", "sdb", "config:sdc"});
}

TEST_CASE("WithGuestNames: a layout without a CD keeps its names") {
  CHECK(GuestNames({{.bus = Bus::kSata}, {.bus = Bus::kSata}, {}}, Machine::kQ35) ==
        Strings{"sda", "sdc", "vdd", "config:sdb"});
}

TEST_CASE("ParseBus: an empty name means virtio, and ide, nvme and unknown names are refused") {
  CHECK(ParseBus("").value() == Bus::kVirtio);
  CHECK(ParseBus("usb").value() == Bus::kUsb);
  for (const auto* name : {"ide", "nvme", "floppy", "VIRTIO"}) {
    CHECK(ParseBus(name).error().code == sf::Code::kInvalid);
  }
}
