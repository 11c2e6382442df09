// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/architecture.h"
#include "node/base/id.h"
#include "node/base/pci_device.h"
#include "node/base/result.h"

namespace sf {

/// Describes what a node can give to guests besides room. A node of an older release reports
/// nothing.
struct Hardware {
  Architecture architecture = Architecture::kAmd64;  ///< Its guests have this one.
  std::vector<PciDevice> devices = {};
  /// It is empty if the node can run Windows.
  std::string windows_problem = "it runs an older release";
  /// The node offers this percentage of the memory that it has.
  std::int64_t memory_percent = 100;
  std::int64_t cpus = 0;  ///< These are the host's, without overcommit. 0: unknown.

  bool HasFewerCpusThan(std::int64_t wanted) const { return cpus > 0 && cpus < wanted; }
  /// The bridges of the operator, each with the reason why guests cannot join it, if there is one.
  std::map<std::string, std::string> bridges = {};
  /// The host's own IPv4 addresses on those bridges that have any.
  std::map<std::string, std::vector<std::string>> bridge_addresses = {};

  /// Returns words like "has no bridge br0", or none if guests can join that bridge.
  std::string LacksBridge(const std::string& name) const;

  /// A guest with a device has all its memory locked. Returns the extra room that it takes on the
  /// node, so that no other guest can be promised the same memory.
  std::int64_t SurchargeFor(std::int64_t memory_mb) const;
};

/// Holds the devices of an instance, as they were when it got them.
struct HeldDevices {
  std::vector<PciDevice> list = {};
};

/// Describes an instance that has devices, even if it is off.
struct DeviceHolder {
  InstanceId instance;
  NodeId node;
  HeldDevices devices;
};

/// Returns the devices of `node` that none of the `holders` has.
std::vector<PciDevice> FreeDevices(const NodeId& node, const Hardware& hardware,
                                   const std::vector<DeviceHolder>& holders);

// Hardware and HeldDevices are each stored as JSON in one column, which is empty for rows of older
// releases.
std::string ToString(const Hardware& hardware);
Result<void> FromText(std::string_view text, Hardware& hardware);
std::string ToString(const HeldDevices& devices);
Result<void> FromText(std::string_view text, HeldDevices& devices);

}  // namespace sf
