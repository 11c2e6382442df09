// SPDX-License-Identifier: Apache-2.0
#include "compute/platform.h"

#include <algorithm>
#include <array>

#include "compute/domain_spec.h"

namespace sf::compute {
namespace {

constexpr Platform kAmd64 = {.packages = "qemu-system-x86 and ovmf",
                             .usual_machine = Machine::kPc,
                             .express_machine = Machine::kQ35,
                             .has_bios = true,
                             .has_usb_keyboard = false,
                             .usual_video = "cirrus",
                             .least_memory_mb = 0,
                             .most_nvram_bytes = std::size_t{8} << 20,
                             .missing = {}};

constexpr auto kMissingOnArm64 = std::to_array<MissingFeature>({
    {Feature::kWindows, "it provides PC devices for the x86 edition of Windows"},
    {Feature::kSecureBoot, "QEMU can protect the firmware's keys only on x86"},
    {Feature::kHyperv, "KVM has Hyper-V's enlightenments only on x86"},
    {Feature::kSata, "the firmware cannot boot from SATA; use virtio or scsi"},
    {Feature::kPcVideoCard, "only a virtio card displays correctly under KVM; use virtio"},
});

constexpr Platform kArm64 = {.packages = "qemu-system-arm and qemu-efi-aarch64",
                             .usual_machine = Machine::kVirt,
                             .express_machine = Machine::kVirt,
                             .has_bios = false,
                             .has_usb_keyboard = true,
                             .usual_video = "virtio",
                             .least_memory_mb = 256,
                             // The file has 64 MB, and a snapshot appends a mark to it.
                             .most_nvram_bytes = (std::size_t{64} << 20) + 1024,
                             .missing = kMissingOnArm64};

}  // namespace

std::string_view Platform::VideoFor(std::string_view asked) const {
  return asked == kUsualVideo ? usual_video : asked;
}

std::string_view Platform::WhyNot(Feature feature) const {
  const auto found = std::ranges::find(missing, feature, &MissingFeature::feature);
  return found == missing.end() ? "" : found->reason;
}

const Platform& PlatformOf(Architecture architecture) {
  return architecture == Architecture::kAmd64 ? kAmd64 : kArm64;
}

}  // namespace sf::compute
