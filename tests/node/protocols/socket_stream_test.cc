// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/socket_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include "node/protocols/tcp_port.h"
#include "tests/catch.h"
#include "tests/waiting.h"

namespace sf {
namespace {

bool Awaits(int socket, short events, int milliseconds) {
  pollfd ready = {.fd = socket, .events = events, .revents = 0};
  return ::poll(&ready, 1, milliseconds) > 0;
}

/// Binds `socket` to a free port of the loopback address, and returns that port.
std::uint16_t BindToFreePort(const FileDescriptor& socket) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  REQUIRE(::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), size) == 0);
  REQUIRE(::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
  return ntohs(address.sin_port);
}

}  // namespace

TEST_CASE("SocketStream: a refused connection never reads as a regular end") {
  const FileDescriptor closed(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  SocketStream stream(ConnectTcp("127.0.0.1", BindToFreePort(closed)).value(), "port");
  REQUIRE(Awaits(stream.descriptor(), POLLOUT, test::kDeadlineMs));
  SECTION("if it is read first") {}
  SECTION("if it is written first") { CHECK_FALSE(stream.Write("x")); }
  SECTION("if it is ended first") { CHECK(stream.End() == true); }

  std::string heard;
  const auto arrival = stream.Read(heard);
  REQUIRE_FALSE(arrival);
  CHECK(arrival.error().message == "port: Connection refused");
}

TEST_CASE("SocketStream: a regular end stays one after a write has failed") {
  auto [near, far] = MakeSocketPair().value();
  SocketStream stream(std::move(near), "near");
  far = FileDescriptor();
  CHECK_FALSE(stream.Write("x"));
  std::string heard;
  CHECK(stream.Read(heard) == ByteStream::Arrival::kEnd);
}

TEST_CASE("SocketStream: the end waits until the connection is made") {
  const FileDescriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const std::uint16_t port = BindToFreePort(listener);
  REQUIRE(::listen(listener.get(), 0) == 0);

  // The queue has room for one, so the kernel lets the second one try again after a second.
  const FileDescriptor first = ConnectTcp("127.0.0.1", port).value();
  REQUIRE(Awaits(first.get(), POLLOUT, test::kDeadlineMs));
  int at_once = 0;
  socklen_t length = sizeof at_once;
  REQUIRE(::getsockopt(first.get(), IPPROTO_TCP, TCP_NODELAY, &at_once, &length) == 0);
  CHECK(at_once != 0);
  SocketStream second(ConnectTcp("127.0.0.1", port).value(), "second");
  REQUIRE_FALSE(Awaits(second.descriptor(), POLLOUT, 10));
  CHECK(second.End() == false);

  const FileDescriptor accepted(::accept(listener.get(), nullptr, nullptr));
  REQUIRE(Awaits(second.descriptor(), POLLOUT, test::kDeadlineMs));
  CHECK(second.End() == true);
  REQUIRE(Awaits(listener.get(), POLLIN, test::kDeadlineMs));
  const FileDescriptor guest(::accept(listener.get(), nullptr, nullptr));
  REQUIRE(::send(guest.get(), "hello", 5, MSG_NOSIGNAL) == 5);
  REQUIRE(Awaits(second.descriptor(), POLLIN, test::kDeadlineMs));
  std::string heard;
  CHECK(second.Read(heard) == ByteStream::Arrival::kBytes);
  CHECK(heard == "hello");
}

}  // namespace sf
