// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "compute/pci_host.h"
#include "node/model/hardware.h"
#include "templates/render.h"

namespace sf {

/// Finds what this host can give to guests, with its programs and its copies of the templates.
///
/// Thread: any.
class HostHardware {
 public:
  HostHardware(const Templates& templates, Architecture architecture);

  /// `ram_ratio` is the result of RamRatio().
  Hardware Describe(double ram_ratio) const;

 private:
  compute::PciHost pci_;
  const Architecture architecture_;
  const std::string lack_for_devices_;
  const std::string lack_for_windows_;
};

}  // namespace sf
