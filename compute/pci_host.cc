// SPDX-License-Identifier: Apache-2.0
#include "compute/pci_host.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <optional>
#include <system_error>

#include "node/base/file.h"
#include "node/base/text.h"

namespace sf::compute {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kVfio = "vfio-pci";

/// Returns the file name of a sysfs link's target, or an empty text if there is no such link.
std::string TargetOf(const fs::path& link) {
  std::error_code ignored;
  return fs::read_symlink(link, ignored).filename();
}

/// Returns the content of a file such as "0x10de\n", without the "0x".
std::string HexIn(const fs::path& file) {
  const std::string text(Trimmed(ReadWhole(file).value_or("")));
  return text.starts_with("0x") ? text.substr(2) : text;
}

PciFunction FunctionAt(const fs::path& folder) {
  return {folder.filename(), HexIn(folder / "vendor") + ":" + HexIn(folder / "device")};
}

/// Returns "0000:01:" for "0000:01:00.0".
std::string BusOf(const fs::path& folder) {
  const std::string slot = folder.filename();
  return slot.substr(0, slot.rfind(':') + 1);
}

/// Returns the Device Serial Number of PCI Express, or an empty text if the device has none.
/// Returns nothing if this process may not read it. It reads no other register, because that upsets
/// some devices.
std::optional<std::string> ReadSerial(const fs::path& folder) {
  constexpr std::uint32_t kLastPlain = 0xfc, kFirstExtended = 0x100, kSerialCapability = 3;
  constexpr int kMostCapabilities = 480;
  const auto config = File::OpenForReading(folder / "config");
  const auto read = [&config](std::uint32_t at) -> std::optional<std::uint32_t> {
    const std::string bytes = config ? config->ReadAt(at, 4).value_or("") : "";
    if (bytes.size() != 4) return std::nullopt;
    std::uint32_t value = 0;
    for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte)
      value = value << 8U | static_cast<unsigned char>(*byte);
    return value;
  };
  const bool is_express = config && config->Size().value_or(0) > kLastPlain + 4;
  if (!is_express) return config ? std::optional<std::string>("") : std::nullopt;
  std::uint32_t at = kFirstExtended;
  for (int count = 0; count < kMostCapabilities && at >= kFirstExtended; ++count) {
    const auto header = read(at);
    if (!header) return std::nullopt;
    if ((*header & 0xffffU) == kSerialCapability) {
      const std::uint64_t serial =
          std::uint64_t{read(at + 8).value_or(0)} << 32U | read(at + 4).value_or(0);
      return serial == 0 || serial == UINT64_MAX ? "" : fmt::format("{:016x}", serial);
    }
    at = *header >> 20U & 0xffcU;
  }
  return "";
}

/// Returns an identifier for the function at `folder`. The kernel recreates the folder if a card is
/// exchanged while the host runs, so the next card gets another identifier.
std::string MarkOf(const fs::path& folder) {
  struct stat facts = {};
  ::stat(folder.c_str(), &facts);
  return fmt::format("{}/{}", folder.filename().string(), facts.st_ino);
}

/// Each line of the file has the mark of a function and its serial number.
std::string NotedSerial(const fs::path& file, const fs::path& folder) {
  const std::string wanted = MarkOf(folder);
  std::ifstream lines(file);
  for (std::string mark, serial; lines >> mark >> serial;) {
    if (mark == wanted) return serial;
  }
  return "";
}

/// pci.ids has a line for each vendor, and below it an indented one for each product.
std::string FindName(const fs::path& file, const std::string& model) {
  const std::string vendor = model.substr(0, model.find(':')) + "  ";
  const std::string product = "\t" + model.substr(model.find(':') + 1) + "  ";
  std::ifstream lines(file);
  std::string name;
  for (std::string line; std::getline(lines, line);) {
    if (name.empty()) {
      if (line.starts_with(vendor)) name = line.substr(vendor.size());
    } else if (line.starts_with(product)) {
      return name + " " + line.substr(product.size());
    } else if (!line.starts_with('\t') && !line.starts_with('#')) {
      break;
    }
  }
  return name;
}

/// The file `resource` begins with the first address, the last one and the flags of six ranges.
std::int64_t MemoryMbOf(const fs::path& folder) {
  constexpr int kRanges = 6;
  std::ifstream ranges(folder / "resource");
  std::uint64_t bytes = 0, first = 0, last = 0, flags = 0;
  for (int range = 0; range < kRanges && ranges >> std::hex >> first >> last >> flags; ++range)
    bytes += last > first ? last - first + 1 : 0;
  return static_cast<std::int64_t>(bytes >> 20U);
}

