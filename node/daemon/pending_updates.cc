// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/pending_updates.h"

#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <ctime>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/daemon/replica_service.h"
#include "node/process/child_process.h"
#include "node/protocols/local_api.h"

namespace sf {
namespace {

/// dpkg keeps the package's mtime, so only the ctime tells when it installed a file. 0: no file.
std::time_t ChangeTimeOf(const std::filesystem::path& path) {
  struct stat file = {};
  return ::stat(path.c_str(), &file) == 0 ? file.st_ctime : 0;
}

/// Returns the directory of the service's main process in /proc. Fails if the service does not run.
Result<std::filesystem::path> ProcessOf(const std::string& unit) {
  const std::string pid =
      TRY(RunChild({"systemctl", "show", "--value", "-p", "MainPID", unit}, {}));
  if (Trimmed(pid) == "0") return Fail(Code::kNotFound, "{} does not run", unit);
  return std::filesystem::path("/proc") / Trimmed(pid);
}

/// A replica outlives upgrades, and can lose a change until it is restarted with these options.
bool LacksRequiredOptions() {
  const auto process = ProcessOf("sf-database");
  const std::string command = process ? ReadWhole(*process / "cmdline").value_or("") : "";
  const auto has = [&](const char* option) { return command.contains(option); };
  return has("--wsrep-") && !(has(kRequiredGaleraOptions) && has(kRequiredFlushOption));
}

/// Returns a deleted file whose code the service runs, or "". Fails if the service does not run.
Result<std::string> ReplacedFileOf(const std::string& unit, const std::string& user) {
  const std::filesystem::path process = TRY(ProcessOf(unit));
  // The daemon lacks CAP_SYS_PTRACE, so it must read the maps as the user of the process.
  const std::string files =
      TRY(RunChild({"setpriv", "--reuid", user, "--regid", user, "--clear-groups", "sed", "-En",
                    R"(s|.* r-xp .*(/usr/.*) \(deleted\)$|\1|p)", process / "maps"},
                   {}));
  return files.substr(0, files.find('\n'));
}

/// Debian writes the file for a new kernel only if unattended-upgrades is installed.
std::string RebootReason() {
  if (Exists("/run/reboot-required")) return "/run/reboot-required exists";
  struct sysinfo system = {};
  if (::sysinfo(&system) != 0) return "";
  const std::time_t booted = std::time(nullptr) - system.uptime;
  for (const auto& file : ListFolder("/boot")) {
    if (file.filename().string().starts_with("vmlinuz-") && ChangeTimeOf(file) > booted)
      return file.string() + " was installed after the last boot";
  }
  return "";
}

}  // namespace

PendingUpdates FindPendingUpdates(const std::filesystem::path& storage) {
  PendingUpdates updates;
  if (::geteuid() != 0 || !Exists("/run/systemd/system")) return updates;
  if (const auto file = ReplacedFileOf("sf-node", "root")) {
    // At its start, the daemon makes its socket, and copies dnsmasq for the network services.
    constexpr const char* kDnsmasq = "/usr/sbin/dnsmasq";
    const std::time_t started = ChangeTimeOf(LocalSocketPath(storage));
    updates.replaced_files["sf-node"] =
        started != 0 && ChangeTimeOf(kDnsmasq) > started ? kDnsmasq : *file;
  }
  if (const auto file = ReplacedFileOf("sf-database", "sf-database"))
    updates.replaced_files["sf-database"] =
        file->empty() && LacksRequiredOptions() ? "Galera settings" : *file;
  updates.reboot_reason = RebootReason();
  return updates;
}

}  // namespace sf
