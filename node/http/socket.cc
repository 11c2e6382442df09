// SPDX-License-Identifier: Apache-2.0
#include "node/http/socket.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include <netdb.h>

#include <memory>

#include "node/base/address_block.h"

namespace sf::http {
namespace {

constexpr std::size_t kReadSize = 16 * 1024;

/// The first byte of every TLS connection: a handshake record.
constexpr char kTlsHandshake = 0x16;

/// Converts the result of a socket call, and errno. `wait` is the state if it would block.
Progress ToProgress(ssize_t count, Progress::State wait) {
  if (count >= 0) return {Progress::State::kDone, static_cast<std::size_t>(count)};
  if (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR) return {wait};
  return {Progress::State::kFailed, 0, std::strerror(errno)};
}

Progress Receive(int descriptor, char* bytes, std::size_t size, int flags) {
  const Progress done =
      ToProgress(::recv(descriptor, bytes, size, flags), Progress::State::kWaitsToRead);
  const bool ended = done.state == Progress::State::kDone && done.bytes == 0;
  return ended ? Progress{Progress::State::kEnded} : done;
}

Progress Send(int descriptor, std::string_view bytes) {
  return ToProgress(::send(descriptor, bytes.data(), bytes.size(), MSG_NOSIGNAL),
                    Progress::State::kWaitsToWrite);
}

std::string PeerOf(int descriptor) {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  if (::getpeername(descriptor, reinterpret_cast<sockaddr*>(&peer), &size) != 0) return {};
  return IpAddressOf(reinterpret_cast<const sockaddr&>(peer));
}

constexpr int kBacklog = 4096;  // If a flood fills it, others cannot connect.

}  // namespace

Socket::Socket(int descriptor) : descriptor_(descriptor), remote_address_(PeerOf(descriptor)) {
  // Otherwise an answer waits up to 40 ms for the peer's delayed acknowledgement.
  const int on = 1;
  ::setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

Socket::~Socket() {
  if (tls_) tls_->End();
  ::close(descriptor_);
}

Result<bool> Socket::Greet(const TlsServer& tls, Deadline deadline) {
  using State = Progress::State;
  Progress done;
  if (!tls_) {
    char first = 0;
    done = Receive(descriptor_, &first, sizeof first, MSG_PEEK);
    if (done.state == State::kDone && first != kTlsHandshake) {
      return Fail(Code::kInvalid, "this port only accepts HTTPS: use https://, not http://");
    }
    if (done.state == State::kDone) tls_ = tls.Accept(descriptor_);
  }
  for (;;) {
    if (tls_) done = tls_->Handshake();
    if (done.state == State::kDone) return true;
    if (done.state == State::kWaitsToRead && std::chrono::steady_clock::now() < deadline) {
      return false;
    }
    const Result<void> waited = Wait(done, "TLS handshake", deadline);
    if (!waited) return Fail(Code::kUnavailable, "{}", waited.error().message);
  }
}

Result<bool> Socket::Read(std::string& buffer) {
  std::array<char, kReadSize> bytes;
  const Progress done = tls_ ? tls_->Read(bytes.data(), bytes.size())
                             : Receive(descriptor_, bytes.data(), bytes.size(), 0);
  if (done.state == Progress::State::kWaitsToRead) return false;
  TRY(Ended(done, "read"));
  buffer.append(bytes.data(), done.bytes);
  return true;
}

Result<void> Socket::AwaitInput(Deadline deadline) {
  if (HasBuffered()) return {};
  return Wait({Progress::State::kWaitsToRead}, "read", deadline);
}

Result<std::size_t> Socket::Write(std::string_view bytes) {
  std::size_t sent = 0;
  while (sent < bytes.size()) {
    const std::string_view rest = bytes.substr(sent);
    const Progress done = tls_ ? tls_->Write(rest) : Send(descriptor_, rest);
    if (done.state == Progress::State::kWaitsToWrite) break;
    TRY(Ended(done, "write"));
    sent += done.bytes;
  }
  return sent;
}

Result<void> Socket::WriteAll(std::string_view bytes, Deadline deadline) {
  for (;;) {
    bytes.remove_prefix(TRY(Write(bytes)));
    if (bytes.empty()) return {};
    TRY(Wait({Progress::State::kWaitsToWrite}, "write", deadline));
  }
}

void Socket::EndWriting() {
  if (tls_) tls_->End();
  ::shutdown(descriptor_, SHUT_WR);
}

void Socket::StopReading() { ::shutdown(descriptor_, SHUT_RD); }

// Reading never waits to write, and writing never waits to read: renegotiation is disabled, and
// only a peer that requests new keys and does not read them could cause that.
Result<void> Socket::Ended(const Progress& progress, const char* operation) {
  using State = Progress::State;
  if (progress.state == State::kDone) return {};
  if (progress.state == State::kEnded) {
    return Fail(Code::kUnavailable, "the peer closed the connection");
  }
  return Fail(Code::kUnavailable, "{}: {}", operation, progress.cause);
}

Result<void> Socket::Wait(const Progress& progress, const char* operation, Deadline deadline) {
  using State = Progress::State;
  const bool waits =
      progress.state == State::kWaitsToRead || progress.state == State::kWaitsToWrite;
  if (!waits) return Ended(progress, operation);
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  const short events = progress.state == State::kWaitsToRead ? POLLIN : POLLOUT;
  pollfd entry{.fd = descriptor_, .events = events, .revents = 0};
  // Checked before each wait, so that a peer that is never silent for long is cut off as well.
  const int ready = left.count() <= 0 ? 0 : ::poll(&entry, 1, static_cast<int>(left.count()));
  if (ready == 0) return Fail(Code::kTimeout, "timed out waiting for the peer");
  return {};  // The next call on the socket reports an error or hang-up.
}

Result<FileDescriptor> ListenOn(const std::string& address, int port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) {
    return Fail(Code::kInvalid, "cannot listen on '{}' port {}: invalid IP address or port",
                address, port);
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);

  FileDescriptor listener(
      ::socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP));
  const int on = 1;
  // Otherwise a restarted daemon waits a minute until its old connections are forgotten.
  ::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  // Otherwise "::" also takes the IPv4 port, and listening on 0.0.0.0 fails.
  if (found->ai_family == AF_INET6) {
    ::setsockopt(listener.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  }
  if (listener.get() < 0 || ::bind(listener.get(), found->ai_addr, found->ai_addrlen) != 0 ||
      ::listen(listener.get(), kBacklog) != 0) {
    return Fail(Code::kUnavailable, "cannot listen on {} port {}: {}", address, port,
                std::strerror(errno));
  }
  return listener;
}

int BoundPort(const FileDescriptor& listener) {
  sockaddr_storage bound{};
  socklen_t size = sizeof bound;
  if (::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&bound), &size) != 0) return 0;
  return ntohs(bound.ss_family == AF_INET6
                   ? reinterpret_cast<const sockaddr_in6*>(&bound)->sin6_port
                   : reinterpret_cast<const sockaddr_in*>(&bound)->sin_port);
}

}  // namespace sf::http
