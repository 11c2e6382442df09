// SPDX-License-Identifier: Apache-2.0
#include "node/cli/tunnels/standard_streams.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <thread>

#include "node/cli/ssh/program.h"
#include "node/protocols/bell.h"
#include "node/protocols/socket_stream.h"
#include "node/protocols/tunnels.h"

namespace sf::cli {
namespace {

constexpr std::size_t kPiece = 32 * 1024;
/// A console is read this long after the end of an input that is no terminal.
constexpr int kQuietMs = 2000;

/// Returns false if `stop` becomes readable first. The poll() of macOS cannot watch a terminal.
bool AwaitStandardInput(int stop) {
  if (stop >= FD_SETSIZE) return false;
  for (;;) {
    fd_set watched;
    FD_ZERO(&watched);
    FD_SET(STDIN_FILENO, &watched);
    FD_SET(stop, &watched);
    if (::select(stop + 1, &watched, nullptr, nullptr, nullptr) > 0)
      return !FD_ISSET(stop, &watched);
    if (errno != EINTR) return false;
  }
}

/// Copies standard input to `socket` until its end, until the escape is typed, or until `stop` is
/// readable. Returns false if some of it could not be sent.
bool CopyInput(int socket, int stop, EscapeFilter* escape) {
  std::array<char, kPiece> bytes;
  while (AwaitStandardInput(stop)) {
    const ssize_t count = ::read(STDIN_FILENO, bytes.data(), bytes.size());
    if (count <= 0) break;
    const std::string_view typed(bytes.data(), static_cast<std::size_t>(count));
    if (!WriteAll(socket, escape == nullptr ? std::string(typed) : escape->Filter(typed)))
      return false;
    if (escape != nullptr && escape->ended()) break;
  }
  return true;
}

/// Copies `socket` to standard output until its end. Returns false if that cannot be written.
bool CopyOutput(int socket) {
  std::array<char, kPiece> bytes;
  for (;;) {
    const ssize_t count = ::read(socket, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return true;
    if (!WriteAll(STDOUT_FILENO, {bytes.data(), static_cast<std::size_t>(count)})) return false;
  }
}

}  // namespace

Result<void> UseStandardStreams(std::unique_ptr<ByteStream> stream, EscapeFilter* escape) {
  auto [far, near] = TRY(MakeSocketPair());
  ::fcntl(near.get(), F_SETFL, 0);  // These two loops may wait.
  const auto reason = std::make_shared<FirstCause>();
  Tunnels tunnels(MakePollWatcher());
  tunnels.Add(MakeLocalEnd(std::move(far), std::bind_front(&FirstCause::Set, reason)),
              std::move(stream));
  const Bell stop;
  std::thread input([&, socket = near.get()] {
    if (!CopyInput(socket, stop.descriptor(), escape))
      reason->Set("the instance did not read all of the input");
    // QEMU closes a console whose reader has ended, and the answer to the last command would be
    // lost.
    bool waits = escape != nullptr && !escape->ended();
    while (waits) {
      const std::uint64_t before = tunnels.bytes();
      pollfd stopped = {.fd = stop.descriptor(), .events = POLLIN, .revents = 0};
      waits = ::poll(&stopped, 1, kQuietMs) == 0 && tunnels.bytes() != before;
    }
    ::shutdown(socket, SHUT_WR);
  });
  const bool printed = CopyOutput(near.get());
  if (!printed && errno != EPIPE)
    reason->Set(fmt::format("standard output: {}", std::strerror(errno)));
  // A guest that sends no more may still read.
  const bool uploads =
      printed && escape == nullptr && reason->Get().empty() && ::isatty(STDIN_FILENO) == 0;
  if (uploads) {
    ::dup2(FileDescriptor(::open("/dev/null", O_WRONLY)).get(), STDOUT_FILENO);
  } else {
    stop.Ring();
  }
  if (!printed) ::shutdown(near.get(), SHUT_RDWR);
  input.join();
  while (uploads && tunnels.open() > 0) std::this_thread::sleep_for(std::chrono::milliseconds(5));
  const std::string why = reason->Get();
  if (why.empty()) return {};
  return Fail(Code::kConflict, "{}", why);
}

Result<void> RelayStandardStreams(GreetedStream server) {
  if (!WriteAll(STDOUT_FILENO, server.greeting))
    return Fail(Code::kInternal, "standard output: {}", std::strerror(errno));
  return UseStandardStreams(std::move(server.stream), nullptr);
}

std::string EscapeFilter::Filter(std::string_view typed) {
  std::string sent;
  for (const char c : typed) {
    if (ended_) break;
    if (after_ == After::kTilde && c == '.') {
      ended_ = true;
      break;
    }
    if (after_ == After::kLineEnd && c == '~') {
      after_ = After::kTilde;
      continue;
    }
    // "~~" sends one, as with ssh.
    if (after_ == After::kTilde && c != '~') sent += '~';
    sent += c;
    after_ = c == '\r' || c == '\n' ? After::kLineEnd : After::kOther;
  }
  return sent;
}

}  // namespace sf::cli
