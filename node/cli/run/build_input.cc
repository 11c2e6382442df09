// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/build_input.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <utility>

#include "node/cli/files/file_tree.h"
#include "node/cli/run/output_relay.h"
#include "node/cli/ssh/program.h"

namespace sf::cli {

BuildInput::BuildInput() {
  struct stat status = {};
  if (::fstat(STDIN_FILENO, &status) != 0 || ::isatty(STDIN_FILENO) == 1) return;
  kind_ = S_ISREG(status.st_mode) ? Kind::kFile : Kind::kStream;
  if (kind_ != Kind::kFile) return;
  offset_ = ::lseek(STDIN_FILENO, 0, SEEK_CUR);
  digest_ = DigestOfRest();
}

std::optional<std::string> BuildInput::DigestOfRest() const {
  ContentDigest digest;
  std::string piece(std::size_t{128} << 10, '\0');
  for (off_t at = offset_;;) {
    const ssize_t count = ::pread(STDIN_FILENO, piece.data(), piece.size(), at);
    if (count < 0) return std::nullopt;
    if (count == 0) return at == offset_ ? "" : digest.Finish();
    digest.Add({piece.data(), static_cast<std::size_t>(count)});
    at += count;
  }
}

std::optional<std::string> BuildInput::Expected() const {
  constexpr int kFirstByteMs = 300;
  if (kind_ != Kind::kStream) return digest_;
  pollfd readable = {.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  if (::poll(&readable, 1, kFirstByteMs) <= 0) return std::nullopt;
  int waiting = 0;
  return ::ioctl(STDIN_FILENO, FIONREAD, &waiting) == 0 && waiting > 0 ? std::nullopt : digest_;
}

Result<int> BuildInput::Open() {
  if (kind_ == Kind::kFile) digest_ = DigestOfRest();
  if (kind_ != Kind::kStream) return STDIN_FILENO;
  Pipe pipe = TRY(MakePipe());
  relayed_ = std::move(pipe.from);
  has_passed_ = std::async(std::launch::async, [this, to = std::move(pipe.to)]() mutable {
    const FileDescriptor closed_afterwards = std::move(to);
    OutputRelay relay(closed_afterwards.get());
    (void)relay.Copy(STDIN_FILENO, [this]() -> Result<void> {
      return has_ended_ ? Fail(Code::kConflict, "the command has exited") : Result<void>();
    });
    return relay.has_read();
  });
  return relayed_.get();
}

std::optional<std::string> BuildInput::Close() {
  has_ended_ = true;
  relayed_ = FileDescriptor();
  if (kind_ == Kind::kStream && has_passed_.get()) return std::nullopt;
  if (kind_ == Kind::kFile && DigestOfRest() != digest_) return std::nullopt;
  return digest_;
}

}  // namespace sf::cli
