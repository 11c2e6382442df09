// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/program.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "node/base/descriptor_flags.h"
#include "node/base/file.h"
#include "node/base/text.h"

extern char** environ;  // NOLINT(readability-redundant-declaration): POSIX has us declare it.

namespace sf::cli {

namespace {

const char* own_name = "sf";

/// Leaves the process unreaped, so that no other one gets its number while sf may still kill it.
void AwaitEndOf(pid_t process) {
  siginfo_t ignored;
  while (::waitid(P_PID, static_cast<id_t>(process), &ignored, WEXITED | WNOWAIT) != 0 &&
         errno == EINTR)
    continue;
}

/// Returns a signal that ends a program of `group`. Under nohup, programs ignore SIGHUP.
int EndSignalFor(Program::Group group) {
  if (group != Program::Group::kShielded) return SIGTERM;
  struct sigaction action = {};
  ::sigaction(SIGHUP, nullptr, &action);
  return action.sa_handler == SIG_IGN ? SIGKILL : SIGHUP;
}

}  // namespace

std::unique_lock<std::mutex> HoldProgramStarts() {
  static std::mutex starts;
  return std::unique_lock(starts);
}

Result<Pipe> MakePipe() {
  const auto no_start = HoldProgramStarts();
  int ends[2];
  if (::pipe(ends) != 0) return FailErrno("create", "a pipe");
#ifdef F_SETPIPE_SZ  // A large pipe lets tar and ssh wait less for each other.
  ::fcntl(ends[1], F_SETPIPE_SZ, 1 << 20);
#endif
  return Pipe{FileDescriptor(CloseOnExec(ends[0])), FileDescriptor(CloseOnExec(ends[1]))};
}

bool WriteAll(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor, bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR && errno != EAGAIN) return false;
    if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
    pollfd writable = {.fd = descriptor, .events = POLLOUT, .revents = 0};
    if (count < 0) ::poll(&writable, 1, -1);
  }
  return true;
}

bool IsInBackgroundOf(int descriptor) {
  const pid_t foreground = ::tcgetpgrp(descriptor);
  return foreground > 0 && foreground != ::getpgrp();
}

Result<std::unique_ptr<Program>> Program::Start(const std::vector<std::string>& words, int input,
                                                int output, Group group, int errors) {
  std::vector<std::string> copies = words;
  std::vector<char*> arguments;
  for (std::string& word : copies) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  // sf ignores SIGPIPE, which the program would inherit.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGPIPE);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  ::posix_spawnattr_setsigmask(&attributes, &signals);
  const int flags = POSIX_SPAWN_SETSIGDEF | (group == Group::kApart ? POSIX_SPAWN_SETPGROUP : 0) |
                    (group == Group::kShielded ? POSIX_SPAWN_SETSIGMASK : 0);
  ::posix_spawnattr_setflags(&attributes, static_cast<short>(flags));
  posix_spawn_file_actions_t streams;
  ::posix_spawn_file_actions_init(&streams);
  if (input >= 0) ::posix_spawn_file_actions_adddup2(&streams, input, STDIN_FILENO);
  if (output >= 0) ::posix_spawn_file_actions_adddup2(&streams, output, STDOUT_FILENO);
  if (errors >= 0) ::posix_spawn_file_actions_adddup2(&streams, errors, STDERR_FILENO);
  pid_t process = 0;
  const auto alone = HoldProgramStarts();
  const int error =
      ::posix_spawnp(&process, arguments.front(), &streams, &attributes, arguments.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&streams);
  if (error != 0) {
    return Fail(Code::kInternal, "cannot start {}: {}", words.front(), std::strerror(error));
  }
  return std::make_unique<Program>(process, EndSignalFor(group));
}

Program::~Program() {
  if (process_ == 0) return;
  ::kill(process_, end_signal_);
  ::waitpid(process_, nullptr, 0);
}

Result<int> Program::Wait(const std::function<Result<void>()>& check) {
  constexpr std::chrono::milliseconds kCheckPeriod{100};
  int status = 0;
  while (::waitpid(process_, &status, WNOHANG) == 0) {
    TRY(check());
    // POSIX cannot wait for a process with a time limit, but it can wait so for a thread.
    if (!ended_.valid()) ended_ = std::async(std::launch::async, AwaitEndOf, process_);
    ended_.wait_for(kCheckPeriod);
  }
  process_ = 0;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

bool Program::HasEnded() const {
  siginfo_t ended = {};
  return process_ == 0 ||
         ::waitid(P_PID, static_cast<id_t>(process_), &ended, WEXITED | WNOWAIT | WNOHANG) != 0 ||
         ended.si_pid != 0;
}

std::filesystem::path FindProgram(const std::string& name) {
  if (name.contains('/')) return name;
  const char* const path = std::getenv("PATH");
  for (const std::string& folder : SplitAt(path == nullptr ? "" : path, ':')) {
    std::filesystem::path file = std::filesystem::path(folder) / name;
    std::error_code missing;
    if (std::filesystem::is_regular_file(file, missing) && ::access(file.c_str(), X_OK) == 0)
      return file;
  }
  return {};
}

Result<int> RunProgram(const std::vector<std::string>& words) {
  return TRY(Program::Start(words))->Wait();
}

std::function<Result<void>()> TimeLimit(std::chrono::seconds time) {
  return [deadline = std::chrono::steady_clock::now() + time]() -> Result<void> {
    if (std::chrono::steady_clock::now() < deadline) return {};
    return Fail(Code::kUnavailable, "the guest is not responding");
  };
}

void SetOwnName(const char* name) { own_name = name; }

std::string OwnPath() {
  std::error_code error;
  const auto path = std::filesystem::canonical(FindProgram(own_name), error);
  return error ? "sf" : path.string();
}

}  // namespace sf::cli
