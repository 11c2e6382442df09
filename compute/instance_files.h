// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/format.h>

#include <filesystem>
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
  std::filesystem::path domain_xml() const { return folder_ / "domain.xml"; }
  std::filesystem::path console_log() const { return folder_ / "console.log"; }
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

 private:
  std::filesystem::path folder_;
};

}  // namespace sf::compute
