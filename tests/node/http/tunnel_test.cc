// SPDX-License-Identifier: Apache-2.0
// Connections that become streams of bytes.
#include <poll.h>

#include "node/protocols/http_tunnel.h"
#include "node/protocols/socket_stream.h"
#include "node/protocols/web_socket.h"
#include "tests/catch.h"
#include "tests/node/http/test_server.h"
#include "tests/waiting.h"

namespace sf::http {
namespace {

Options WithTunnels(Tunnels& tunnels) {
  Options options = TestOptions();
  options.tunnels = &tunnels;
  return options;
}

Result<HttpSwitch> Switch(const TestServer& served, const std::string& path) {
  return SwitchProtocol({.url = fmt::format("{}://127.0.0.1:{}{}", served.tls ? "https" : "http",
                                            served.server.port(), path),
                         .headers = {{"Upgrade", "websocket"}},
                         .trust = {.authorities = served.tls ? Authority().certificate : ""}});
}

/// Receives up to `size` bytes, or less at the end.
std::string Receive(ByteStream& from, std::size_t size) {
  std::string received;
  while (received.size() < size) {
    const auto arrival = from.Read(received);
    if (!arrival || *arrival == ByteStream::Arrival::kEnd) break;
    pollfd ready = {.fd = from.descriptor(), .events = POLLIN, .revents = 0};
    if (*arrival == ByteStream::Arrival::kNothing && ::poll(&ready, 1, test::kDeadlineMs) <= 0)
      break;
  }
  return received;
}

}  // namespace

TEST_CASE("HttpServer: a connection becomes a stream to the other end that the handler gives") {
  const EachTransport transport;
  auto pair = MakeSocketPair().value();
  Tunnels tunnels;
  TestServer served(WithTunnels(tunnels), [&](const Request& request) {
    if (request.Header("Upgrade").empty()) return Response{.body = "as before"};
    Response response{.status = 101, .headers = {{"X-Said", "yes"}}};
    response.tunnel = std::make_shared<Tunnel>();
    response.tunnel->target = std::make_unique<SocketStream>(std::move(pair.first), "target");
    return response;
  });
  auto answer = Switch(served, "/streams/x");
  REQUIRE(answer);
  REQUIRE(answer->stream);
  CHECK(answer->response.head.Header("x-said") == "yes");
  CHECK(answer->response.head.Header("content-length").empty());
  WebSocket client(std::move(answer->stream), WebSocket::Side::kClient);
  SocketStream target(std::move(pair.second), "target");

  REQUIRE(client.Write("question").value() == 8);
  CHECK(Receive(target, 8) == "question");
  REQUIRE(target.Write("answer").value() == 6);
  CHECK(Receive(client, 6) == "answer");

  // The connection no longer counts as one, and the server goes on.
  test::Eventually([&] { return served.server.figures().connections == 0; });
  CHECK(served.server.figures().connections == 0);
  RawClient other = served.Connect();
  other.Send("GET / HTTP/1.1\r\n\r\n");
  CHECK(other.Read().body == "as before");
  (void)target.End();
  CHECK(Receive(client, 1).empty());
}

TEST_CASE("SwitchProtocol: a refusal is an answer as of any call") {
  const EachTransport transport;
  Tunnels tunnels;
  TestServer served(WithTunnels(tunnels),
                    [](const Request&) { return ErrorResponse(409, "somebody else uses it"); });
  const auto answer = Switch(served, "/streams/x");
  REQUIRE(answer);
  CHECK_FALSE(answer->stream);
  CHECK(answer->response.head.status == 409);
  CHECK(answer->response.body ==
        R"({"error":"somebody else uses it","reason":"conflict","status":409})");
}

}  // namespace sf::http
