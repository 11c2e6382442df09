// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <string>

namespace sf {

/// Describes the updates that are installed on this machine, but not in use yet.
struct PendingUpdates {
  /// Has each of our running services, with an old file or settings that it still uses, or an empty
  /// text.
  std::map<std::string, std::string> replaced_files;
  std::string reboot_reason;  ///< It is empty if no reboot is due.
};

/// Finds nothing without root and systemd. Thread: worker.
PendingUpdates FindPendingUpdates(const std::filesystem::path& storage);

}  // namespace sf
