// SPDX-License-Identifier: Apache-2.0
#include "node/http/server.h"

#include <future>
#include <nlohmann/json.hpp>
#include <random>
#include <stdexcept>

#include "tests/catch.h"
#include "tests/node/http/test_server.h"

namespace sf::http {
namespace {

using namespace std::chrono_literals;

Response Echo(const Request& request) {
  if (request.path == "/throw") throw std::runtime_error("a library of the handler's");
  if (request.path == "/refuse") return ErrorResponse(409, "no");
  const auto query = request.query.find("q");
  return {.body = request.method + " " + request.path + " " +
                  (query == request.query.end() ? "" : query->second) + "|" + request.body};
}

/// A server that echoes requests by default.
struct Served : TestServer {
  explicit Served(Options options = TestOptions(), Handler handler = Echo)
      : TestServer(std::move(options), std::move(handler)) {}
};

/// Sends `bytes`, and expects one JSON error with this status and the end of the connection.
void CheckRefused(const std::string& bytes, int status, Options options = TestOptions()) {
  CAPTURE(bytes.substr(0, 200));
  Served served(std::move(options));
  RawClient client = served.Connect();
  client.Send(bytes);
  const auto answer = client.Read();
  CHECK(answer.status == status);
  CHECK(answer.Closes());
  CHECK(answer.Header("Content-Type") == "application/json");
  CHECK_FALSE(answer.Header("X-Request-ID").empty());
  const auto body = nlohmann::json::parse(answer.body, nullptr, false);
  CHECK(body.value("status", 0) == status);
  CHECK_FALSE(body.value("error", "").empty());
  CHECK(client.IsClosed());
  CHECK(served.server.figures().requests == 0);
}

}  // namespace

// cpp-httplib 0.11.4 does not read the body of a GET, and takes it for the next request. sf-client
// sends JSON with GET and DELETE.
TEST_CASE("HttpServer: the body of any method is read, and the connection stays usable", "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  for (const std::string method : {"GET", "DELETE", "POST", "PUT", "PATCH", "OPTIONS"}) {
    client.Send(WithBody(method, "/a%2Fb?q=x+%41", R"({"all": true})"));
    const auto answer = client.Read();
    CHECK(answer.status == 200);
    CHECK(answer.body == method + R"( /a%2Fb x A|{"all": true})");
    CHECK_FALSE(answer.Closes());
  }
  CHECK(served.server.figures().requests == 6);
  CHECK(served.server.figures().taken == 1);
}

TEST_CASE("HttpServer: a chunked GET body is assembled, however it is split", "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  const std::string request =
      "GET /c HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
      "4;x=y\r\nfour\r\n0A\r\n0123456789\r\n0\r\nTrailer: t\r\n\r\n";
  for (const char byte : request) client.Send(std::string_view(&byte, 1));
  CHECK(client.Read().body == "GET /c |four0123456789");
  client.Send(WithBody("GET", "/next", ""));
  CHECK(client.Read().body == "GET /next |");
}

TEST_CASE("HttpServer: requests that are sent together are answered in order", "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  client.Send(WithBody("GET", "/1", "a") + WithBody("DELETE", "/2", "b") +
              WithBody("GET", "/3", ""));
  CHECK(client.Read().body == "GET /1 |a");
  CHECK(client.Read().body == "DELETE /2 |b");
  CHECK(client.Read().body == "GET /3 |");
}

TEST_CASE("HttpServer: HEAD is a GET whose answer has no body", "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  client.Send("HEAD /h HTTP/1.1\r\n\r\n" + WithBody("GET", "/g", ""));
  const auto answer = client.Read(/*without_body=*/true);
  CHECK(answer.status == 200);
  CHECK(answer.Header("Content-Length") == "8");
  CHECK(client.Read().body == "GET /g |");
}

TEST_CASE("HttpServer: a body with a wrong length cannot become a request", "[http]") {
  const EachTransport transport;
  CheckRefused(
      "GET / HTTP/1.1\r\nContent-Length: 3\r\nContent-Length: 40\r\n\r\nGET /x HTTP/1.1\r\n\r\n",
      400);
  CheckRefused("GET / HTTP/1.1\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
               400);
  CheckRefused("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n-1\r\n\r\n", 400);
  CheckRefused("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0x3\r\nabc\r\n0\r\n\r\n", 400);
  CheckRefused("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nabc\r\n0\r\n\r\n", 400);
  CheckRefused("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nfffffffffffffffff\r\n", 400);
}

TEST_CASE("HttpServer: an invalid request gets a 400 in JSON", "[http]") {
  const EachTransport transport;
  CheckRefused("\x16\x03\x01\x02garbage\r\n\r\n", 400);
  CheckRefused("GET / HTTP/2.0\r\n\r\n", 400);
  CheckRefused("BREW / HTTP/1.1\r\n\r\n", 400);
  CheckRefused("GET /\r\n\r\n", 400);
  CheckRefused("\r\n\r\n", 400);
  CheckRefused("GET / HTTP/1.1\r\nHost: a\nContent-Length: 3\n\r\n\r\nabc", 400);
}

