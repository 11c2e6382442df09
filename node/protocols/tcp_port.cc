// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/tcp_port.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <system_error>

namespace sf {
namespace {

using AddressInfo = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

/// Null if `address` is not numeric.
AddressInfo InfoOf(const std::string& address, int port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) {
    found = nullptr;
  }
  return {found, &freeaddrinfo};
}

}  // namespace

bool IsPortFree(const std::string& address, int port) {
  const AddressInfo info = InfoOf(address, port);
  if (!info) return true;
  const int descriptor = socket(info->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return true;
  // Like QEMU: old connections that still linger do not count.
  const int reuse = 1;
  setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
  const bool taken = bind(descriptor, info->ai_addr, info->ai_addrlen) != 0 && errno == EADDRINUSE;
  close(descriptor);
  return !taken;
}

Result<FileDescriptor> ConnectTcp(const std::string& address, std::uint16_t port) {
  const AddressInfo info = InfoOf(address, port);
  if (!info) return Fail(Code::kInvalid, "{} is not an IP address", address);
  FileDescriptor socket(::socket(info->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int attempts = 3;  // 15 s; by default it is two minutes until a silent host is given up
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_SYNCNT, &attempts, sizeof attempts);
  // A piece of a stream must not wait for the delayed acknowledgement of the one before.
  const int on = 1;
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (socket.get() >= 0 &&
      (::connect(socket.get(), info->ai_addr, info->ai_addrlen) == 0 || errno == EINPROGRESS)) {
    return socket;
  }
  return Fail(Code::kUnavailable, "{} port {}: {}", address, port,
              std::generic_category().message(errno));
}

}  // namespace sf
