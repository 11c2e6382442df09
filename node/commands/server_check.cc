// SPDX-License-Identifier: Apache-2.0
#include "node/commands/server_check.h"

#include <fmt/ranges.h>

#include <cstdint>
#include <filesystem>
#include <set>
#include <sstream>
#include <string>

#include "compute/btrfs.h"
#include "compute/capacity.h"
#include "node/base/file.h"
#include "node/base/text.h"
#include "node/options/config_options.h"
#include "node/process/child_process.h"

namespace sf {
namespace {

/// Returns 0 unless the machine is large. Each page of 4 KiB of a guest takes 8 bytes in QEMU's
/// page tables, and 8 more in those of KVM.
std::uint64_t NeededRamReserveMib() {
  constexpr std::uint64_t kLargeMib = 128 << 10;
  constexpr std::uint64_t kBytesPerTableByte = 4096 / 16;
  const auto host = compute::ReadCapacity("/");
  const std::uint64_t total_mib = host ? host->memory.total_bytes >> 20 : 0;
  if (total_mib <= kLargeMib) return 0;
  // It is rounded, because the total differs a little from kernel to kernel.
  constexpr std::uint64_t kStepMib = 512;
  return kDefaultRamReserveMib +
         (total_mib / kBytesPerTableByte + kStepMib - 1) / kStepMib * kStepMib;
}

void NoteSmallReserve(const Config& config, std::vector<Finding>& findings) {
  const std::uint64_t needed = NeededRamReserveMib();
  if (config.ram_reserve_mib >= needed) return;
  findings.push_back(
      {"memory", Finding::Verdict::kNote,
       fmt::format("a reserve of {} MiB is too small for the page tables of a full node",
                   config.ram_reserve_mib),
       fmt::format("set RAM_RESERVE={}, and restart sf-node", needed)});
}

void NoteCowDisks(const Config& config, std::vector<Finding>& findings) {
  std::vector<std::string> disks;
  for (const auto& instance : ListFolder(config.storage_path / "instances")) {
    for (const auto& file : ListFolder(instance)) {
      if (file.extension() == ".qcow2" && compute::NeedsNoCow(file)) disks.push_back(file.string());
    }
  }
  if (disks.empty()) return;
  findings.push_back(
      {"btrfs", Finding::Verdict::kNote,
       fmt::format("these disks are missing the NOCOW attribute and can become unreadable: {}",
                   fmt::join(disks, " ")),
       "stop the instance, and run for each FILE: cp -p --reflink=never FILE FILE.new && sync "
       "--data FILE.new && mv FILE.new FILE"});
}

/// Looks through partitions, LVM and RAID.
std::set<std::string> RotatingDisksUnder(const std::filesystem::path& path) {
  if (!Exists(path)) return {};
  const auto source = RunChild({"findmnt", "-nvo", "SOURCE", "--target", path}, {});
  if (!source || !source->starts_with("/dev/")) return {};
  std::istringstream rows(
      RunChild({"lsblk", "--inverse", "-nro", "NAME,TYPE,ROTA", std::string(Trimmed(*source))}, {})
          .value_or(""));
  std::set<std::string> disks;
  for (std::string name, type, rotates; rows >> name >> type >> rotates;) {
    // Every virtio disk claims to rotate.
    if (type == "disk" && rotates == "1" && !name.starts_with("vd")) disks.insert(name);
  }
  return disks;
}

void NoteSharedDisk(const Config& config, std::vector<Finding>& findings) {
  const auto database = config.storage_path / "database";
  for (const std::string& disk : RotatingDisksUnder(database)) {
    if (!RotatingDisksUnder(config.storage_path / "instances").contains(disk)) continue;
    findings.push_back(
        {"disk", Finding::Verdict::kNote,
         fmt::format("the database and the guests share the rotating disk {}", disk),
         fmt::format("one busy guest can stall the cluster: put {} on an SSD, or set GUEST_IOPS",
                     database.string())});
    return;
  }
}

}  // namespace

std::vector<Finding> CheckServer(const Config& config) {
  std::vector<Finding> findings;
  NoteCowDisks(config, findings);
  NoteSharedDisk(config, findings);
  NoteSmallReserve(config, findings);
  return findings;
}

void AddRamReserve(const Config& config, OptionTexts& options) {
  const std::uint64_t needed = NeededRamReserveMib();
  if (needed > 0 && config.ram_reserve_mib == kDefaultRamReserveMib)
    options.emplace("RAM_RESERVE", std::to_string(needed));
}

}  // namespace sf
