// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/socket_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "node/base/descriptor_flags.h"

namespace sf {
namespace {

constexpr std::size_t kReadSize = 32 * 1024;

bool WouldWait() { return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR; }

}  // namespace

std::unexpected<Error> SocketStream::Failure(int error) {
  // EPIPE follows a regular end, or an error that was reported before.
  if (error != EPIPE) broken_by_ = error;
  return Fail(Code::kUnavailable, "{}{}{}", name_, name_.empty() ? "" : ": ",
              std::generic_category().message(error));
}

Result<ByteStream::Arrival> SocketStream::Read(std::string& bytes) {
  if (!first_.empty()) {
    bytes += std::exchange(first_, {});
    return Arrival::kBytes;
  }
  std::array<char, kReadSize> received;
  const ssize_t count = ::recv(socket_.get(), received.data(), received.size(), 0);
  if (count > 0) {
    bytes.append(received.data(), static_cast<std::size_t>(count));
    return Arrival::kBytes;
  }
  if (count == 0 && broken_by_ != 0) return Failure(broken_by_);
  if (count == 0) return Arrival::kEnd;
  if (WouldWait()) return Arrival::kNothing;
  return Failure(errno);
}

Result<std::size_t> SocketStream::Write(std::string_view bytes) {
  if (bytes.empty()) return 0;
  const ssize_t count = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (count >= 0) return static_cast<std::size_t>(count);
  if (WouldWait()) return 0;
  return Failure(errno);
}

// The kernel accepts an empty message only on a connection that is complete.
Result<bool> SocketStream::IsConnected() {
  if (::send(socket_.get(), "", 0, MSG_NOSIGNAL) == 0) return true;
  if (WouldWait()) return false;
  return Failure(errno);
}

Result<bool> SocketStream::End(std::string_view /*why*/) {
  // The kernel gives up an attempt to connect if the socket is shut down before it succeeds.
  const auto connected = IsConnected();
  if (connected && !*connected) return false;
  ::shutdown(socket_.get(), SHUT_WR);
  return true;
}

Result<std::pair<FileDescriptor, FileDescriptor>> MakeSocketPair() {
  std::array<int, 2> ends = {};
  if (::socketpair(AF_UNIX, SOCK_STREAM | kSocketCloseOnExec, 0, ends.data()) != 0) {
    return Fail(Code::kInternal, "cannot create a pair of sockets: {}",
                std::generic_category().message(errno));
  }
  for (const int end : ends) NonBlocking(CloseOnExec(end));
  return std::pair(FileDescriptor(ends[0]), FileDescriptor(ends[1]));
}

void KeepAlive(int socket) {
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
#ifdef TCP_KEEPIDLE
  const int idle_s = 30;
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
#endif
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

}  // namespace sf
