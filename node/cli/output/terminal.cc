// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/terminal.h"

#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <limits>

#include "node/cli/output/output.h"

namespace sf::cli {
namespace {

std::atomic<int> interruption = 0;
std::atomic<std::time_t> interrupted_at = 0;
std::atomic<bool> is_in_grace = false;
std::atomic<const char*> doing = "";
std::atomic<const char*> after_waiting = nullptr;
std::atomic<int> holds = 0;

void Write(const char* text) {
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text, std::strlen(text));
}

void EndBy(int signal) {
  std::signal(signal, SIG_DFL);
  ::raise(signal);
}

void OnInterruption(int signal) {
  if (interruption == signal) {
    // timeout(1) sends its one signal to the process, and again to the process group.
    if (std::time(nullptr) - interrupted_at > 1) EndBy(signal);
    return;
  }
  interrupted_at = std::time(nullptr);
  interruption = signal;
  Write("\nInterrupted: ");
  Write(doing);
  Write(".\n");
}

void StopWaiting(int signal) {
  if (::isatty(STDERR_FILENO) == 1) Write(kClearLine);
  Write("Stopped waiting; ");
  Write(after_waiting);
  Write(".\n");
  EndBy(signal);
}

void ReplaceHandler(int signal, void (*from)(int), void (*to)(int)) {
  struct sigaction action = {};
  ::sigaction(signal, nullptr, &action);
  if (action.sa_handler == from) std::signal(signal, to);
}

}  // namespace

std::size_t TerminalColumns() {
  winsize size{};
  if (::isatty(STDOUT_FILENO) != 1) return 0;
  // If the width is unknown, nothing is wrapped.
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) {
    return std::numeric_limits<std::size_t>::max();
  }
  return size.ws_col;
}

bool AskAfresh(const std::string& question) {
  ::tcflush(STDIN_FILENO, TCIFLUSH);
  return AskYesOrNo(Printable(question));
}

Result<void> Confirm(const std::string& consequence) {
  if (AskAfresh(consequence + " Continue?")) return {};
  return Fail(Code::kConflict, "nothing was changed");
}

void Hint(const std::string& text) {
  if (::isatty(STDERR_FILENO) == 1) std::fprintf(stderr, "hint: %s\n", Printable(text).c_str());
}

InterruptionNotice::InterruptionNotice(const char* text) : outer_(after_waiting.exchange(text)) {
  for (const int signal : {SIGINT, SIGTERM}) ReplaceHandler(signal, SIG_DFL, &StopWaiting);
}

InterruptionNotice::~InterruptionNotice() {
  if (outer_ == nullptr) {
    for (const int signal : {SIGINT, SIGTERM}) ReplaceHandler(signal, &StopWaiting, SIG_DFL);
  }
  after_waiting = outer_;
}

HeldInterruption::HeldInterruption(const char* what) {
  if (holds++ > 0) return;
  interruption = 0;
  outer_ = doing.exchange(what);
  for (std::size_t i = 0; i < kSignals.size(); ++i) {
    before_[i] = std::signal(kSignals[i], &OnInterruption);
    if (before_[i] == SIG_IGN) std::signal(kSignals[i], SIG_IGN);  // as with nohup
  }
}

HeldInterruption::~HeldInterruption() {
  if (--holds > 0) return;
  doing = outer_;
  for (std::size_t i = 0; i < kSignals.size(); ++i) std::signal(kSignals[i], before_[i]);
  if (interruption != 0) EndBy(interruption);
}

Result<void> HeldInterruption::Check() {
  if (interruption == 0 || is_in_grace) return {};
  return Fail(Code::kConflict, "interrupted");
}

int HeldInterruption::Signal() { return interruption; }
void HeldInterruption::Dismiss() { interruption = 0; }

HeldInterruption::Grace::Grace() { is_in_grace = true; }
HeldInterruption::Grace::~Grace() { is_in_grace = false; }

void Warn(const std::string& text) { fmt::print(stderr, "sf: warning: {}\n", Printable(text)); }

}  // namespace sf::cli
