// SPDX-License-Identifier: Apache-2.0
#include "node/process/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

extern "C" {  // missing in glibc 2.36
#include <sys/pidfd.h>
}

#include <array>
#include <cerrno>
#include <csignal>
#include <future>
#include <string_view>
#include <system_error>

#include "node/base/check.h"
#include "node/base/file_descriptor.h"

#include "node/process/landlock.h"

namespace sf {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kStopCheck = std::chrono::milliseconds(200);
constexpr std::size_t kErrorTail = 500;

/// A pipe. Both ends are closed on exec, so that children started at the same time do not keep each
/// other's pipes open.
struct Pipe {
  int read_end = -1;
  int write_end = -1;

  Pipe() = default;
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;
  ~Pipe() {
    CloseRead();
    CloseWrite();
  }
  bool Open() {
    std::array<int, 2> ends;
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return false;
    read_end = ends[0];
    write_end = ends[1];
    return true;
  }
  /// Writes all that the reader will get, without waiting for it.
  bool Fill(std::string_view text) {
    const int size = static_cast<int>(text.size());
    if (::fcntl(write_end, F_GETPIPE_SZ) < size && ::fcntl(write_end, F_SETPIPE_SZ, size) < 0)
      return false;
    if (::write(write_end, text.data(), text.size()) != size) return false;
    CloseWrite();
    return true;
  }
  void CloseRead() { Close(read_end); }
  void CloseWrite() { Close(write_end); }
  static void Close(int& descriptor) {
    if (descriptor >= 0) ::close(descriptor);
    descriptor = -1;
  }
};

std::unexpected<Error> CannotOpenPipe() {
  return Fail(Code::kUnavailable, "cannot open a pipe: {}", std::generic_category().message(errno));
}

struct SpawnSettings {
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  std::vector<FileDescriptor> copies;

  SpawnSettings(const Pipe& input, const Pipe& output, const Pipe& errors,
                const std::vector<int>& files) {
    SF_CHECK(posix_spawn_file_actions_init(&actions) == 0);
    SF_CHECK(posix_spawn_file_actions_adddup2(&actions, input.read_end, 0) == 0);
    SF_CHECK(posix_spawn_file_actions_adddup2(&actions, output.write_end, 1) == 0);
    SF_CHECK(posix_spawn_file_actions_adddup2(&actions, errors.write_end, 2) == 0);
    int next = STDERR_FILENO + 1;
    for (const int file : files) {
      // A copy with a high number, which no earlier one of these can replace.
      const int copy = copies.emplace_back(::fcntl(file, F_DUPFD_CLOEXEC, next)).get();
      (void)posix_spawn_file_actions_adddup2(&actions, copy, next++);
    }
    SF_CHECK(posix_spawn_file_actions_addclosefrom_np(&actions, next) == 0);
    // The daemon blocks and ignores some signals. A child starts with the defaults, and in its own
    // process group, so that all of its processes can be killed.
    sigset_t none;
    sigset_t all;
    sigemptyset(&none);
    sigfillset(&all);
    SF_CHECK(posix_spawnattr_init(&attributes) == 0);
    SF_CHECK(posix_spawnattr_setsigmask(&attributes, &none) == 0);
    SF_CHECK(posix_spawnattr_setsigdefault(&attributes, &all) == 0);
    SF_CHECK(posix_spawnattr_setpgroup(&attributes, 0) == 0);
    SF_CHECK(posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                                       POSIX_SPAWN_SETPGROUP) == 0);
  }
  SpawnSettings(const SpawnSettings&) = delete;
  SpawnSettings& operator=(const SpawnSettings&) = delete;
  ~SpawnSettings() {
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
  }
};

/// Reads what is available. False at the end of the stream.
bool Drain(int descriptor, std::string& text) {
  std::array<char, 16 << 10> bytes;
  const ssize_t got = ::read(descriptor, bytes.data(), bytes.size());
  if (got > 0) text.append(bytes.data(), static_cast<std::size_t>(got));
  return got > 0 || (got < 0 && (errno == EINTR || errno == EAGAIN));
}

/// Does not reap the child, so its process group stays reserved.
bool HasEnded(pid_t child) {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid != 0;
}

/// Collects the child's output until it has closed both streams and has ended. A program that logs
/// to a file closes them long before its end. Exceeding a limit is an error.
Result<void> Collect(pid_t child, Pipe& output, Pipe& errors, const ChildLimits& limits,
                     const std::stop_token& stop, std::string& out, std::string& err) {
  const auto deadline = Clock::now() + limits.deadline;
  const FileDescriptor end(::pidfd_open(child, 0));
  const auto may_write = [&] { return output.read_end >= 0 || errors.read_end >= 0; };
  while (may_write() || !HasEnded(child)) {
    if (stop.stop_requested()) return Fail(Code::kUnavailable, "cancelled");
    if (Clock::now() >= deadline) {
      return Fail(Code::kTimeout, "timed out after {} s", limits.deadline.count());
    }
    if (out.size() > limits.output) {
      return Fail(Code::kTooLarge, "output exceeds {} bytes", limits.output);
    }
    // poll() skips negative descriptors, which are those of streams that have ended.
    std::array<pollfd, 3> streams = {pollfd{output.read_end, POLLIN, 0},
                                     pollfd{errors.read_end, POLLIN, 0},
                                     pollfd{may_write() ? -1 : end.get(), POLLIN, 0}};
    ::poll(streams.data(), streams.size(), static_cast<int>(kStopCheck.count()));
    if (streams[0].revents != 0 && !Drain(output.read_end, out)) output.CloseRead();
    if (streams[1].revents != 0 && !Drain(errors.read_end, err)) errors.CloseRead();
    if (err.size() > 4 * kErrorTail) err.erase(0, err.size() - kErrorTail);
  }
  return {};
}

