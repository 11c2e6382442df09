// SPDX-License-Identifier: Apache-2.0
#include "compute/kvm_probe.h"

#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>
#include <utility>

#include "compute/probe_guest.h"
#include "node/base/file_descriptor.h"
#include "node/base/log.h"

namespace sf::compute {
namespace {

constexpr char kQemuUser[] = "libvirt-qemu";
constexpr std::chrono::milliseconds kKillGrace{500};

std::unexpected<Error> SystemFailure(std::string_view what) {
  return Fail(Code::kUnavailable, "{}: {}", what, std::strerror(errno));
}

/// Changes from root to QEMU's user, so that the probe has the same rights as QEMU.
Result<void> BecomeQemuUser() {
  if (geteuid() != 0) return {};
  const passwd* user = getpwnam(kQemuUser);
  if (user == nullptr) return Fail(Code::kUnavailable, "user {} does not exist", kQemuUser);
  if (initgroups(user->pw_name, user->pw_gid) != 0 || setgid(user->pw_gid) != 0 ||
      setuid(user->pw_uid) != 0) {
    return SystemFailure(fmt::format("cannot switch to user {}", kQemuUser));
  }
  return {};
}

Result<void> Probe() {
  TRY(BecomeQemuUser());
  if (access("/dev/kvm", R_OK | W_OK) != 0 && errno == EACCES) {
    return Fail(Code::kUnavailable,
                "user {} is not allowed to open /dev/kvm; add it to the kvm group", kQemuUser);
  }
  return RunProbeGuest();
}

bool HasEnded(const FileDescriptor& process, std::chrono::milliseconds limit) {
  pollfd wait{.fd = process.get(), .events = POLLIN, .revents = 0};
  return poll(&wait, 1, static_cast<int>(limit.count())) == 1;
}

/// Starts `executable` probe-kvm with `output` as its standard output.
Result<pid_t> Spawn(const std::filesystem::path& executable, const FileDescriptor& output) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, output.get(), STDOUT_FILENO);
  std::string command = "probe-kvm";
  std::string program = executable.string();
  char* const arguments[] = {program.data(), command.data(), nullptr};
  pid_t pid = -1;
  const int failure = posix_spawn(&pid, program.c_str(), &actions, nullptr, arguments, environ);
  posix_spawn_file_actions_destroy(&actions);
  if (failure != 0) {
    return Fail(Code::kInternal, "{} cannot be started: {}", program, std::strerror(failure));
  }
  return pid;
}

}  // namespace

int RunKvmProbe() {
  const Result<void> result = Probe();
  if (result) return 0;
  std::puts(result.error().message.c_str());
  return 1;
}

Result<void> KvmUsable(const std::filesystem::path& executable,
                       std::chrono::milliseconds deadline) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return SystemFailure("pipe");
  const FileDescriptor reader(ends[0]);
  FileDescriptor writer(ends[1]);
  const pid_t pid = TRY(Spawn(executable, writer));
  writer = FileDescriptor();
  const FileDescriptor process(
      static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));  // glibc 2.36 has no C++ name for it

  if (!HasEnded(process, deadline)) {
    kill(pid, SIGKILL);
    // A process that hangs in the kernel ignores even this, and nothing more can be done.
    if (HasEnded(process, kKillGrace)) waitpid(pid, nullptr, 0);
    return Fail(Code::kTimeout, "KVM hangs: a minimal test guest did not run within {} ms",
                deadline.count());
  }
  int status = 0;
  waitpid(pid, &status, 0);
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
  char reason[256] = {};
  const ssize_t length = read(reader.get(), reason, sizeof reason - 1);
  std::string text(reason, length > 0 ? static_cast<std::size_t>(length) : 0);
  while (text.ends_with('\n')) text.pop_back();
  return Fail(Code::kUnavailable, "KVM cannot run a guest: {}",
              text.empty() ? "the probe failed without a reason" : text);
}

Accelerator::Accelerator(std::filesystem::path executable, std::chrono::milliseconds first_deadline)
    : executable_(std::move(executable)) {
  const auto usable = KvmUsable(executable_, first_deadline);
  if (usable) {
    type_ = VirtType::kKvm;
  } else {
    log::Info("instances are emulated, which is slow reason={}", usable.error().message);
  }
}

VirtType Accelerator::Choose() {
  if (type_ == VirtType::kKvm || executable_.empty()) return type_;
  const std::lock_guard lock(mutex_);
  if (std::chrono::steady_clock::now() < due_) return type_;
  if (KvmUsable(executable_, kKvmDeadline)) {
    log::Info("KVM works now, and instances that start will use it");
    type_ = VirtType::kKvm;
  }
  due_ = std::chrono::steady_clock::now() + (pause_ *= 2);
  return type_;
}

}  // namespace sf::compute
