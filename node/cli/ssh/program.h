// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/output/terminal.h"

namespace sf::cli {

/// No program starts while the result lives. Hold it from the making of a descriptor until
/// CloseOnExec(), so that the program of another thread cannot inherit the descriptor.
std::unique_lock<std::mutex> HoldProgramStarts();

struct Pipe {
  FileDescriptor from, to;
};
Result<Pipe> MakePipe();

/// Waits while `descriptor` is full. After a failure, errno has the cause.
bool WriteAll(int descriptor, std::string_view bytes);

/// Returns whether `descriptor` is the terminal of sf, and another process group has it now.
bool IsInBackgroundOf(int descriptor);

/// Runs a program of the PATH. It is ended with this object.
class Program {
 public:
  /// A program that is kApart gets no signal that is sent to the process group of sf. One
  /// that is kShielded is in that group, so it can read the terminal, but blocks SIGINT and
  /// SIGTERM.
  enum class Group { kOfSf, kApart, kShielded };

  /// It has the standard streams of sf, unless `input`, `output` or `errors` are descriptors.
  static Result<std::unique_ptr<Program>> Start(const std::vector<std::string>& words,
                                                int input = -1, int output = -1,
                                                Group group = Group::kOfSf, int errors = -1);
  Program(pid_t process, int end_signal) : process_(process), end_signal_(end_signal) {}
  ~Program();
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  /// Returns its exit status, or 128 and the signal that ended it, like a shell. An error of
  /// `check` ends the wait.
  Result<int> Wait(const std::function<Result<void>()>& check = &HeldInterruption::Check);
  bool HasEnded() const;

 private:
  pid_t process_;
  const int end_signal_;
  std::future<void> ended_;
};

/// Finds a program as a shell does. The result is empty if there is none.
std::filesystem::path FindProgram(const std::string& name);

/// Runs a program with this terminal, and waits for its end.
Result<int> RunProgram(const std::vector<std::string>& words);

/// Returns a check that fails when a guest has had this much time, from now, to answer.
std::function<Result<void>()> TimeLimit(std::chrono::seconds time);

/// Remembers argv[0] for OwnPath(). Call it before a thread starts.
void SetOwnName(const char* name);

/// Returns the absolute path of this program, or "sf" if it cannot be found.
std::string OwnPath();

}  // namespace sf::cli