/// Kills all that is left of `child` and its process group, and returns its exit status.
int Reap(pid_t child) {
  ::kill(-child, SIGKILL);  // Until waitpid(), the group id stays reserved.
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

std::vector<char*> NullTerminated(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

Result<pid_t> Spawn(const std::vector<std::string>& command, const ChildLimits& limits,
                    const Pipe& input, const Pipe& output, const Pipe& errors,
                    std::vector<std::string> variables = {}) {
  std::vector<std::string> words = {"prlimit", fmt::format("--as={}", limits.address_space),
                                    fmt::format("--cpu={}", limits.deadline.count()), "--core=0"};
  if (limits.file_bytes > 0) words.push_back(fmt::format("--fsize={}", limits.file_bytes));
  words.emplace_back("--");
  if (!limits.only_files.empty()) {
    TRY(ConfineThread(limits.only_files));
    if (::geteuid() == 0)
      words.insert(words.end(), {"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"});
  }
  words.insert(words.end(), command.begin(), command.end());
  variables.emplace_back("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
  variables.emplace_back("LC_ALL=C");
  // A heap for each of its threads would use 128 MiB of address space, and exceed the limit.
  variables.emplace_back("MALLOC_ARENA_MAX=1");
  const std::vector<char*> arguments = NullTerminated(words);
  const std::vector<char*> environment = NullTerminated(variables);

  const SpawnSettings settings(input, output, errors, limits.only_files);
  pid_t child = 0;
  const int failure = ::posix_spawnp(&child, words[0].c_str(), &settings.actions,
                                     &settings.attributes, arguments.data(), environment.data());
  if (failure != 0) {
    return Fail(Code::kUnavailable, "cannot start {}: {}", words[0],
                std::generic_category().message(failure));
  }
  return child;
}

std::string Tail(std::string_view text) {
  while (!text.empty() && text.back() == '\n') text.remove_suffix(1);
  if (text.size() > kErrorTail) text.remove_prefix(text.size() - kErrorTail);
  return std::string(text);
}

/// Appends both streams of `command` to `text`. An error says how it ended.
Result<void> Transcribe(const std::vector<std::string>& command, const ChildLimits& limits,
                        const std::vector<std::string>& variables, std::string& text) {
  Pipe input;
  Pipe output;
  if (!input.Open() || !input.Fill("") || !output.Open()) return CannotOpenPipe();
  const pid_t child = TRY(Spawn(command, limits, input, output, output, variables));
  output.CloseWrite();

  Pipe no_errors;
  std::string unused;
  Result<void> collected = Collect(child, output, no_errors, limits, {}, text, unused);
  const int status = Reap(child);
  if (!collected) return collected;
  if (WIFSIGNALED(status)) return Fail(Code::kInternal, "killed by signal {}", WTERMSIG(status));
  if (WEXITSTATUS(status) > limits.highest_good_status)
    return Fail(Code::kInternal, "exit status {}", WEXITSTATUS(status));
  return {};
}

}  // namespace

Result<std::string> RunChild(const std::vector<std::string>& command, const ChildLimits& limits,
                             const std::stop_token& stop, std::string_view input) {
  Pipe given;
  Pipe output;
  Pipe errors;
  if (!given.Open() || !given.Fill(input) || !output.Open() || !errors.Open())
    return CannotOpenPipe();
  // Landlock confines a thread for good, so that needs a new one.
  const auto thread = limits.only_files.empty() ? std::launch::deferred : std::launch::async;
  const pid_t child =
      TRY(std::async(thread, [&] { return Spawn(command, limits, given, output, errors); }).get());
  output.CloseWrite();
  errors.CloseWrite();

  std::string out;
  std::string err;
  Result<void> collected = Collect(child, output, errors, limits, stop, out, err);
  const int status = Reap(child);
  if (!collected) {
    return Fail(collected.error().code, "{}: {}", command[0], collected.error().message);
  }
  if (WIFSIGNALED(status)) {
    return Fail(Code::kInternal, "{} was killed by signal {}: {}", command[0], WTERMSIG(status),
                Tail(err));
  }
  if (WEXITSTATUS(status) > limits.highest_good_status) {
    return Fail(Code::kInternal, "{} failed: {}", command[0], Tail(err));
  }
  return out;
}

std::string TranscribeChild(const std::vector<std::string>& command, const ChildLimits& limits,
                            const std::vector<std::string>& variables) {
  SF_CHECK(limits.only_files.empty());  // That would confine the calling thread.
  std::string text;
  const Result<void> ended = Transcribe(command, limits, variables, text);
  if (!text.empty() && !text.ends_with('\n')) text += '\n';
  return ended ? text : fmt::format("{}[{}]\n", text, ended.error().message);
}

}  // namespace sf
