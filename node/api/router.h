// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include <optional>
#include "node/api/auth/auth.h"
#include "node/api/auth/node_token.h"
#include "node/api/route.h"
#include "node/base/metrics.h"
#include "node/base/result.h"
#include "node/control/context.h"
#include "node/health/call_totals.h"
#include "node/http/message.h"
#include "node/store/cache/current_picture.h"

namespace sf::api {

/// The route table. The first route that fits wins.
///
/// Thread: Add() before the server starts, Handle() any.
class Router {
 public:
  using Handler = std::function<Result<http::Response>(const Call&)>;

  /// See Delegation::Try().
  using Delegate = std::function<Result<std::optional<http::Response>>(
      const Route&, const http::Request&, const Caller&)>;

  /// Tells how far a request came.
  struct Routing {
    const Route* route = nullptr;  ///< It has the path and, if there is a caller, the method.
    std::optional<Caller> caller = {};
  };

  Router(Auth& auth, NodeTokens& node_tokens, store::CurrentPicture& rows, Metrics& metrics);

  /// `handler` is that of the route, with its context.
  void Add(const Route& route, Handler handler);
  void DelegateBy(Delegate delegate) { delegate_ = std::move(delegate); }

  /// The handler's answer, or its error in the JSON format of the API.
  http::Response Handle(const http::Request& request) const;
  http::Response HandleAndReport(const http::Request& request, Routing& routing) const;
  /// Continues an earlier request of `caller`. It checks their rights again, and counts in no
  /// metric.
  http::Response HandleAs(const Caller& caller, const http::Request& request) const;

  /// Whether the route of this request takes the body as bytes, in pieces.
  bool StreamsBody(const http::Request& request) const;

  health::CallTotals totals() const;

 private:
  struct Entry {
    Route route;
    std::vector<std::string> segments;
    Handler handler;
  };

  /// Fills in `routing`, but keeps a caller that it has already.
  Result<http::Response> Dispatch(const http::Request& request, Routing& routing) const;
  static http::Response Refuse(const http::Request& request, const Error& error);
  void NoteAnswer(const Route* matched, const http::Request& request, int status,
                  std::chrono::nanoseconds took) const;
  /// Makes later reads show what the response to a change has told its client.
  void NoteOutcome(const http::Response& response) const;
  /// Finds the caller without waiting for the rows. Their key may be gone by now.
  Result<Caller> Identify(Access access, const http::Request& request) const;
  /// Checks the caller's key and rights by the current rows.
  Result<Caller> Admit(const Route& route, const http::Request& request, Caller caller) const;
  Result<store::CurrentPicture::Rows> RowsToAdmit(const Route& route, const Caller& caller) const;

  Auth& auth_;
  NodeTokens& node_tokens_;
  store::CurrentPicture& rows_;
  std::vector<Entry> entries_;
  Delegate delegate_;
  mutable ByLabels<Count> answers_;
  mutable ByLabels<Durations> took_;
  mutable std::mutex totals_mutex_;
  mutable health::CallTotals totals_;
};

/// The decoded segments of `path`. Empty ones are left out, because a client whose base URL ends in
/// a slash sends two slashes. kInvalid: a wrong escape or a control character.
Result<std::vector<std::string>> SplitPath(std::string_view path);

}  // namespace sf::api
