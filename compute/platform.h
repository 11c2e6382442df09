// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "compute/device_names.h"
#include "node/base/architecture.h"

namespace sf::compute {

/// A request may ask for these, but not all architectures have them.
enum class Feature : std::uint8_t { kWindows, kSecureBoot, kHyperv, kSata, kPcVideoCard };

struct MissingFeature {
  Feature feature;
  std::string_view reason;  ///< The user reads this after the word "because".
};

/// Holds all that differs between the guests of two architectures. Only the XML for it is
/// elsewhere, in the sections amd64 and arm64 of templates/domain.xml.
struct Platform {
  std::string_view packages;  ///< These Debian packages have its QEMU and its firmware.
  Machine usual_machine;
  Machine express_machine;  ///< This one has PCI Express.
  bool has_bios;            ///< Without a BIOS, all guests boot by UEFI.
  bool has_usb_keyboard;
  /// Takes the place of cirrus, which released clients send whenever their user names no card.
  std::string_view usual_video;
  /// With less memory, the firmware cannot load even a small Linux.
  std::int64_t least_memory_mb;
  /// Limits the file with the variables of UEFI.
  std::size_t most_nvram_bytes;
  std::span<const MissingFeature> missing;

  Machine MachineFor(bool needs_pci_express) const {
    return needs_pci_express ? express_machine : usual_machine;
  }
  bool BootsByUefi(bool asks_for_uefi) const { return asks_for_uefi || !has_bios; }
  std::string_view VideoFor(std::string_view asked) const;
  /// Returns an empty text if the platform has the feature.
  std::string_view WhyNot(Feature feature) const;
};

const Platform& PlatformOf(Architecture architecture);

}  // namespace sf::compute
