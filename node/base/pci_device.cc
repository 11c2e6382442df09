// SPDX-License-Identifier: Apache-2.0
#include "node/base/pci_device.h"

#include <algorithm>
#include <regex>
#include <set>

#include "node/base/text.h"

namespace sf {

std::string PciDevice::Title() const {
  return fmt::format("{} in slot {}", functions.front().model, functions.front().slot);
}

std::optional<std::string> ReadPciModel(std::string_view text) {
  constexpr std::size_t kLongest = 15;
  static const std::regex form(R"(\[?(?:0x)?([0-9a-f]{4}):(?:0x)?([0-9a-f]{4})\]?)");
  const std::string typed = Lowered(Trimmed(text));
  std::smatch parts;
  if (typed.size() > kLongest || !std::regex_match(typed, parts, form)) return std::nullopt;
  return parts.str(1) + ":" + parts.str(2);
}

bool IsSameDevice(const PciDevice& former, const PciDevice& present) {
  if (former.serial != present.serial ||
      !std::ranges::equal(former.functions, present.functions, {}, &PciFunction::model,
                          &PciFunction::model))
    return false;
  const std::string& before = former.functions.front().slot;
  const std::string& now = present.functions.front().slot;
  // The ports of a NIC are functions with one serial number, so the function's number counts, too.
  return before == now ||
         (!former.is_known_by_slot && !present.is_known_by_slot && before.back() == now.back());
}

bool MayOverlap(const PciDevice& former, const PciDevice& present) {
  if (IsSameDevice(former, present)) return true;
  const bool is_another_card = former.functions.front() == present.functions.front() &&
                               !former.serial.empty() && !present.serial.empty() &&
                               former.serial != present.serial;
  return !is_another_card &&
         std::ranges::find_first_of(former.functions, present.functions) != former.functions.end();
}

Result<PciDevice> FindDevice(const PciDevice& former, const std::vector<PciDevice>& present) {
  for (const PciDevice& device : present) {
    if (!IsSameDevice(former, device)) continue;
    if (device.problem.empty()) return device;
    return Fail(Code::kConflict, "its device {} cannot be used: {}", device.Title(),
                device.problem);
  }
  const bool has_stranger = std::ranges::any_of(present, [&former](const PciDevice& device) {
    return device.functions.front().slot == former.functions.front().slot;
  });
  return Fail(Code::kConflict, "its device {} {}; restore the device, or rebuild the instance",
              former.Title(),
              has_stranger ? "may have been replaced (that slot has a different serial number or "
                             "different functions)"
                           : "is missing or no longer bound to vfio-pci");
}

std::optional<std::vector<PciDevice>> ChooseDevices(const std::vector<std::string>& models,
                                                    const std::vector<PciDevice>& devices) {
  std::multiset<std::string> missing(models.begin(), models.end());
  std::vector<PciDevice> chosen;
  std::set<const PciDevice*> taken;
  // Cards of several models have the same sound chip, so the first functions decide first.
  for (const bool by_first_function : {true, false}) {
    for (const PciDevice& device : devices) {
      const auto is_missing = [&](const PciFunction& one) { return missing.contains(one.model); };
      const bool helps = by_first_function ? is_missing(device.functions.front())
                                           : std::ranges::any_of(device.functions, is_missing);
      if (!helps || !device.problem.empty() || !taken.insert(&device).second) continue;
      chosen.push_back(device);
      for (const PciFunction& function : device.functions) missing.extract(function.model);
    }
  }
  return missing.empty() ? std::optional(chosen) : std::nullopt;
}

}  // namespace sf
