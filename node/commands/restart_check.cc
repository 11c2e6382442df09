// SPDX-License-Identifier: Apache-2.0
#include "node/commands/restart_check.h"

#include <sys/stat.h>

#include <fstream>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/text.h"
#include "node/commands/systemd_unit.h"
#include "node/process/child_process.h"
#include "node/protocols/local_api.h"

namespace sf {
namespace {

/// A deleted file whose code the service runs, or "". Nothing if the service does not run.
std::optional<std::string> ReplacedFileOf(const std::string& unit) {
  constexpr std::string_view kDeleted = " (deleted)";
  const std::string pid =
      RunChild({"systemctl", "show", "--value", "-p", "MainPID", unit}, {}).value_or("0");
  std::ifstream maps(fmt::format("/proc/{}/maps", Trimmed(pid)));
  if (!maps) return std::nullopt;
  for (std::string line; std::getline(maps, line);) {
    const std::size_t path = line.find("/usr/");
    if (path != line.npos && line.find(" r-xp ") != line.npos && line.ends_with(kDeleted))
      return line.substr(path, line.size() - path - kDeleted.size());
  }
  return "";
}

/// The daemon makes its socket at its start.
bool IsNewerThanDaemon(const char* path, const Config& config) {
  struct stat file = {}, start = {};
  return ::stat(path, &file) == 0 &&
         ::stat(LocalSocketPath(config.storage_path).c_str(), &start) == 0 &&
         file.st_ctime > start.st_ctime;
}

Finding RestartFinding(const std::string& unit, const std::string& replaced) {
  if (replaced.empty()) return {"restart", Finding::Verdict::kOk, unit + " needs none", ""};
  return {"restart", Finding::Verdict::kNote,
          fmt::format("{} still uses the old {}", unit, replaced),
          fmt::format("sudo systemctl restart {}, on one machine at a time: see docs/upgrades.md",
                      unit)};
}

}  // namespace

std::vector<Finding> CheckRestarts(const Config& config) {
  // The daemon copies it into the image of the network services.
  constexpr const char* kDnsmasq = "/usr/sbin/dnsmasq";
  std::vector<Finding> findings;
  if (!CheckCanChangeServices()) return findings;
  if (const auto replaced = ReplacedFileOf("sf-node"))
    findings.push_back(
        RestartFinding("sf-node", IsNewerThanDaemon(kDnsmasq, config) ? kDnsmasq : *replaced));
  if (const auto replaced = ReplacedFileOf("sf-database"))
    findings.push_back(RestartFinding("sf-database", *replaced));
  return findings;
}

}  // namespace sf
