// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/format.h>

#include <filesystem>
#include <string_view>
#include <utility>

#include "node/base/id.h"

namespace sf::compute {

/// The paths of an instance's files. They are in one folder, created first and removed last.
class InstanceFiles {
 public:
  InstanceFiles(const std::filesystem::path& instances, const InstanceId& id)
      : folder_(instances / id.value) {}

  const std::filesystem::path& folder() const { return folder_; }
  std::filesystem::path Disk(std::size_t position) const {
    return folder_ / fmt::format("disk{}.qcow2", position);
  }
  std::filesystem::path config_drive() const { return folder_ / "config.iso"; }
  /// The config drive that QEMU has open, if config_drive() was replaced since its start.
  std::filesystem::path open_config_drive() const { return folder_ / "config.open.iso"; }
  std::filesystem::path domain_xml() const { return folder_ / "domain.xml"; }
  std::filesystem::path console_log() const { return folder_ / "console.log"; }
  /// It exists while QEMU runs, unless the console has a TCP port.
  std::filesystem::path console_socket() const { return folder_ / "tty.socket"; }
  std::filesystem::path nvram() const { return folder_ / "nvram.fd"; }
  /// It is here only while the instance has no domain: see tpm.h.
  std::filesystem::path tpm_state() const { return folder_ / "tpm.state"; }
  /// See node/reconcile/instances/checkpoint_record.h.
  std::filesystem::path checkpoint() const { return folder_ / "checkpoint.json"; }
  /// The unfinished copy of the disk with this device name.
  std::filesystem::path Copy(const std::string& device) const {
    return folder_ / fmt::format("copy-{}.qcow2", device);
  }
  static bool IsCopy(const std::filesystem::path& file) {
    return file.filename().string().starts_with("copy-");
  }
  std::filesystem::path Channel(const std::string& name) const {
    return folder_ / (name + ".sock");
  }

  // These belong to restarts.

  /// libvirt's text of the domain that had these disks, until the next one is defined.
  std::filesystem::path former_domain() const { return folder_ / "former-domain.xml"; }
  /// The instances that have had these disks, one UUID a line.
  std::filesystem::path former_uuids() const { return folder_ / "former-uuids"; }
  /// While it exists, another node may have taken over, so the guest does not start by cached rows.
  std::filesystem::path move_fence() const { return folder_ / "moving"; }

  /// The files that a move is bringing to this node. No guest has run on them.
  static constexpr std::string_view kIncomingPrefix = "incoming-";
  static InstanceFiles Incoming(const std::filesystem::path& instances, const std::string& move) {
    return {instances, InstanceId(std::string(kIncomingPrefix) + move)};
  }

 private:
  std::filesystem::path folder_;
};

}  // namespace sf::compute
