// SPDX-License-Identifier: Apache-2.0
#include "node/commands/restart_check.h"

#include <string>

#include "node/daemon/pending_updates.h"

namespace sf {
namespace {

Finding RestartFinding(const std::string& unit, const std::string& replaced) {
  if (replaced.empty()) return {"restart", Finding::Verdict::kOk, unit + " is up to date", ""};
  return {"restart", Finding::Verdict::kNote,
          fmt::format("{} still uses the old {}", unit, replaced),
          fmt::format("sudo systemctl restart {}, on one machine at a time; or for all machines: "
                      "sf-upgrade --restart NODE",
                      unit)};
}

}  // namespace

std::vector<Finding> CheckRestarts(const Config& config) {
  const PendingUpdates updates = FindPendingUpdates(config.storage_path);
  std::vector<Finding> findings;
  findings.reserve(updates.replaced_files.size() + 1);
  for (const auto& [unit, file] : updates.replaced_files)
    findings.push_back(RestartFinding(unit, file));
  if (!updates.reboot_reason.empty()) {
    findings.push_back({"reboot", Finding::Verdict::kNote, updates.reboot_reason,
                        "on a machine outside the cluster: sf-upgrade --reboot NODE"});
  }
  return findings;
}

}  // namespace sf
