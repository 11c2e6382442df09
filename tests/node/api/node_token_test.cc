// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/node_token.h"

#include "tests/catch.h"

namespace sf::api {
namespace {

using namespace std::chrono_literals;

ClusterKeys::value_type Key(std::uint8_t byte) {
  ClusterKeys::value_type key;
  key.fill(byte);
  return key;
}

NodeTokens Tokens(const char* self, ClusterKeys keys = {Key(1)}) {
  return {NodeId(self),
          [keys = std::make_shared<const ClusterKeys>(std::move(keys))] { return keys; }};
}

const NodeTokens::Time kNow{1'700'000'000s};
const Caller kCaller = Caller::WithKey(NamespaceId("team"), {"deploy", "hash", "nonce"});

http::Request NodeCall() {
  http::Request request;
  request.method = "GET";
  request.target = "/instances/web1/consoledata?x=1";
  request.body = R"({"length": 10})";
  return request;
}

/// NodeCall() as `from` forwards it to "b".
http::Request PassedOn(const NodeTokens& from, const NodeTokens::Time& when = kNow) {
  http::Request request = NodeCall();
  request.headers = {{"authorization", from.Sign(request, kCaller, NodeId("b"), when)}};
  return request;
}

std::string Refusal(NodeTokens& tokens, const http::Request& request, NodeTokens::Time now = kNow) {
  const auto caller = tokens.Verify(request, now);
  if (caller) return "let in";
  CHECK(caller.error().code == Code::kUnauthorized);
  return caller.error().message;
}

}  // namespace

TEST_CASE("NodeTokens: the other node learns the caller and who forwarded the call") {
  NodeTokens b = Tokens("b");
  const http::Request request = PassedOn(Tokens("a"));
  REQUIRE(NodeTokens::IsIn(request));
  const auto caller = b.Verify(request, kNow + 1s);
  REQUIRE(caller);
  CHECK(caller->name_space == kCaller.name_space);
  CHECK(caller->key_name == kCaller.key_name);
  CHECK(caller->via == NodeId("a"));
  CHECK_FALSE(caller->IsAdmin());
  CHECK_FALSE(NodeTokens::IsIn(NodeCall()));
}

TEST_CASE("NodeTokens: a token is only valid for one request") {
  NodeTokens b = Tokens("b");
  const http::Request good = PassedOn(Tokens("a"));
  http::Request other = good;
  other.method = "DELETE";
  CHECK(Refusal(b, other).contains("not issued by this cluster for this request"));
  other = good;
  other.target = "/instances/web2/consoledata?x=1";
  CHECK(Refusal(b, other).contains("not issued by this cluster for this request"));
  other = good;
  other.body = R"({"length": 99})";
  CHECK(Refusal(b, other).contains("not issued by this cluster for this request"));
  // Moving a byte from one part to the next also makes another request.
  other = good;
  other.target += '{';
  other.body.erase(0, 1);
  CHECK(Refusal(b, other).contains("not issued by this cluster for this request"));
  CHECK(Refusal(b, good) == "let in");
}

TEST_CASE("NodeTokens: a token is valid once, for a short time, on one node") {
  NodeTokens b = Tokens("b");
  const http::Request request = PassedOn(Tokens("a"));
  NodeTokens c = Tokens("c");
  CHECK(Refusal(c, request).contains("issued for node b"));
  CHECK(Refusal(b, request, kNow + 11s).contains("11.0 s old"));
  CHECK(Refusal(b, request, kNow - 11s).contains("-11.0 s old"));
  // Even if it comes as early as possible, it is remembered until it has expired.
  CHECK(Refusal(b, request, kNow - 10s) == "let in");
  for (const auto later : {-10s, 0s, 10s}) {
    CHECK(Refusal(b, request, kNow + later).contains("already used"));
  }
  CHECK(Refusal(b, PassedOn(Tokens("a"))) == "let in");
}

TEST_CASE("NodeTokens: during a rotation, exactly the keys of the ring are valid") {
  NodeTokens old_ring = Tokens("b", {Key(1)});
  NodeTokens added = Tokens("b", {Key(1), Key(2)});
  NodeTokens promoted = Tokens("b", {Key(2), Key(1)});
  CHECK(Refusal(promoted, PassedOn(Tokens("a", {Key(1), Key(2)}))) == "let in");
  CHECK(Refusal(added, PassedOn(Tokens("a", {Key(2), Key(1)}))) == "let in");
  CHECK(Refusal(old_ring, PassedOn(Tokens("a", {Key(2)}))).contains("not issued by this cluster"));
}

TEST_CASE("NodeTokens: malformed tokens are refused") {
  NodeTokens b = Tokens("b");
  const std::string good(PassedOn(Tokens("a")).Header("Authorization"));
  for (const std::string& header :
       {std::string("Node "), std::string("Node ."), std::string("Node e30.e30"),
        std::string("Node ") + std::string(5000, 'a') + ".a", good + "A", good.substr(0, 60)}) {
    CAPTURE(header);
    http::Request request = NodeCall();
    request.headers = {{"Authorization", header}};
    CHECK(Refusal(b, request).starts_with("node token refused: "));
  }
}

}  // namespace sf::api