TEST_CASE("HttpServer: a head above its limits is refused", "[http]") {
  const EachTransport transport;
  CheckRefused("GET /" + std::string(9000, 'x') + " HTTP/1.1\r\n\r\n", 414);
  CheckRefused("GET / HTTP/1.1\r\nX: " + std::string(20000, 'x') + "\r\n\r\n", 431);
  std::string flood = "GET / HTTP/1.1\r\n";
  for (int i = 0; i < 200; ++i) flood += "X: y\r\n";
  CheckRefused(flood + "\r\n", 431);
}

TEST_CASE("HttpServer: a body above the limit is refused before it is read", "[http]") {
  const EachTransport transport;
  CheckRefused("POST / HTTP/1.1\r\nContent-Length: 10000000000\r\n\r\n", 413);
  CheckRefused("POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1001\r\n\r\n", 413);
  CheckRefused("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3e8\r\n" +
                   std::string(1000, 'x') + "\r\n1\r\n",
               413);
  CheckRefused("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n", 413);
}

TEST_CASE("HttpServer: a client that is still sending learns why it was refused", "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  client.Send("POST / HTTP/1.1\r\nContent-Length: 500000\r\n\r\n" + std::string(500000, 'x'));
  CHECK(client.Read().status == 413);
}

TEST_CASE("HttpServer: a client that expects 100 Continue gets it before it sends the body",
          "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  client.Send("PUT /e HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n");
  CHECK(client.Read().status == 100);
  client.Send("body");
  CHECK(client.Read().body == "PUT /e |body");
}

TEST_CASE("HttpServer: a request that is not complete in time is refused", "[http]") {
  const EachTransport transport;
  Options options = TestOptions();
  options.limits.request = options.tls != nullptr ? 2s : 500ms;  // It limits the handshake as well.
  CheckRefused("POST / HTTP/1.1\r\nContent-Length: 10\r\n\r\nshort", 408, options);
  CheckRefused("POST / HTTP/1.1\r\nX-Half: ", 408, options);

  options.limits.linger = 1ms;
  Served served(options);
  // Never silent for long, so only a time limit for the whole request can end it.
  CHECK(served.Connect().TrickleUntilClosed('x'));
}

TEST_CASE("HttpServer: an idle connection is closed after some time", "[http]") {
  const EachTransport transport;
  Options options = TestOptions();
  options.idle = 2s;
  Served served(options);
  RawClient silent = served.Connect();
  RawClient kept = served.Connect();
  kept.Send(WithBody("GET", "/", ""));
  CHECK(kept.Read().status == 200);
  CHECK(kept.IsClosed());
  CHECK(silent.IsClosed());
}

TEST_CASE("HttpServer: a connection is closed if the client requests it", "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  client.Send("GET / HTTP/1.1\r\nConnection: close\r\n\r\n");
  CHECK(client.Read().Closes());
  CHECK(client.IsClosed());
  RawClient old = served.Connect();
  old.Send("GET / HTTP/1.0\r\n\r\n");
  CHECK(old.Read().Closes());
  CHECK(old.IsClosed());
}

TEST_CASE("HttpServer: two hundred idle connections do not delay others", "[http]") {
  const EachTransport transport;
  Options options = TestOptions();
  options.idle = 10min;  // With a sanitizer, connecting takes long.
  Served served(options);
  std::vector<RawClient> idle;
  for (int i = 0; i < 200; ++i) {
    idle.push_back(served.Connect());
    if (i % 2 == 0) continue;  // Half of them have had an answer.
    idle.back().Send(WithBody("GET", "/", ""));
    REQUIRE(idle.back().Read().status == 200);
  }
  RawClient client = served.Connect();
  client.Send(WithBody("GET", "/now", ""));
  CHECK(client.Read().body == "GET /now |");
  idle.front().Send(WithBody("GET", "/later", ""));
  CHECK(idle.front().Read().body == "GET /later |");
}

TEST_CASE("HttpServer: if there are too many connections, an idle one is closed", "[http]") {
  const EachTransport transport;
  Options options = TestOptions();
  options.max_connections = 1;
  Served served(options);
  RawClient first = served.Connect();
  first.Send(WithBody("GET", "/1", ""));
  CHECK(first.Read().body == "GET /1 |");
  RawClient second = served.Connect();
  second.Send(WithBody("GET", "/2", ""));
  CHECK(second.Read().body == "GET /2 |");
  CHECK(first.IsClosed());
}

TEST_CASE("HttpServer: if all connections are busy, another one is answered later", "[http]") {
  std::promise<void> go;
  const auto gone = go.get_future().share();
  Options options = TestOptions();
  options.max_connections = 1;
  Served served(options, [&](const Request& request) {
    if (request.path == "/wait") gone.wait();
    return Echo(request);
  });
  RawClient first = served.Connect();
  first.Send("GET /wait HTTP/1.1\r\nConnection: close\r\n\r\n");
  RawClient second = served.Connect();
  second.Send(WithBody("GET", "/second", ""));
  go.set_value();
  CHECK(first.Read().body == "GET /wait |");
  CHECK(second.Read().body == "GET /second |");
}