/// Without a reset, the next guest would get a device that still works for the previous one. If a
/// function has no reset of its own, vfio resets its bus, provided that the guest has the whole
/// bus.
bool CanBeReset(const fs::path& folder, const std::vector<fs::path>& group,
                const std::vector<fs::path>& all) {
  if (Exists(folder / "reset")) return true;
  std::error_code ignored;
  const std::string parent = fs::canonical(folder, ignored).parent_path().filename();
  return !parent.starts_with("pci") && std::ranges::all_of(all, [&](const fs::path& other) {
    return BusOf(other) != BusOf(folder) || std::ranges::contains(group, other);
  });
}

std::string ProblemOf(const std::vector<fs::path>& group, const std::vector<fs::path>& all) {
  for (const fs::path& folder : group) {
    const std::string slot = folder.filename();
    if (TargetOf(folder / "iommu_group").empty() ||
        Trimmed(ReadWhole(folder / "iommu_group/name").value_or("")) == "vfio-noiommu")
      return "no IOMMU protects the host from it";
    if (slot.find(':') != 4)
      return "QEMU cannot pass through a device behind Intel VMD; disable VMD in the firmware";
    if (TargetOf(folder / "driver") != kVfio)
      return fmt::format("{} belongs to it, but is not bound to vfio-pci", slot);
    if (!CanBeReset(folder, group, all)) return fmt::format("{} cannot be reset", slot);
  }
  return "";
}

/// Returns whether `one` is a graphics card and `other` is its sound function.
bool IsCardWithSound(const fs::path& one, const fs::path& other) {
  return one.stem() == other.stem() && HexIn(one / "class").starts_with("03") &&
         HexIn(other / "class").starts_with("0403");
}

/// Returns the folders of all functions of each device that has a bound function. AMD's cards have
/// their sound in a separate IOMMU group, but are reset only together with it, so the two groups
/// are joined.
std::vector<std::vector<fs::path>> BoundGroups(const std::vector<fs::path>& all) {
  const auto is_bound = [](const fs::path& folder) { return TargetOf(folder / "driver") == kVfio; };
  if (std::ranges::none_of(all, is_bound)) return {};
  std::map<fs::path, std::string> group_of;
  for (const fs::path& folder : all) {
    const std::string number = TargetOf(folder / "iommu_group");
    const bool is_bridge = HexIn(folder / "class").starts_with("06");
    if (!is_bridge) group_of[folder] = number.empty() ? folder.string() : number;
  }
  for (const auto& [card, number] : group_of) {
    const auto sound = group_of.find(fs::path(card).replace_extension(".1"));
    if (sound == group_of.end() || !IsCardWithSound(card, sound->first)) continue;
    const std::string joined = sound->second;
    for (auto& other : group_of) {
      if (other.second == joined) other.second = number;
    }
  }
  std::map<std::string, std::vector<fs::path>> members;
  for (const auto& [folder, number] : group_of) members[number].push_back(folder);
  std::vector<std::vector<fs::path>> groups;
  for (auto& [number, group] : members) {
    if (std::ranges::any_of(group, is_bound)) groups.push_back(std::move(group));
  }
  std::ranges::sort(groups);
  return groups;
}

}  // namespace

PciHost::Labels PciHost::LabelsOf(const PciFunction& function) const {
  const std::lock_guard lock(mutex_);
  const fs::path folder = paths_.devices / function.slot;
  const auto [entry, is_new] = labels_.try_emplace(MarkOf(folder) + " " + function.model);
  if (is_new) {
    const auto serial = ReadSerial(folder);
    entry->second = {FindName(paths_.names, function.model),
                     serial ? *serial : NotedSerial(paths_.serials, folder)};
  }
  return entry->second;
}

std::vector<PciDevice> PciHost::List() const {
  const std::vector<fs::path> all = ListFolder(paths_.devices);
  std::vector<PciDevice> devices;
  for (const std::vector<fs::path>& group : BoundGroups(all)) {
    PciDevice& device = devices.emplace_back();
    for (const fs::path& folder : group) {
      device.functions.push_back(FunctionAt(folder));
      device.memory_mb += MemoryMbOf(folder);
    }
    Labels labels = LabelsOf(device.functions.front());
    device.name = std::move(labels.name);
    device.serial = std::move(labels.serial);
    device.problem = ProblemOf(group, all);
  }
  for (PciDevice& device : devices) {
    device.is_known_by_slot =
        device.serial.empty() || std::ranges::count(devices, device.serial, &PciDevice::serial) > 1;
  }
  return devices;
}

Result<void> PciHost::NoteSerials() const {
  std::string lines;
  for (const fs::path& folder : ListFolder(paths_.devices)) {
    const std::string serial = ReadSerial(folder).value_or("");
    if (!serial.empty()) lines += fmt::format("{} {}\n", MarkOf(folder), serial);
  }
  return WriteWhole(paths_.serials, lines, Readable::kByOwner, Durability::kOrdinary);
}

}  // namespace sf::compute
