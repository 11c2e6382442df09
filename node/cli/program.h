// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"
#include "node/cli/api_client.h"
#include "node/cli/terminal.h"
#include "node/cli/verb.h"

namespace sf::cli {

/// A temporary file that only this user can read. It is deleted with this object, if no program has
/// done so.
class SecretFile {
 public:
  static Result<std::unique_ptr<SecretFile>> Write(const std::string& text,
                                                   const std::string& ending);
  ~SecretFile();
  SecretFile(const SecretFile&) = delete;
  SecretFile& operator=(const SecretFile&) = delete;

  const std::string path;

 private:
  explicit SecretFile(std::string name) : path(std::move(name)) {}
};

/// A file that is only in memory, so that nothing is left however sf ends. Only this user can read
/// it.
class MemoryFile {
 public:
  static Result<MemoryFile> Make(std::string_view text = {});

  /// Its position is the beginning of the file, until a program reads from it.
  int descriptor() const { return file_.get(); }
  /// Other programs open it by this path. ssh closes the descriptors that it inherits.
  std::string Path() const;

 private:
  explicit MemoryFile(FileDescriptor file) : file_(std::move(file)) {}

  FileDescriptor file_;
};

struct Pipe {
  FileDescriptor from, to;
};
Result<Pipe> MakePipe();

/// Waits while `descriptor` is full. After a failure, errno has the cause.
bool WriteAll(int descriptor, std::string_view bytes);

/// A program of the PATH. It is ended with this object.
class Program {
 public:
  /// It has the standard streams of sf, unless `input` or `output` are descriptors.
  static Result<std::unique_ptr<Program>> Start(const std::vector<std::string>& words,
                                                int input = -1, int output = -1);
  explicit Program(pid_t process) : process_(process) {}
  ~Program();
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  /// Returns its exit status, or 128 and the signal that ended it, like a shell. An error of
  /// `check` ends the wait.
  Result<int> Wait(const std::function<Result<void>()>& check = &HeldInterruption::Check);

 private:
  pid_t process_;
};

/// Runs a program with this terminal, and waits for its end.
Result<int> RunProgram(const std::vector<std::string>& words);

/// An error unless remote-viewer is on the PATH. Checked first, because each console file from the
/// server has a new password and invalidates the previous one.
Result<void> FindViewer(ApiClient& client, const Arguments& given, nlohmann::json& body);

/// Opens the viewer with `answer`, a console file, and waits until it is closed.
Result<void> OpenViewer(ApiClient& client, const Arguments& given, const std::string& answer);

}  // namespace sf::cli
