// SPDX-License-Identifier: Apache-2.0
#include "node/api/forwarding/forward.h"

#include <optional>

#include "node/http/server.h"
#include "tests/catch.h"

namespace sf::api {
namespace {

/// A cluster with node "a" in `state`. Nothing listens on the port of its API.
ClusterView Cluster(gossip::MemberState state, std::uint16_t api_port) {
  MemberView member;
  member.name = NodeId("a");
  member.address = {0x7f000001, 13002};
  member.state = state;
  member.advert.emplace().identity.api_port = api_port;
  return {.members = {member}, .role = {}};
}

std::shared_ptr<const std::string> SystemAuthorities() {
  return std::make_shared<const std::string>();
}

std::string ForwardRefusal(const ClusterView& view, const char* node,
                           Caller caller = Caller::Anonymous(), std::ptrdiff_t limit = 1) {
  NodeTokens tokens(NodeId("self"),
                    [] { return std::make_shared<const ClusterKeys>(ClusterKeys(1)); });
  Forward forward(
      tokens, [&view] { return std::make_shared<const ClusterView>(view); }, SystemAuthorities,
      limit);
  http::Request request;
  request.method = "GET";
  request.target = "/instances/web1/consoledata";
  const auto answer = forward.To(NodeId(node), {request, std::move(caller), {}, {}, {}});
  REQUIRE_FALSE(answer);
  CHECK(answer.error().code == Code::kUnavailable);
  return answer.error().message;
}

}  // namespace

using Catch::Matchers::Contains;
using gossip::MemberState;

TEST_CASE("Forward: the error names the node that cannot answer, and the reason") {
  CHECK_THAT(ForwardRefusal(Cluster(MemberState::kAlive, 1), "b"),
             Contains("only node b can handle this request"));
  CHECK_THAT(ForwardRefusal(Cluster(MemberState::kUnreachable, 1), "a"),
             Contains("it is unreachable"));
  CHECK_THAT(ForwardRefusal(Cluster(MemberState::kDead, 1), "a"), Contains("it is dead"));
  CHECK_THAT(ForwardRefusal(Cluster(MemberState::kLeft, 1), "a"), Contains("it has left"));
  CHECK_THAT(ForwardRefusal(Cluster(MemberState::kAlive, 0), "a"),
             Contains("its API address is not known yet"));
  CHECK_THAT(ForwardRefusal(Cluster(MemberState::kAlive, 1), "a"),
             Contains("node a is not responding: "));
}

TEST_CASE("Forward: a node's API is called by http or https, as it has announced") {
  ClusterView view = Cluster(MemberState::kAlive, 13000);
  CHECK(ApiUrlOf(view, NodeId("a")).value() == "http://127.0.0.1:13000");
  view.members[0].advert->identity.api_tls = true;
  CHECK(ApiUrlOf(view, NodeId("a")).value() == "https://127.0.0.1:13000");
}

TEST_CASE("Forward: a forwarded call is not forwarded again") {
  const Caller passed_on = Caller::Forwarded(NodeId("c"), NamespaceId("team"), "key", "");
  CHECK_THAT(ForwardRefusal(Cluster(MemberState::kAlive, 1), "a", passed_on),
             Contains("node c forwarded this request here"));
}

TEST_CASE("Forward: the number of calls that wait for other nodes is limited") {
  CHECK_THAT(ForwardRefusal(Cluster(MemberState::kAlive, 1), "a", Caller::Anonymous(), 0),
             Contains("too many requests"));
}

TEST_CASE("Forward: a body is passed on, but only if it has the expected length") {
  http::Options options;
  options.addresses = {"127.0.0.1"};
  options.port = 0;
  const std::string bytes(1'000'000, 'x');
  bool gone = false;
  http::Server far_end(std::move(options), [&](const http::Request&) {
    return gone ? http::ErrorResponse(404, "evicted") : http::Response{.body = bytes};
  });
  REQUIRE(far_end.Listen());
  far_end.Start();
  const auto pass = [&](std::uint64_t expected) -> Result<std::string> {
    const ClusterView view =
        Cluster(MemberState::kAlive, static_cast<std::uint16_t>(far_end.port()));
    NodeTokens tokens(NodeId("self"),
                      [] { return std::make_shared<const ClusterKeys>(ClusterKeys(1)); });
    Forward forward(
        tokens, [&view] { return std::make_shared<const ClusterView>(view); }, SystemAuthorities,
        1);
    std::optional<http::BodyStream> stream;
    {
      http::Request request;  // destroyed before the body is streamed
      request.method = "GET";
      request.target = "/blobs/u/data";
      stream =
          TRY(forward.Stream(NodeId("a"), {request, Caller::Anonymous(), {}, {}, {}}, expected));
    }
    std::string got;
    TRY(stream->write([&](std::string_view piece) -> Result<void> {
      got += piece;
      return {};
    }));
    return got;
  };
  CHECK(pass(bytes.size()) == bytes);
  CHECK_THAT(pass(5).error().message, Contains("has 1000000 bytes, but the database records 5"));
  gone = true;
  CHECK_THAT(pass(5).error().message, Contains("node a returned HTTP 404"));
}

}  // namespace sf::api
