// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/cli/ssh/program.h"

namespace sf::cli {

/// Talks to a script in a guest through one ssh, which ends with this object. The script must read
/// a whole request before it answers.
class Dialogue {
 public:
  using Check = std::function<Result<void>()>;
  /// Takes a part of an answer, and returns whether it wants more.
  using Sink = std::function<bool(std::string_view)>;

  static Result<std::unique_ptr<Dialogue>> Start(const std::vector<std::string>& ssh_words);

  /// Sends `request`, and reads until the answer ends with `mark`. Returns false if ssh has ended
  /// before that, or if `sink` refuses. A sink gets the answer as it arrives, so that may have any
  /// size. An error of `check` ends the wait.
  Result<bool> Exchange(std::string_view request, std::string_view mark, const Check& check,
                        const Sink& sink = {});
  /// Exchanges the line "MARK REQUEST", which `bytes` follow. The mark is new each time, so no
  /// output can contain it.
  Result<bool> Ask(std::string_view request, std::string_view bytes, const Check& check,
                   const Sink& sink = {});
  /// Ends the script's input, and waits at most `longest` for ssh to end.
  void Finish(std::chrono::seconds longest);

  /// This is what the last exchange has read, without the mark.
  const std::string& answer() const { return answer_; }
  /// This is the beginning of the standard error of ssh, which must not mix with a command's.
  const std::string& errors() const { return errors_; }
  Program& ssh() { return *ssh_; }

 private:
  void ReadErrors();

  std::unique_ptr<Program> ssh_;
  FileDescriptor to_, from_, errors_from_;
  std::string answer_, errors_;
};

}  // namespace sf::cli
