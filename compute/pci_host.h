// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "node/base/pci_device.h"
#include "node/base/result.h"

namespace sf::compute {

/// Finds the devices that the owner of this host has bound to vfio-pci. It changes nothing.
///
/// Thread: any.
class PciHost {
 public:
  struct Paths {
    std::filesystem::path devices = "/sys/bus/pci/devices";
    std::filesystem::path serials = "/run/shakenfist-pci-serials";
    std::filesystem::path names = "/usr/share/misc/pci.ids";
  };

  PciHost() : PciHost(Paths()) {}
  explicit PciHost(Paths paths) : paths_(std::move(paths)) {}

  /// Returns each IOMMU group in which a function is bound, sorted by the group's first slot.
  std::vector<PciDevice> List() const;

  /// Writes the serial numbers of all devices to a file. The kernel shows them only to a process
  /// with CAP_SYS_ADMIN, which the daemon lacks under systemd, so its unit calls this first.
  Result<void> NoteSerials() const;

 private:
  struct Labels {
    std::string name;
    std::string serial;
  };
  Labels LabelsOf(const PciFunction& function) const;

  const Paths paths_;
  mutable std::mutex mutex_;
  /// Labels are read only once, because each read wakes a sleeping card.
  mutable std::map<std::string, Labels> labels_;
};

}  // namespace sf::compute
