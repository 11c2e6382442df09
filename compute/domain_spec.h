// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "compute/device_names.h"
#include "node/base/architecture.h"
#include "node/base/id.h"
#include "node/base/pci_device.h"

namespace sf::compute {

enum class VirtType { kKvm, kQemu };
enum class VdiType { kVnc, kSpice };

/// A request with this card gets the usual one of its architecture.
inline constexpr std::string_view kUsualVideo = "cirrus";

struct DomainDisk {
  std::string path;
  std::string format;  ///< "qcow2" or "raw"
  Device device;       ///< from AssignDevices()
  bool read_only = false;
  bool bootable = true;  ///< tried in the order of the list
  std::string cache = "none";
  std::string backing = {};  ///< the qcow2 image below it, shared with other disks
};

struct DomainInterface {
  std::string tap;  ///< the device on the host, which must exist before the start
  std::string mac;
  std::string model = "virtio";
  int mtu = 1500;
};

/// A virtio-serial port in the guest, and the Unix socket on the host to which it leads.
struct SideChannel {
  std::string name;
  std::string socket;
};

struct Endpoint {
  std::string address;
  std::uint16_t port = 0;
};

/// The wanted domain, in plain values. All paths are absolute. The files must exist before the
/// domain starts, except logs, sockets and nvram.
struct DomainSpec {
  InstanceId id;
  InstanceId machine_id;  ///< The guest reads this UUID from its firmware; empty: `id`.
  std::string title;      ///< the instance's name
  std::string cluster_id;
  Architecture architecture = Architecture::kAmd64;
  VirtType virt_type = VirtType::kQemu;
  int cpus = 1;
  int cpu_shares = 0;  ///< from CpuSharesFor(); 0: the host's default
  int memory_mib = 0;
  Machine machine = Machine::kPc;
  bool uefi = false;
  bool secure_boot = false;  ///< needs uefi and Machine::kQ35
  std::string nvram;         ///< only with uefi
  std::vector<DomainDisk> disks;
  std::vector<DomainInterface> interfaces;
  Endpoint console;
  std::string console_socket;  ///< If it is set, the built-in template uses it instead.
  std::string console_log;
  VdiType vdi_type = VdiType::kVnc;
  Endpoint vdi;
  std::string video_model{kUsualVideo};
  int video_memory_kib = 16384;
  std::vector<SideChannel> side_channels;
  bool new_devices = false;           ///< a tablet and a balloon
  bool hyperv = false;                ///< Hyper-V's enlightenments, under KVM
  bool windows = false;               ///< a TPM, and a tablet that needs no driver
  bool skips_dad = false;             ///< asks the guest to skip IPv6's duplicate address detection
  bool nested_virtualization = true;  ///< the guest gets it if the host offers it
  std::vector<PciDevice> pci_devices;
  int iops = 0;  ///< limit for all disks together; 0: none
};

/// The prefix of all names of this cluster's domains: "sf-", 8 digits of the cluster's id, "-".
/// Other domains are not ours.
std::string DomainPrefix(const std::string& cluster_id);
std::string DomainName(const std::string& cluster_id, const InstanceId& id);

/// Whether users may request this video card.
bool IsVideoModel(std::string_view model);
/// Whether users may request this type of NIC.
bool IsNicModel(std::string_view model);

}  // namespace sf::compute
