// SPDX-License-Identifier: Apache-2.0
#include "node/cli/program.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>

#include "node/base/file.h"

extern char** environ;  // NOLINT(readability-redundant-declaration): POSIX has us declare it.

namespace sf::cli {

Result<std::unique_ptr<SecretFile>> SecretFile::Write(const std::string& text,
                                                      const std::string& ending) {
  std::error_code error;
  const auto folder = std::filesystem::temp_directory_path(error);
  std::string path = (error ? "/tmp" : folder.string()) + "/sf-XXXXXX" + ending;
  const int file = ::mkstemps(path.data(), static_cast<int>(ending.size()));
  if (file < 0) return Fail(Code::kInternal, "cannot write {}: {}", path, std::strerror(errno));
  const auto written = ::write(file, text.data(), text.size());
  ::close(file);
  auto secret = std::unique_ptr<SecretFile>(new SecretFile(path));
  if (written == static_cast<ssize_t>(text.size())) return secret;
  return Fail(Code::kInternal, "cannot write all of {}", path);
}

SecretFile::~SecretFile() { ::unlink(path.c_str()); }

Result<MemoryFile> MemoryFile::Make(std::string_view text) {
  FileDescriptor file(::memfd_create("sf", MFD_CLOEXEC));
  if (file.get() < 0 || ::fchmod(file.get(), S_IRUSR | S_IWUSR) != 0 ||
      !WriteAll(file.get(), text) || ::lseek(file.get(), 0, SEEK_SET) != 0) {
    return FailErrno("make", "a file in memory");
  }
  return MemoryFile(std::move(file));
}

std::string MemoryFile::Path() const {
  std::error_code ignored;
  return fmt::format("{}/fd/{}", std::filesystem::canonical("/proc/self", ignored).string(),
                     file_.get());
}

Result<Pipe> MakePipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return FailErrno("make", "a pipe");
  ::fcntl(ends[1], F_SETPIPE_SZ, 1 << 20);
  return Pipe{FileDescriptor(ends[0]), FileDescriptor(ends[1])};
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

Result<std::unique_ptr<Program>> Program::Start(const std::vector<std::string>& words, int input,
                                                int output) {
  std::vector<std::string> copies = words;
  std::vector<char*> arguments;
  for (std::string& word : copies) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  // sf ignores SIGPIPE, which the program would inherit.
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGPIPE);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  posix_spawn_file_actions_t streams;
  ::posix_spawn_file_actions_init(&streams);
  if (input >= 0) ::posix_spawn_file_actions_adddup2(&streams, input, STDIN_FILENO);
  if (output >= 0) ::posix_spawn_file_actions_adddup2(&streams, output, STDOUT_FILENO);
  pid_t process = 0;
  const int error =
      ::posix_spawnp(&process, arguments.front(), &streams, &attributes, arguments.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&streams);
  if (error != 0) {
    return Fail(Code::kInternal, "cannot start {}: {}", words.front(), std::strerror(error));
  }
  return std::make_unique<Program>(process);
}

Program::~Program() {
  if (process_ == 0) return;
  ::kill(process_, SIGTERM);
  ::waitpid(process_, nullptr, 0);
}

Result<int> Program::Wait(const std::function<Result<void>()>& check) {
  constexpr int kCheckMs = 100;
  const FileDescriptor ended(static_cast<int>(::syscall(SYS_pidfd_open, process_, 0)));
  int status = 0;
  while (::waitpid(process_, &status, WNOHANG) == 0) {
    TRY(check());
    pollfd readable = {.fd = ended.get(), .events = POLLIN, .revents = 0};
    ::poll(&readable, 1, kCheckMs);
  }
  process_ = 0;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

Result<int> RunProgram(const std::vector<std::string>& words) {
  return TRY(Program::Start(words))->Wait();
}

namespace {

constexpr char kViewer[] = "remote-viewer";

}  // namespace

Result<void> FindViewer(ApiClient& /*client*/, const Arguments& given, nlohmann::json& /*body*/) {
  const char* const path = std::getenv("PATH");
  std::istringstream folders(path == nullptr ? "" : path);
  for (std::string folder; std::getline(folders, folder, ':');) {
    if (::access((folder + "/" + kViewer).c_str(), X_OK) == 0) return {};
  }
  return Fail(Code::kInternal,
              "{} is not installed (Debian has it in virt-viewer); `sf instance vdiconsolefile {}`"
              " writes the file for one elsewhere",
              kViewer, Text(given, "instance"));
}

Result<void> OpenViewer(ApiClient& /*client*/, const Arguments& /*given*/,
                        const std::string& answer) {
  const auto file = TRY(SecretFile::Write(answer, ".vv"));
  if (TRY(RunProgram({kViewer, file->path})) == 0) return {};
  return Fail(Code::kInternal, "{} ended badly", kViewer);
}

}  // namespace sf::cli
