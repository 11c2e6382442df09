// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/dialogue.h"

#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "node/base/descriptor_flags.h"
#include "node/base/uuid.h"

namespace sf::cli {

Result<std::unique_ptr<Dialogue>> Dialogue::Start(const std::vector<std::string>& ssh_words) {
  Pipe input = TRY(MakePipe());
  Pipe output = TRY(MakePipe());
  Pipe errors = TRY(MakePipe());
  auto dialogue = std::make_unique<Dialogue>();
  dialogue->ssh_ = TRY(Program::Start(ssh_words, input.from.get(), output.to.get(),
                                      Program::Group::kShielded, errors.to.get()));
  dialogue->to_ = std::move(input.to);
  dialogue->from_ = std::move(output.from);
  dialogue->errors_from_ = std::move(errors.from);
  NonBlocking(dialogue->to_.get());
  return dialogue;
}

void Dialogue::ReadErrors() {
  std::array<char, 4096> bytes;
  const ssize_t count = ::read(errors_from_.get(), bytes.data(), bytes.size());
  if (count <= 0) {
    errors_from_ = FileDescriptor();
  } else if (errors_.size() < bytes.size()) {
    errors_.append(bytes.data(), static_cast<std::size_t>(count));
  }
}

Result<bool> Dialogue::Exchange(std::string_view request, std::string_view mark, const Check& check,
                                const Sink& sink) {
  constexpr std::size_t kLongestAnswer = 8 << 20;
  constexpr int kCheckMs = 100;
  std::array<char, 64 << 10> bytes;
  answer_.clear();
  while (!answer_.ends_with(mark)) {
    TRY(check());
    if (answer_.size() > kLongestAnswer)
      return Fail(Code::kConflict, "the guest's response is too long");
    std::array<pollfd, 3> ends = {
        {{.fd = from_.get(), .events = POLLIN, .revents = 0},
         {.fd = request.empty() ? -1 : to_.get(), .events = POLLOUT, .revents = 0},
         {.fd = errors_from_.get(), .events = POLLIN, .revents = 0}}};
    if (::poll(ends.data(), ends.size(), kCheckMs) <= 0) continue;
    if (ends[2].revents != 0) {
      ReadErrors();
    } else if (ends[0].revents != 0) {
      const ssize_t count = ::read(from_.get(), bytes.data(), bytes.size());
      if (count <= 0) return false;
      answer_.append(bytes.data(), static_cast<std::size_t>(count));
      if (!sink || answer_.size() <= mark.size()) continue;
      const std::size_t ready = answer_.size() - mark.size();
      if (!sink(std::string_view(answer_).substr(0, ready))) return false;
      answer_.erase(0, ready);
    } else {
      const ssize_t count = ::write(to_.get(), request.data(), request.size());
      if (count < 0 && errno != EAGAIN) return false;
      if (count > 0) request.remove_prefix(static_cast<std::size_t>(count));
    }
  }
  answer_.resize(answer_.size() - mark.size());
  return true;
}

Result<bool> Dialogue::Ask(std::string_view request, std::string_view bytes, const Check& check,
                           const Sink& sink) {
  const std::string mark = RandomHex(8);
  return Exchange(fmt::format("{} {}\n", mark, request).append(bytes), mark, check, sink);
}

void Dialogue::Finish(std::chrono::seconds longest) {
  to_ = FileDescriptor();
  (void)ssh_->Wait(TimeLimit(longest));
}

}  // namespace sf::cli
