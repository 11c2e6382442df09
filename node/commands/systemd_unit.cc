// SPDX-License-Identifier: Apache-2.0
#include "node/commands/systemd_unit.h"

#include <unistd.h>

#include <filesystem>

#include "node/base/file.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/process/child_process.h"

namespace sf {
namespace {

constexpr ChildLimits kLimits{.deadline = std::chrono::hours(1)};

Result<void> Systemctl(const char* verb, const std::string& unit) {
  TRY(RunChild({"systemctl", "--quiet", verb, unit}, kLimits));
  return {};
}

}  // namespace

Result<void> CheckCanChangeServices() {
  if (::geteuid() != 0)
    return Fail(Code::kForbidden, "this command requires root: run it with sudo");
  if (std::filesystem::exists("/run/systemd/system")) return {};
  return Fail(Code::kUnavailable,
              "systemd is not running: see docs/installation.md for the manual steps");
}

Result<void> ChangeUnit(const std::string& unit, UnitAction action) {
  const bool stop = action == UnitAction::kStop;
  TRY(Systemctl(stop ? "disable" : "enable", unit));
  TRY(FlushToDisk("/etc/systemd/system"));  // systemctl does not flush its links.
  const auto done = Systemctl(stop                           ? "stop"
                              : action == UnitAction::kStart ? "start"
                                                             : "restart",
                              unit);
  if (done) return {};
  return Fail(done.error().code, "service {} failed to {}: {}; see journalctl -u {}", unit,
              stop ? "stop" : "start", done.error().message, unit);
}

Result<int> CountRestarts(const std::string& unit) {
  const auto show = [&](const char* property) {
    return RunChild({"systemctl", "show", "--value", "-p", property, unit}, kLimits);
  };
  if (TRY(show("ActiveState")) == "inactive\n") {
    return Fail(Code::kUnavailable, "the service {0} has stopped: see journalctl -u {0}", unit);
  }
  return ToNumber<int>(Trimmed(TRY(show("NRestarts")))).value_or(0);
}

}  // namespace sf
