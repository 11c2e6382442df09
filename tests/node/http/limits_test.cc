// SPDX-License-Identifier: Apache-2.0
// Clients that request too much, or are too slow: the effect on others.
#include <arpa/inet.h>
#include <sys/socket.h>

#include <atomic>
#include <future>

#include "tests/catch.h"
#include "tests/node/http/test_server.h"
#include "tests/waiting.h"

namespace sf::http {
namespace {

using namespace std::chrono_literals;

// More than the kernel buffers for a peer that does not read.
constexpr std::size_t kLarge = 8 << 20;

/// Each part has another number, so that a missing or repeated one shows.
const std::vector<std::string>& Parts() {
  static const std::vector<std::string> parts = [] {
    std::vector<std::string> made;
    for (std::size_t i = 0; i < kLarge / 4096; ++i) made.push_back(fmt::format("{:<4096}", i));
    return made;
  }();
  return parts;
}

Response Numbers() {
  Response response;
  BodyParts& parts = response.parts.emplace();
  parts.bytes = kLarge;
  parts.append = [next = std::size_t{0}](std::string& body) mutable { body += Parts().at(next++); };
  return response;
}

Response Answer(const Request& request) {
  if (request.path == "/numbers") return Numbers();
  return {.body = request.path == "/large" ? std::string(kLarge, 'x') : request.body};
}

struct LimitServer : TestServer {
  explicit LimitServer(Options options = TestOptions(), Handler handler = Answer)
      : TestServer(std::move(options), std::move(handler)) {}

  /// Whether a normal client gets its answer. No timeout frees a thread that another client holds.
  bool Answers() const {
    RawClient client = Connect();
    client.Send(WithBody("GET", "/", "hello"));
    return client.Read().body == "hello";
  }
};

/// Waits until `figure` is at least `wanted`.
template <class T>
bool Becomes(const T& figure, std::uint64_t wanted) {
  return test::Eventually([&] { return figure >= wanted; });
}

/// A client with another address than RawClient's, over TCP.
class Elsewhere {
 public:
  explicit Elsewhere(int port, const char* address = "127.0.0.2")
      : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in here{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {}, .sin_zero = {}};
    ::inet_pton(AF_INET, address, &here.sin_addr);
    sockaddr_in there = here;
    ::inet_pton(AF_INET, "127.0.0.1", &there.sin_addr);
    there.sin_port = htons(static_cast<std::uint16_t>(port));
    REQUIRE(::bind(socket_.get(), reinterpret_cast<sockaddr*>(&here), sizeof here) == 0);
    REQUIRE(::connect(socket_.get(), reinterpret_cast<sockaddr*>(&there), sizeof there) == 0);
    const timeval patience{.tv_sec = test::kDeadline.count(), .tv_usec = 0};
    ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  }

  void Send(std::string_view bytes) const {
    CHECK(::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
          static_cast<ssize_t>(bytes.size()));
  }
  /// The next data; empty if the server has closed.
  std::string Receive() const {
    char bytes[4096];
    const ssize_t count = ::recv(socket_.get(), bytes, sizeof bytes, 0);
    return {bytes, static_cast<std::size_t>(std::max<ssize_t>(count, 0))};
  }

 private:
  FileDescriptor socket_;
};

}  // namespace

TEST_CASE("HTTP limits: clients that send one byte at a time use no thread", "[http]") {
  const EachTransport transport;
  const LimitServer served;
  std::vector<RawClient> slow;
  for (int i = 0; i < 40; ++i) {
    slow.push_back(served.Connect());
    slow.back().Send(i % 2 == 0 ? "GET /slow HTT"
                                : "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nab");
  }
  CHECK(served.Answers());
  for (std::size_t i = 0; i < slow.size(); ++i) {
    slow[i].Send(i % 2 == 0 ? "P/1.1\r\n\r\n" : "cde\r\n0\r\n\r\n");
    const auto answer = slow[i].Read();
    CHECK(answer.status == 200);
    CHECK(answer.body == (i % 2 == 0 ? "" : "abcde"));
  }
}

TEST_CASE("HTTP limits: clients that do not read a large answer use no thread", "[http]") {
  const EachTransport transport;
  const LimitServer served;
  std::vector<RawClient> deaf;
  for (int i = 0; i < 6; ++i) {
    deaf.push_back(served.Connect());
    deaf.back().Send(WithBody("GET", "/large", "") + WithBody("GET", "/", "next"));
  }
  CHECK(Becomes(served.server.figures().held_bytes, 6 * kLarge / 4));
  CHECK(served.Answers());
  CHECK(deaf.front().Read().body.size() == kLarge);
  CHECK(deaf.front().Read().body == "next");

  Options options = TestOptions();
  options.limits.write = 200ms;
  const LimitServer impatient(options);
  for (RawClient& client : deaf) {
    client = impatient.Connect();
    client.Send(WithBody("GET", "/large", ""));
  }
  CHECK(Becomes(impatient.server.figures().unread, deaf.size()));
}

TEST_CASE("HTTP limits: an answer of parts uses little memory and no thread", "[http]") {
  const EachTransport transport;
  const LimitServer served;
  REQUIRE_FALSE(Parts().empty());
  std::vector<RawClient> deaf;
  for (int i = 0; i < 6; ++i) {
    deaf.push_back(served.Connect());
    deaf.back().Send(WithBody("GET", "/numbers", "") + WithBody("GET", "/", "next"));
  }
  CHECK(served.Answers());
  CHECK(served.server.figures().held_bytes < 6 * kLarge / 16);
  for (RawClient& client : deaf) {
    const std::string body = client.Read().body;
    REQUIRE(body.size() == kLarge);
    bool whole = true;
    std::size_t at = 0;
    for (const std::string& part : Parts()) {
      whole = whole && body.compare(at, part.size(), part) == 0;
      at += part.size();
    }
    CHECK(whole);
    CHECK(client.Read().body == "next");
  }
}

