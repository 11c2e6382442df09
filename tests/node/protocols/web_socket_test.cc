// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/web_socket.h"

#include "node/base/text.h"
#include "node/protocols/socket_stream.h"
#include "tests/catch.h"

namespace sf {
namespace {

using Arrival = ByteStream::Arrival;
using Catch::Matchers::Contains;

/// A stream in memory, which takes at most `room` bytes at once.
class Memory : public ByteStream {
 public:
  struct Content {
    std::string arrived;
    std::string sent;
    std::size_t room = 1 << 20;
    bool ended = false;
  };
  explicit Memory(Content& content) : content_(content) {}

  int descriptor() const override { return -1; }
  Result<Arrival> Read(std::string& bytes) override {
    if (content_.arrived.empty()) return content_.ended ? Arrival::kEnd : Arrival::kNothing;
    bytes += std::exchange(content_.arrived, {});
    return Arrival::kBytes;
  }
  Result<std::size_t> Write(std::string_view bytes) override {
    const std::size_t count = std::min(bytes.size(), content_.room);
    content_.sent += bytes.substr(0, count);
    content_.room -= count;
    return count;
  }
  Result<bool> End(std::string_view) override { return true; }

 private:
  Content& content_;
};

struct Peer {
  explicit Peer(WebSocket::Side side) : socket(std::make_unique<Memory>(content), side) {}
  std::string Read() {
    std::string bytes;
    last = socket.Read(bytes);
    return bytes;
  }

