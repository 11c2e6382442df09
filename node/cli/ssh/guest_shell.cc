// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/guest_shell.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "node/base/uuid.h"

namespace sf::cli {

Result<std::unique_ptr<GuestShell>> GuestShell::Start(SshSession& ssh) {
  Pipe input = TRY(MakePipe());
  Pipe output = TRY(MakePipe());
  auto shell = std::make_unique<GuestShell>();
  shell->end_of_answer_ = RandomHex(8);
  shell->to_ = std::move(input.to);
  shell->from_ = std::move(output.from);
  Pipe ends{std::move(input.from), std::move(output.to)};
  shell->status_ = std::async(std::launch::async, [&ssh, held = std::move(ends)]() mutable {
    const Pipe own = std::move(held);  // Closing them ends a read or a write that waits.
    return ssh.Run("exec sh", {.input = own.from.get(), .output = own.to.get()});
  });
  return shell;
}

Result<std::string> GuestShell::Ask(const std::string& script) {
  return Exchange(fmt::format("{}\nprintf {}", script, end_of_answer_));
}

// A shell may read ahead, so the input waits until the script has begun.
Result<int> GuestShell::Finish(const std::string& script, const ByteSource& input) {
  TRY(Exchange(fmt::format("printf {}\n{{\n{}\n}} >&2\nexit", end_of_answer_, script)));
  bool is_refused = false;
  const auto sent = input([&](std::string_view bytes) -> Result<void> {
    is_refused = !WriteAll(to_.get(), bytes);
    return is_refused ? Fail(Code::kConflict, "the guest stopped accepting data") : Result<void>();
  });
  to_ = FileDescriptor();
  from_ = FileDescriptor();
  if (!sent && (!is_refused || status_.get() == 0)) return std::unexpected(sent.error());
  return status_.get();
}

// The shell reads up to the closing brace before it runs anything.
Result<std::string> GuestShell::Exchange(const std::string& script) {
  const std::size_t longest = (64 << 10) + 32 * script.size();
  WriteAll(to_.get(), "{\n" + script + "\n}\n");  // After a failure, the answer ends too.
  std::string answer;
  std::array<char, 16 << 10> piece{};
  while (!answer.ends_with(end_of_answer_)) {
    if (answer.size() > longest) return Fail(Code::kConflict, "the guest's response is too long");
    const ssize_t count = ::read(from_.get(), piece.data(), piece.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) {
      const Result<int>& status = status_.get();
      if (!status) return std::unexpected(status.error());
      return Fail(Code::kConflict, "the copy failed");
    }
    answer.append(piece.data(), static_cast<std::size_t>(count));
  }
  answer.resize(answer.size() - end_of_answer_.size());
  return answer;
}

}  // namespace sf::cli
