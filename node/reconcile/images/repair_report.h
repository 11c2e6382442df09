// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "node/base/result.h"

namespace sf::reconcile {

/// The outcome of the daemon's last attempt to repair files. `sf-node verify` waits for it.
struct RepairReport {
  double began_at = 0;
  std::map<std::string, std::string> errors = {};  ///< by the name of the file
};

Result<void> WriteRepairReport(const std::filesystem::path& storage, const RepairReport& report);
/// An empty one if there is none.
RepairReport ReadRepairReport(const std::filesystem::path& storage);

}  // namespace sf::reconcile