TEST_CASE("HTTP limits: the memory for answers that clients do not read is limited", "[http]") {
  const EachTransport transport;
  Options options = TestOptions();
  options.max_held_bytes = 3 * kLarge;
  const LimitServer served(options);
  std::vector<RawClient> deaf;
  for (int i = 0; i < 8; ++i) {
    deaf.push_back(served.Connect());
    deaf.back().Send(WithBody("GET", "/large", ""));
  }
  CHECK(Becomes(served.server.figures().turned_out_memory, 4));
  CHECK(served.server.figures().held_bytes <= options.max_held_bytes);
  CHECK(served.Answers());
}

TEST_CASE("HTTP limits: a single answer may be larger than the limit for all", "[http]") {
  Options options = TestOptions();
  options.max_held_bytes = kLarge / 2;
  const LimitServer served(options);
  RawClient client = served.Connect();
  client.Send(WithBody("GET", "/large", ""));
  CHECK(Becomes(served.server.figures().held_bytes, kLarge));
  CHECK(client.Read().body.size() == kLarge);
}

TEST_CASE("HTTP limits: clients behind a trusted proxy are distinguished", "[http]") {
  Options options = TestOptions();
  options.max_connections = 20;
  options.limits.proxies = {AddressBlock::Parse("127.0.0.1").value()};
  const LimitServer served(options);
  const auto begin = [&](const std::string& client) {
    RawClient connection = served.Connect();
    connection.Send("POST / HTTP/1.1\r\nX-Forwarded-For: " + client +
                    "\r\nContent-Length: 5\r\n\r\nab");
    return connection;
  };
  RawClient kept = begin("192.0.2.1");
  std::vector<RawClient> many;
  for (int i = 0; i < 40; ++i) many.push_back(begin("192.0.2.2"));
  CHECK(Becomes(served.server.figures().turned_out_full, 21));
  kept.Send("cde");
  CHECK(kept.Read().body == "abcde");
}

TEST_CASE("HTTP limits: the address with the most connections makes room", "[http]") {
  Options options = TestOptions();
  options.max_connections = 20;
  const LimitServer served(options);
  const Elsewhere kept(served.server.port());
  kept.Send("GET / HTTP/1.1\r\n");
  std::vector<RawClient> many;
  for (int i = 0; i < 60; ++i) many.push_back(served.Connect());
  CHECK(Becomes(served.server.figures().turned_out_full, 40));
  // The first connection still exists, and there is room for a second one of its address.
  const Elsewhere second(served.server.port());
  second.Send(WithBody("GET", "/", "second"));
  CHECK(second.Receive().ends_with("second"));
  kept.Send("\r\n");
  CHECK(kept.Receive().starts_with("HTTP/1.1 200"));
  CHECK(served.server.figures().connections <= 21);
}

TEST_CASE("HTTP limits: addresses take turns, however much one of them requests", "[http]") {
  Options options = TestOptions();
  options.threads = 1;
  std::promise<void> go;
  const auto gone = go.get_future().share();
  std::atomic<std::uint64_t> begun = 0;
  std::atomic<std::uint64_t> place_of_other = 0;
  const LimitServer served(options, [&](const Request& request) {
    if (++begun == 1) gone.wait_for(test::kDeadline);
    if (request.body == "other") place_of_other = begun.load();
    return Answer(request);
  });
  std::vector<RawClient> greedy;
  for (int i = 0; i < 50; ++i) {
    greedy.push_back(served.Connect());
    greedy.back().Send(WithBody("GET", "/", "1") + WithBody("GET", "/", "2") +
                       WithBody("GET", "/", "3"));
  }
  REQUIRE(Becomes(begun, 1));
  REQUIRE(Becomes(served.server.figures().waiting, 49));
  const Elsewhere other(served.server.port());
  other.Send(WithBody("GET", "/", "other"));
  CHECK(Becomes(served.server.figures().waiting, 50));
  go.set_value();
  CHECK(other.Receive().ends_with("other"));
  CHECK(place_of_other < 10);  // In the order of arrival, it would come after at least 50.
  for (RawClient& client : greedy) {
    for (const char* body : {"1", "2", "3"}) CHECK(client.Read().body == body);
  }
}

TEST_CASE("HTTP limits: an address makes room even if all its connections have work", "[http]") {
  Options options = TestOptions();
  options.threads = 1;
  options.max_connections = 10;
  std::promise<void> go;
  const auto gone = go.get_future().share();
  const LimitServer served(options, [&](const Request& request) {
    if (request.path == "/wait") gone.wait();
    return Answer(request);
  });
  std::vector<RawClient> greedy;
  for (int i = 0; i < 10; ++i) {
    greedy.push_back(served.Connect());
    greedy.back().Send(WithBody("GET", "/wait", ""));
  }
  REQUIRE(Becomes(served.server.figures().waiting, 9));
  const Elsewhere other(served.server.port());
  other.Send(WithBody("GET", "/", "other"));
  CHECK(Becomes(served.server.figures().turned_out_full, 1));
  go.set_value();
  CHECK(other.Receive().ends_with("other"));
}

}  // namespace sf::http
