// SPDX-License-Identifier: Apache-2.0
#include "node/http/exchange.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <chrono>
#include <exception>
#include <random>
#include <utility>

#include "node/base/log.h"
#include "node/base/request_scope.h"
#include "node/base/text.h"
#include "node/http/gzip.h"
#include "node/http/message.h"
#include "node/http/response_head.h"
#include "node/http/source.h"

namespace sf::http {
namespace {

constexpr std::size_t kRequestIdLimit = 64;

/// An id is logged and returned to the sender, so only harmless characters are accepted.
bool IsSaneId(std::string_view id) {
  return !id.empty() && id.size() <= kRequestIdLimit && HasOnlyAlphanumerics(id, "-_.");
}

std::string NewId() {
  thread_local std::mt19937_64 generator{std::random_device{}()};
  return fmt::format("{:016x}", generator());
}

/// The name and value of each parameter, decoded like forms: a plus means a space.
std::map<std::string, std::string> ParseQuery(std::string_view text) {
  std::map<std::string, std::string> query;
  for (const std::string_view item : SplitWords(text, "&")) {
    const std::size_t equals = std::min(item.find('='), item.size());
    query.emplace(DecodeFormText(item.substr(0, equals)),
                  DecodeFormText(item.substr(std::min(equals + 1, item.size()))));
  }
  return query;
}

void Compress(const Request& request, Response& response) {
  response.headers.emplace_back("Vary", "Accept-Encoding");
  if (response.body.empty() || !AcceptsGzip(request.Header("Accept-Encoding"))) return;
  if (auto packed = Gzip(response.body)) {
    response.body = *std::move(packed);
    response.headers.emplace_back("Content-Encoding", "gzip");
  }
}

/// Our own code does not throw. A library below the handler may, and must not end the process.
Response Call(const Request& request, const Handler& handler) {
  try {
    return handler(request);
  } catch (const std::exception& exception) {
    log::Error("exception reached the HTTP server method={} path={} what={}", request.method,
               request.path, exception.what());
  } catch (...) {
    log::Error("exception reached the HTTP server method={} path={}", request.method, request.path);
  }
  return ErrorResponse(500, "internal error; the node's log has the details");
}

}  // namespace

Request ToRequest(RequestHead& head, const std::string& peer,
                  const std::vector<AddressBlock>& proxies) {
  Request request;
  request.method = head.method == "HEAD" ? "GET" : std::move(head.method);
  request.target = std::move(head.target);
  const std::size_t mark = request.target.find('?');
  request.path = request.target.substr(0, mark);
  if (mark != std::string::npos) {
    request.query = ParseQuery(std::string_view(request.target).substr(mark + 1));
  }
  request.headers = std::move(head.headers);
  request.remote_address = ClientOf(peer, request.headers, proxies);
  const std::string_view id = request.Header("X-Request-ID");
  request.request_id = IsSaneId(id) ? std::string(id) : NewId();
  return request;
}

Response Respond(const Request& request, const Handler& handler) {
  const RequestScope scope(request.request_id);
  const auto began = std::chrono::steady_clock::now();
  Response response = Call(request, handler);
  const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - began;
  log::Debug("answered method={} path={} status={} ms={:.1f}", request.method, request.path,
             response.status, took.count());
  return response;
}

Reply Answer(const Request& request, bool without_body, bool keep_alive, const Handler& handler) {
  Response response = Respond(request, handler);
  if (response.deferred) return {.bytes = {}, .deferred = std::move(response.deferred)};
  if (response.compressible) Compress(request, response);
  return ToReply(std::move(response), request.request_id, without_body, keep_alive);
}

Reply ToReply(Response response, const std::string& request_id, bool without_body,
              bool keep_alive) {
  Headers headers;
  headers.emplace_back("Date",
                       fmt::format("{:%a, %d %b %Y %T} GMT", fmt::gmtime(std::time(nullptr))));
  if (response.tunnel) {
    headers.emplace_back("Connection", "Upgrade");
    headers.emplace_back("Upgrade", "websocket");
  } else {
    const std::uint64_t length = response.stream  ? response.stream->bytes
                                 : response.parts ? response.parts->bytes
                                                  : response.body.size();
    // With 304 it would stand for the length of the cached body.
    if (response.status != 304) headers.emplace_back("Content-Length", std::to_string(length));
    headers.emplace_back("Content-Type", response.content_type);
    if (!keep_alive) headers.emplace_back("Connection", "close");
  }
  headers.emplace_back("X-Request-ID", request_id.empty() ? NewId() : request_id);
  headers.insert(headers.end(), response.headers.begin(), response.headers.end());

  Reply reply{.bytes = FormatResponseHead(response.status, headers),
              .keep_alive = keep_alive,
              .tunnel = std::move(response.tunnel)};
  if (without_body) return reply;
  if (response.stream) {
    reply.stream = std::move(response.stream);
  } else if (response.parts) {
    reply.parts = std::move(response.parts);
  } else {
    reply.bytes += response.body;
  }
  return reply;
}

}  // namespace sf::http
