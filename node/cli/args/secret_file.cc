// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/secret_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <memory>

#include "node/base/file.h"
#include "node/base/uuid.h"
#include "node/cli/scripts/scripts.h"
#include "node/cli/ssh/program.h"

namespace sf::cli {
namespace {

bool IsPlainPath(std::string_view path) {
  return path.starts_with('/') && std::ranges::all_of(path, [](unsigned char c) {
           return std::isalnum(c) != 0 || c == '/' || c == '.' || c == '_' || c == '-';
         });
}

/// Holds the secret files of this process.
class SecretFolder {
 public:
  static Result<std::unique_ptr<SecretFolder>> Make() {
    // The first place is in memory. The last one is too, and a read-only container has it, but
    // systemd may empty it when its user logs out elsewhere.
    const char* const places[] = {std::getenv("XDG_RUNTIME_DIR"), std::getenv("TMPDIR"), "/tmp",
                                  "/dev/shm"};
    for (const char* const place : places) {
      if (place == nullptr || !IsPlainPath(place)) continue;
      std::string path = fmt::format("{}/sf-{}", place, RandomHex(8));
      if (::mkdir(path.c_str(), S_IRWXU) != 0) continue;
      auto folder = std::make_unique<SecretFolder>(std::move(path));
      TRY(folder->StartSweeper());
      return folder;
    }
    return Fail(Code::kInternal,
                "cannot create a temporary directory: set TMPDIR to a writable directory");
  }

  explicit SecretFolder(std::string path) : path_(std::move(path)) {}
  ~SecretFolder() {
    (void)RemoveAll(path_);
    WriteAll(alive_.to.get(), "done\n");
  }

  const std::string& path() const { return path_; }

 private:
  Result<void> StartSweeper() {
    Pipe pipe = TRY(MakePipe());
    sweeper_ = TRY(Program::Start({"/bin/sh", "-c", ScriptText("sweep.sh"), "sh", path_},
                                  pipe.from.get(), -1, Program::Group::kApart));
    alive_ = std::move(pipe);  // With both ends open, a write raises no SIGPIPE.
    return {};
  }

  const std::string path_;
  std::unique_ptr<Program> sweeper_;
  Pipe alive_;
};

}  // namespace

Result<SecretFile> SecretFile::Make(std::string_view text, std::string_view ending) {
  static const auto folder = SecretFolder::Make();
  if (!folder) return std::unexpected(folder.error());
  std::string path = fmt::format("{}/{}{}", (*folder)->path(), RandomHex(8), ending);
  FileDescriptor opened(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  SecretFile file(std::move(opened), std::move(path));
  if (file.descriptor() < 0 || !WriteAll(file.descriptor(), text))
    return FailErrno("write", file.path());
  return file;
}

SecretFile::~SecretFile() {
  if (file_.get() >= 0) ::unlink(path_.c_str());
}

}  // namespace sf::cli
