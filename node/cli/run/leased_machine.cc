// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/leased_machine.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <mutex>
#include <string_view>
#include <utility>

#include "node/base/reference.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/output/terminal.h"
#include "node/cli/run/outage.h"
#include "node/types/endpoints/instances.h"
#include "node/types/instance_view.h"

namespace sf::cli {
namespace {

using namespace std::chrono_literals;

void WarnAndStop(int signal);

void CatchNextStop() {
  struct sigaction action = {};
  action.sa_handler = &WarnAndStop;
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER | SA_RESTART);
  ::sigaction(SIGTSTP, &action, nullptr);
}

/// The warning goes to the terminal, because the user does not watch a redirected standard error.
void WarnAndStop(int signal) {
  constexpr std::string_view kWarning =
      "\nsf: warning: a suspended job loses its machine; resume it within a minute with fg or bg\n";
  const int saved_errno = errno;
  const int terminal = ::open("/dev/tty", O_WRONLY | O_CLOEXEC);
  [[maybe_unused]] const auto written =
      ::write(terminal < 0 ? STDERR_FILENO : terminal, kWarning.data(), kWarning.size());
  if (terminal >= 0) ::close(terminal);
  ::raise(signal);
  CatchNextStop();
  errno = saved_errno;
}

}  // namespace

LeasedMachine::LeasedMachine(ApiClient& client, const InstanceView& instance, bool keep)
    : client_(client), uuid_(instance.uuid), keep_(keep) {
  tender_ = std::jthread(
      [this, settings = client.settings()](const std::stop_token& stop) { Tend(stop, settings); });
  if (keep) {
    fmt::print(stderr, "sf: keeping {0}; to delete it: sf instance rm {0}\n",
               ReferenceTo(instance.name_space, instance.name));
    return;
  }
  on_stop_ = std::signal(SIGTSTP, SIG_IGN);
  if (on_stop_ != SIG_IGN) CatchNextStop();
}

LeasedMachine::~LeasedMachine() {
  if (keep_) return;
  std::signal(SIGTSTP, on_stop_);
  tender_.request_stop();
  constexpr auto kRestartOfDaemon = 20s;
  const auto deleted = OutlastOutage(
      client_, [this] { return client_.Call(endpoints::kDeleteInstance, {uuid_}); },
      kRestartOfDaemon);
  if (!deleted && deleted.error().code != Code::kNotFound)
    Warn("cannot delete the machine now; it will be deleted when its lease expires: " +
         deleted.error().message);
}

Result<void> LeasedMachine::Check() const {
  if (gone_)
    return Fail(Code::kNotFound,
                "the machine was deleted; for the reason, see sf instance events {}", uuid_);
  if (has_panicked_) return Fail(Code::kConflict, "the guest had a kernel panic");
  return HeldInterruption::Check();
}

void LeasedMachine::Tend(const std::stop_token& stop, Settings settings) {
  settings.timeout = 10s;
  ApiClient client(std::move(settings));
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any sleeper;
  PanicWatch panic;
  bool is_urgent = false;
  const auto is_stopped = [&stop] { return stop.stop_requested(); };
  while (!gone_ && !sleeper.wait_for(lock, stop, is_urgent ? 2s : 10s, is_stopped)) {
    if (!keep_) {
      const auto renewed = client.Call(endpoints::kRenewLease, {uuid_});
      is_urgent = !renewed && renewed.error().code == Code::kUnavailable;
      if (is_urgent) continue;
    }
    const auto instance = client.Call(endpoints::kGetInstance, {uuid_});
    if (!instance) continue;
    gone_ = IsEnding(instance->state);
    has_panicked_ = panic.IsConfirmed(*instance);
    is_urgent = HasPanicked(*instance);
  }
}

}  // namespace sf::cli
