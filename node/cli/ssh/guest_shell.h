// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <future>
#include <memory>
#include <string>

#include "node/cli/files/file_tree.h"
#include "node/cli/ssh/ssh_session.h"

namespace sf::cli {

/// Runs several scripts in one shell of a guest, and so with one login. A script that arrives only
/// in part does not run.
class GuestShell {
 public:
  static Result<std::unique_ptr<GuestShell>> Start(SshSession& ssh);

  /// Returns the output of `script`. Returns kConflict if the script ends the shell.
  Result<std::string> Ask(const std::string& script);
  /// Runs the last script, which reads `input`. Returns its exit status.
  Result<int> Finish(const std::string& script, const ByteSource& input);

 private:
  Result<std::string> Exchange(const std::string& script);

  std::string end_of_answer_;
  std::shared_future<Result<int>> status_;
  FileDescriptor to_, from_;  // They are closed first, which ends the shell.
};

}  // namespace sf::cli