  Memory::Content content;
  WebSocket socket;
  Result<Arrival> last = Arrival::kNothing;
};

/// Moves what one side has sent to the other.
void Carry(Peer& from, Peer& to) { to.content.arrived += std::exchange(from.content.sent, {}); }

}  // namespace

TEST_CASE("WebSocket: the accept key is that of RFC 6455, section 1.3") {
  CHECK(WebSocket::AcceptKey("dGhlIHNhbXBsZSBub25jZQ==") == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
  CHECK(WebSocket::MakeKey().size() == 24);
  CHECK(WebSocket::MakeKey() != WebSocket::MakeKey());
}

TEST_CASE("WebSocket: a long masked frame may be cut anywhere") {
  const std::size_t piece = GENERATE(1U, 3U, 13U, 4099U);
  constexpr std::string_view kMask = "\x01\x80\xff\x55";
  std::string plain(65536, '\0');
  std::string frame = std::string("\x82\xff\0\0\0\0\0\x01\0\0", 10).append(kMask);
  for (std::size_t i = 0; i < plain.size(); ++i) {
    plain[i] = static_cast<char>(i % 251);
    frame += static_cast<char>(plain[i] ^ kMask[i % 4]);
  }
  Peer server(WebSocket::Side::kServer);
  std::string read;
  for (std::size_t at = 0; at < frame.size(); at += piece) {
    server.content.arrived = frame.substr(at, piece);
    read += server.Read();
  }
  const bool is_whole = read == plain;
  CHECK(is_whole);
}

TEST_CASE("WebSocket: a head with a wrong length is refused") {
  using namespace std::string_literals;
  // These are a long ping, a ping in parts, two lengths in too many bytes, and a negative length.
  const std::string head = GENERATE("\x89\x7e\x01\0"s, "\x09\0"s, "\x82\x7e\0\x7d"s,
                                    "\x82\x7f\0\0\0\0\0\0\xff\xff"s, "\x82\x7f\x80\0\0\0\0\0\0\0"s);
  Peer client(WebSocket::Side::kClient);
  client.content.arrived = head;
  client.Read();
  REQUIRE_FALSE(client.last);
  CHECK(client.last.error().code == Code::kInvalid);
}

TEST_CASE("WebSocket: bytes pass in both directions, whatever their number") {
  Peer server(WebSocket::Side::kServer);
  Peer client(WebSocket::Side::kClient);
  for (const std::size_t size : {1U, 125U, 126U, 4096U, 32768U}) {
    std::string bytes(size, '\0');
    for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(i * 7);
    for (auto [from, to] : {std::pair(&client, &server), std::pair(&server, &client)}) {
      REQUIRE(from->socket.Write(bytes).value() == size);
      Carry(*from, *to);
      CHECK(to->Read() == bytes);
      CHECK(to->last == Arrival::kBytes);
      CHECK(to->Read().empty());
      CHECK(to->last == Arrival::kNothing);
    }
  }
}

TEST_CASE("WebSocket: a frame may arrive in pieces, and text counts as bytes") {
  Peer server(WebSocket::Side::kServer);
  // RFC 6455, section 5.7: a masked text message with "Hello".
  const std::string hello("\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58", 11);
  std::string read;
  for (const char byte : hello) {
    server.content.arrived = byte;
    read += server.Read();
  }
  CHECK(read == "Hello");
}

TEST_CASE("WebSocket: a slow reader gets everything once") {
  Peer server(WebSocket::Side::kServer);
  server.content.room = 3;
  CHECK(server.socket.Write("some bytes").value() == 0);
  server.content.room = 1 << 20;
  CHECK(server.socket.Write("some bytes").value() == 10);
  Peer client(WebSocket::Side::kClient);
  Carry(server, client);
  CHECK(client.Read() == "some bytes");
}

TEST_CASE("WebSocket: answers pings") {
  Peer client(WebSocket::Side::kClient);
  client.content.arrived = std::string("\x89\x02hi", 4);
  CHECK(client.Read().empty());
  Peer server(WebSocket::Side::kServer);
  CHECK(client.content.sent.substr(0, 2) == "\x8a\x82");  // a masked pong with 2 bytes
}

TEST_CASE("WebSocket: one direction can end before the other, and an error has its reason") {
  Peer server(WebSocket::Side::kServer);
  Peer client(WebSocket::Side::kClient);
  REQUIRE(client.socket.End().value());
  Carry(client, server);
  server.Read();
  server.Read();
  CHECK(server.last == Arrival::kEnd);
  REQUIRE(server.socket.Write("the rest").value() == 8);
  REQUIRE(server.socket.End("port 22: Connection refused").value());
  Carry(server, client);
  CHECK(client.Read() == "the rest");
  client.Read();
  REQUIRE_FALSE(client.last);
  CHECK(client.last.error().message == "port 22: Connection refused");
}

TEST_CASE("WebSocket: a long reason is cut between two characters") {
  Peer server(WebSocket::Side::kServer);
  Peer client(WebSocket::Side::kClient);
  std::string why = "x";
  while (why.size() < 200) why += "\xc3\xa4";
  REQUIRE(server.socket.End(why).value());
  Carry(server, client);
  client.Read();
  client.Read();
  REQUIRE_FALSE(client.last);
  CHECK(client.last.error().message == why.substr(0, 123));
}

TEST_CASE("WebSocket: a stream without a close frame was interrupted, and others are refused") {
  Peer server(WebSocket::Side::kServer);
  server.content.ended = true;
  server.Read();
  REQUIRE_FALSE(server.last);
  CHECK_THAT(server.last.error().message, Contains("interrupted"));
  // Without a mask, with a reserved bit, and no frame at all.
  for (const char* bytes : {"\x82\x01x", "\xc2\x81\x01\x02\x03\x04x", "GET / HTTP/1.1\r\n"}) {
    Peer other(WebSocket::Side::kServer);
    other.content.arrived = bytes;
    other.Read();
    REQUIRE_FALSE(other.last);
    CHECK_THAT(other.last.error().message, Contains("violated the WebSocket protocol"));
  }
}

TEST_CASE(
    "WebSocket: a client that reads nothing gets the answers to its first and its last ping") {
  Peer server(WebSocket::Side::kServer);
  server.content.room = 0;
  for (char payload = 'a'; payload <= 'z'; ++payload) {
    server.content.arrived = std::string("\x89\x81\0\0\0\0", 6) + payload;
    CHECK(server.Read().empty());
  }
  server.content.room = 1000;
  REQUIRE(server.socket.Write(""));
  CHECK(server.content.sent == "\212\001a\212\001z");
}

}  // namespace sf
