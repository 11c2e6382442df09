// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/architecture_fit.h"

#include <algorithm>
#include <cstddef>

#include "compute/domain_spec.h"
#include "compute/platform.h"
#include "node/base/text.h"
#include "node/model/machine.h"
#include "node/types/codec.h"

namespace sf::control {
namespace {

using compute::Feature;

struct WantedFeature {
  Feature feature;
  std::string field;
  std::string value;
};

/// `windows` comes first, because it sets most of the others.
std::vector<WantedFeature> FeaturesOf(const InstanceSpec& spec) {
  std::vector<WantedFeature> features;
  if (spec.windows) features.push_back({Feature::kWindows, "windows", "true"});
  if (spec.secure_boot) features.push_back({Feature::kSecureBoot, "secure_boot", "true"});
  if (spec.hyperv == true) features.push_back({Feature::kHyperv, "hyperv", "true"});
  if (spec.video.model != compute::kUsualVideo && spec.video.model != "virtio")
    features.push_back({Feature::kPcVideoCard, "video.model", spec.video.model});
  for (std::size_t i = 0; i < spec.disks.size(); ++i) {
    if (spec.disks[i].bus == "sata")
      features.push_back({Feature::kSata, fmt::format("disk[{}].bus", i), "sata"});
  }
  return features;
}

bool Mentions(const std::string& text, Architecture architecture) {
  return text.contains(ToString(architecture)) || text.contains(KernelName(architecture));
}

}  // namespace

Result<void> FitToArchitecture(Architecture architecture, WantedInstance& wanted) {
  for (const WantedFeature& each : FeaturesOf(wanted.spec)) {
    const std::string_view reason = compute::PlatformOf(architecture).WhyNot(each.feature);
    if (reason.empty()) continue;
    return WrongField(each.field, "cannot be {} on {}, because {}", each.value,
                      ToString(architecture), reason);
  }
  wanted.spec.architecture = architecture;
  return NameDisks(wanted);
}

std::string MachineName(const InstanceSpec& spec) { return std::string(ToString(MachineOf(spec))); }

InstanceSettings AsGiven(Architecture architecture, InstanceSettings settings) {
  const compute::Platform& platform = compute::PlatformOf(architecture);
  settings.uefi = platform.BootsByUefi(settings.uefi);
  settings.video.model = std::string(platform.VideoFor(settings.video.model));
  return settings;
}

void WarnOfNoBoot(Architecture architecture, const InstanceSpec& spec,
                  std::vector<std::string>& warnings) {
  const auto boots = std::ranges::find_if(
      spec.disks, [](const DiskSpec& disk) { return !disk.base.value_or("").empty(); });
  if (boots == spec.disks.end()) return;
  const std::int64_t least = compute::PlatformOf(architecture).least_memory_mb;
  if (spec.memory_mb < least) {
    warnings.push_back(fmt::format(
        "with less than {} MB of memory, the firmware of {} may fail to load the kernel", least,
        ToString(architecture)));
  }
  const Architecture other =
      architecture == Architecture::kAmd64 ? Architecture::kArm64 : Architecture::kAmd64;
  const std::string base = Lowered(boots->base.value_or(""));
  if (!Mentions(base, other) || Mentions(base, architecture)) return;
  warnings.push_back(fmt::format(
      "the image's name indicates {}; it would not boot, because this cluster runs {} guests",
      ToString(other), ToString(architecture)));
}

}  // namespace sf::control
