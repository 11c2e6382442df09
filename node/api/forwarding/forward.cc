// SPDX-License-Identifier: Apache-2.0
#include "node/api/forwarding/forward.h"

#include <nlohmann/json.hpp>
#include <optional>

#include "node/base/netblock.h"
#include "node/protocols/http_tunnel.h"
#include "node/types/error.h"

namespace sf::api {
namespace {

constexpr int kUnauthorizedStatus = 401;

/// The message in an error's body, or the beginning of a body in another format.
std::string ErrorText(const std::string& body) {
  const auto answer = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!answer.is_object() || !answer.contains("error")) return body.substr(0, 200);
  return answer["error"].is_string() ? answer["error"].get<std::string>() : answer["error"].dump();
}

/// Runs `ask`, which waits for an answer of `node`, in one of the slots.
template <class Ask>
auto AskNode(const NodeId& node, Slots& slots, Ask ask) -> decltype(ask()) {
  if (!slots.Take()) {
    return Fail(Code::kUnavailable,
                "too many requests are waiting for other nodes; only node {} can handle this one",
                node);
  }
  auto answer = ask();
  slots.GiveBack();
  if (answer) return answer;
  return Fail(Code::kUnavailable, "node {} is not responding: {}", node, answer.error().message);
}

}  // namespace

http::Response ToResponse(HttpResponse answer) {
  http::Response response;
  response.status = answer.head.status;
  response.body = std::move(answer.body);
  response.content_type = answer.head.Header("content-type");
  for (const char* name : {"retry-after", "warning"}) {
    if (std::string value = answer.head.Header(name); !value.empty()) {
      response.headers.emplace_back(name, std::move(value));
    }
  }
  return response;
}

Result<std::string> ApiUrlOf(const ClusterView& cluster, const NodeId& node) {
  const MemberView* const member = cluster.Find(node);
  if (member == nullptr) {
    return Fail(Code::kUnavailable,
                "only node {} can handle this request, but it is not in the cluster", node);
  }
  if (member->state >= gossip::MemberState::kUnreachable) {
    return Fail(Code::kUnavailable, "only node {} can handle this request, but it {} {}", node,
                member->state == gossip::MemberState::kLeft ? "has" : "is",
                ToString(member->state));
  }
  if (!member->advert || member->advert->identity.api_port == 0) {
    return Fail(Code::kUnavailable,
                "only node {} can handle this request, but its API address is not known yet", node);
  }
  const gossip::Identity& identity = member->advert->identity;
  return fmt::format("{}://{}:{}", identity.api_tls ? "https" : "http",
                     ToString(IpAddress{member->address.ip}), identity.api_port);
}

Result<http::BodyStream> Forward::Stream(const NodeId& node, const Call& call,
                                         std::uint64_t bytes) {
  if (!call.caller.via.empty()) {
    return Fail(Code::kUnavailable,
                "node {} forwarded this request here, but only node {} can handle it",
                call.caller.via, node);
  }
  HttpDownload download;
  download.url = TRY(ApiUrlOf(*cluster_(), node)) + call.request.target;
  download.headers = {{"Authorization", tokens_.Sign(call.request, call.caller, node,
                                                     std::chrono::system_clock::now())},
                      {"X-Request-ID", call.request.request_id}};
  download.trust.authorities = *authorities_();
  download.redirects = 0;
  download.connect_timeout = kConnectDeadline;
  download.max_bytes = bytes;
  download.through_proxy = false;
  return http::BodyStream{bytes, [this, node, download](const http::ByteSink& sink) {
                            return PassThrough(node, download, sink);
                          }};
}

Result<http::Response> Forward::Switch(const NodeId& node, const http::Request& request) {
  const std::string url = TRY(ApiUrlOf(*cluster_(), node));
  HttpRequest onward = {
      .url = url + request.target,
      .headers = {{"Upgrade", "websocket"},
                  {"Sec-WebSocket-Version", "13"},
                  {"Sec-WebSocket-Key", std::string(request.Header("Sec-WebSocket-Key"))},
                  {"X-Request-ID", request.request_id}},
      .trust = {.authorities = *authorities_()},
      .connect_timeout = kConnectDeadline,
      .timeout = kDeadline};
  HttpSwitch answer = TRY(AskNode(node, free_, [&] { return SwitchProtocol(onward); }));
  std::string accepted = answer.response.head.Header("sec-websocket-accept");
  http::Response response = ToResponse(std::move(answer.response));
  if (!answer.stream) return response;
  response.headers = {{"Sec-WebSocket-Accept", std::move(accepted)}};
  response.tunnel = std::make_shared<http::Tunnel>();
  response.tunnel->target = std::move(answer.stream);
  response.tunnel->web_socket = false;
  return response;
}

Result<void> Forward::PassThrough(const NodeId& node, const HttpDownload& download,
                                  const http::ByteSink& sink) {
  if (!free_.Take()) {
    return Fail(Code::kUnavailable,
                "too many requests are waiting for other nodes; only node {} has this data", node);
  }
  std::optional<Error> refusal;
  const auto on_head = [&](const HttpHead& head) {
    const std::string length = head.Header("content-length");
    if (head.status != 200) {
      refusal =
          Error{Code::kUnavailable, fmt::format("node {} returned HTTP {}", node, head.status)};
    } else if (length != std::to_string(download.max_bytes)) {
      refusal = Error{Code::kUnavailable,
                      fmt::format("node {} has {} bytes, but the database records {}; try again",
                                  node, length, download.max_bytes)};
    }
    return !refusal;
  };
  const auto done = HttpClient().Download(download, on_head, sink);
  free_.GiveBack();
  if (refusal) return std::unexpected(*refusal);
  if (!done && done.error().code == Code::kCorrupt) return std::unexpected(done.error());
  if (!done) {
    return Fail(Code::kUnavailable, "node {} is not responding: {}", node, done.error().message);
  }
  return {};
}

Result<HttpRequest> Forward::Onward(const NodeId& node, const http::Request& request,
                                    const Caller& caller) const {
  if (!caller.via.empty()) {
    return Fail(Code::kUnavailable,
                "node {} forwarded this request here, but only node {} can handle it", caller.via,
                node);
  }
  const std::string url = TRY(ApiUrlOf(*cluster_(), node));
  HttpRequest onward = {
      .method = request.method,
      .url = url + request.target,
      .headers = {{"Authorization",
                   tokens_.Sign(request, caller, node, std::chrono::system_clock::now())},
                  {"Content-Type", "application/json"},
                  {"X-Forwarded-For", request.remote_address},
                  {"X-Request-ID", request.request_id}},
      .body = request.body,
      .trust = {.authorities = *authorities_()},
      .connect_timeout = kConnectDeadline,
      .timeout = kDeadline,
      .max_body = kMaxReply};
  if (const std::string_view key = request.Header("Idempotency-Key"); !key.empty())
    onward.headers.emplace("Idempotency-Key", key);
  return onward;
}

Result<http::Response> Forward::To(const NodeId& node, const Call& call) {
  const HttpRequest onward = TRY(Onward(node, call.request, call.caller));
  HttpClient client;
  auto asked = AskNode(node, free_, [&] { return client.Request(onward); });
  if (!asked) asked.error().outcome_unknown = client.WasSent() && onward.method != "GET";
  HttpResponse answer = TRY(std::move(asked));
  // With a 401, the caller would log in again, which does not help here.
  if (answer.head.status == kUnauthorizedStatus) {
    return Fail(Code::kUnavailable, "node {} rejected this node's credentials: {}", node,
                ErrorText(answer.body));
  }
  return ToResponse(std::move(answer));
}

}  // namespace sf::api
