// SPDX-License-Identifier: Apache-2.0
#include "node/http/deferred.h"

#include <future>

#include "tests/catch.h"
#include "tests/node/http/test_server.h"

namespace sf::http {
namespace {

struct FakeDeferred : Deferred {
  Response Resume(bool is_last) override { return {.body = is_last ? "last" : "woken"}; }
  Deadline deadline() const override { return until; }
  std::size_t held() const override { return 0; }

  Deadline until = Deadline::max();
};

}  // namespace

TEST_CASE("HttpServer: a deferred response holds no thread, and is always sent", "[http]") {
  const EachTransport transport;
  const auto deferred = std::make_shared<FakeDeferred>();
  std::promise<void> entered;
  Options options = TestOptions();
  options.threads = 1;
  TestServer served(options, [&](const Request& request) -> Response {
    if (request.path != "/later") return {.body = "at once"};
    entered.set_value();
    return {.deferred = deferred};
  });
  RawClient waiting = served.Connect();
  const auto begin = [&] {
    waiting.Send(WithBody("GET", "/later", ""));
    entered.get_future().wait();
  };
  const auto check_other_client = [&] {
    RawClient other = served.Connect();
    other.Send(WithBody("GET", "/", ""));
    CHECK(other.Read().body == "at once");
  };

  SECTION("after its wake, and before a pipelined request") {
    begin();
    waiting.Send(WithBody("GET", "/", ""));
    check_other_client();
    deferred->Wake();
    CHECK(waiting.Read().body == "woken");
    CHECK(waiting.Read().body == "at once");
  }
  SECTION("after a wake that came before the wait") {
    deferred->Wake();
    begin();
    CHECK(waiting.Read().body == "woken");
  }
  SECTION("at its deadline") {
    deferred->until = std::chrono::steady_clock::now() + std::chrono::milliseconds(50);
    begin();
    CHECK(waiting.Read().body == "last");
  }
  SECTION("when the server stops") {
    begin();
    served.server.Stop();
    const RawAnswer answer = waiting.Read();
    CHECK(answer.body == "last");
    CHECK(answer.Closes());
  }
}

TEST_CASE("HttpServer: a full server ends a wait before it closes that connection", "[http]") {
  Options options = TestOptions();
  options.max_connections = 1;
  std::promise<void> entered;
  const TestServer served(options, [&](const Request& request) -> Response {
    if (request.path == "/first") entered.set_value();
    return {.deferred = std::make_shared<FakeDeferred>()};
  });
  RawClient first = served.Connect();
  first.Send(WithBody("GET", "/first", ""));
  entered.get_future().wait();
  RawClient second = served.Connect();
  second.Send(WithBody("GET", "/second", ""));
  CHECK(first.Read().body == "last");
  CHECK(first.IsClosed());
}

}  // namespace sf::http