TEST_CASE("HttpServer: a valid X-Request-ID is returned, and any other is replaced", "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  const auto id_for = [&](const std::string& sent) {
    client.Send("GET / HTTP/1.1\r\nX-Request-ID: " + sent + "\r\n\r\n");
    return client.Read().Header("X-Request-ID");
  };
  CHECK(id_for("req-1.A_b") == "req-1.A_b");
  CHECK(id_for(std::string(64, 'a')) == std::string(64, 'a'));
  for (const std::string& hostile :
       {std::string(65, 'a'), std::string("a b"), std::string("%0d%0aX: y"),
        std::string("<script>"), std::string("\xff")}) {
    const std::string id = id_for(hostile);
    CHECK(id.size() == 16);
    CHECK(id.find_first_not_of("0123456789abcdef") == std::string::npos);
  }
}

TEST_CASE("HttpServer: headers like Range and Accept-Encoding do not change the answer", "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  client.Send(
      "GET /r HTTP/1.1\r\nRange: bytes=0-1,99999999999999999999-\r\nAccept-Encoding: gzip, br\r\n"
      "REMOTE_ADDR: 1.2.3.4\r\n\r\n");
  const auto answer = client.Read();
  CHECK(answer.status == 200);
  CHECK(answer.body == "GET /r |");
  CHECK(answer.Header("Content-Encoding").empty());
}

TEST_CASE("HttpServer: an exception in the handler is a 500, and the connection stays usable",
          "[http]") {
  const EachTransport transport;
  Served served;
  RawClient client = served.Connect();
  client.Send(WithBody("GET", "/throw", "") + WithBody("GET", "/refuse", "") +
              WithBody("GET", "/", ""));
  const auto answer = client.Read();
  CHECK(answer.status == 500);
  CHECK(nlohmann::json::parse(answer.body)["status"] == 500);
  CHECK(!answer.body.contains("library"));
  CHECK(client.Read().body == R"({"error":"no","reason":"conflict","status":409})");
  CHECK(client.Read().status == 200);
}

TEST_CASE("HttpServer: the error for an address that is in use names it", "[http]") {
  Served first;
  Options options = TestOptions();
  options.port = first.server.port();
  Server second(options, Echo);
  const auto taken = second.Listen();
  REQUIRE_FALSE(taken);
  CHECK(taken.error().message == "cannot listen on 127.0.0.1 port " + std::to_string(options.port) +
                                     ": Address already in use");
  options.addresses = {"example.org"};
  CHECK(Server(options, Echo).Listen().error().code == Code::kInvalid);
}

TEST_CASE("HttpServer: several addresses share one port, and duplicates are ignored", "[http]") {
  Options options = TestOptions();
  options.addresses = {"127.0.0.2", "127.0.0.1", "::1", "127.0.0.1"};
  Served served(options);
  RawClient client = served.Connect();
  client.Send(WithBody("GET", "/", ""));
  CHECK(client.Read().status == 200);
}

// Each changed request gets at most one good answer, and never disturbs the server.
TEST_CASE("HttpServer: two thousand changed requests get no extra answers", "[http]") {
  const EachTransport transport;
  Options options = TestOptions();
  options.limits.linger = 1ms;
  Served served(options);
  std::mt19937 random(20250607);
  const auto below = [&](std::size_t n) { return static_cast<std::size_t>(random()) % n; };
  const std::vector<std::string> seeds = {
      WithBody("GET", "/a?b=c", "{\"a\": 1}"),
      "POST /x HTTP/1.1\r\nTransfer-Encoding: chunked\r\nX-Request-ID: "
      "r\r\n\r\n3\r\nabc\r\n0\r\n\r\n"};
  for (int round = 0; round < 2000; ++round) {
    std::string bytes = seeds[below(seeds.size())];
    for (std::size_t edits = 1 + below(3); edits > 0; --edits) {
      const std::size_t at = below(bytes.size());
      const std::size_t kind = below(3);
      if (kind == 0) bytes[at] = static_cast<char>(below(256));
      if (kind == 1) bytes.erase(at, 1 + below(4));
      if (kind == 2) bytes.insert(at, bytes.substr(below(bytes.size()), below(12)));
      if (bytes.empty()) bytes = "x";
    }
    RawClient client = served.Connect();
    client.Send(bytes);
    client.EndSending();
    const std::string answers = client.ReadToEnd();
    CAPTURE(round, bytes, answers);
    const std::size_t first = answers.find("HTTP/1.1 ");
    // There cannot be several errors, because the first one closes the connection.
    std::size_t good = 0;
    for (std::size_t at = first; at != std::string::npos; at = answers.find("HTTP/1.1 ", at + 1)) {
      good += answers.compare(at, 12, "HTTP/1.1 200") == 0 ? 1 : 0;
    }
    REQUIRE(good <= 1);
    REQUIRE((answers.empty() || first == 0));
  }
  RawClient client = served.Connect();
  client.Send(WithBody("GET", "/still-here", ""));
  CHECK(client.Read().body == "GET /still-here |");
}

}  // namespace sf::http
