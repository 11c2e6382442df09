// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include <optional>
#include "node/api/auth/auth.h"
#include "node/api/auth/node_token.h"
#include "node/base/metrics.h"
#include "node/base/result.h"
#include "node/control/context.h"
#include "node/http/message.h"
#include "node/store/cache/current_picture.h"

namespace sf::api {

/// A request after routing: its caller, the names in its path, and its parsed body.
struct Call {
  const http::Request& request;
  Caller caller;
  std::vector<std::string> names;  ///< the {…} segments of the route, decoded, in order
  nlohmann::json body;             ///< always an object
  store::Reading rows;             ///< for reads, otherwise empty; see ListRows()
  mutable std::vector<std::string> warnings = {};  ///< for the Warning header of the answer

  /// Warns of those of `fields` that are set: "key has no effect without key_name".
  void Ignores(std::initializer_list<const char*> fields, std::string_view when) const;
  control::Request ToRequest() const { return {caller, body, warnings}; }
};

using control::Wake;

/// kControl: like kUser, but not for keys that can only read, because this GET changes something,
/// or lets its caller control an instance.
enum class Access { kPublic, kUser, kControl, kAdmin };

enum class Form {
  kJson,
  kRead,   ///< a POST that changes no rows: it gets the picture, like a GET
  kBytes,  ///< the handler reads the body, which may still arrive; it changes no row of the picture
  kFolder  ///< the last {name} is the rest of the path, with slashes
};

struct Context;
using Answer = Result<http::Response>;

/// Finds the only node that can answer a call. Other nodes forward the call to it.
using FindNode = Result<NodeId> (*)(Context&, const Call&);
inline constexpr FindNode kAnyNode = nullptr;

struct Route {
  std::string method;
  std::string pattern;  ///< literal segments and {names}
  std::function<Answer(Context&, const Call&)> handler;
  Access access = Access::kUser;
  FindNode answered_by = kAnyNode;
  Form form = Form::kJson;
  bool is_delegable = false;
};

/// Marks a route that only works on rows, in many statements. A node that is far from the database
/// passes it to the node beside it. Its handler must not ask other nodes.
inline Route Delegable(Route route) {
  route.is_delegable = true;
  return route;
}
using RouteTable = std::vector<Route>;

/// The route table. The first route that fits wins.
///
/// Thread: Add() before the server starts, Handle() any.
class Router {
 public:
  using Handler = std::function<Result<http::Response>(const Call&)>;

  /// See Delegation::Try().
  using Delegate = std::function<Result<std::optional<http::Response>>(
      const Route&, const http::Request&, const Caller&)>;

  Router(Auth& auth, NodeTokens& node_tokens, store::CurrentPicture& rows, Metrics& metrics);

  /// `handler` is that of the route, with its context.
  void Add(const Route& route, Handler handler);
  void DelegateBy(Delegate delegate) { delegate_ = std::move(delegate); }

  /// The handler's answer, or its error in the JSON format of the API.
  http::Response Handle(const http::Request& request) const;

  /// Whether the route of this request takes the body as bytes, in pieces.
  bool StreamsBody(const http::Request& request) const;

  /// Calls since the start, by method, route and status.
  const ByLabels<Count>& answers() const { return answers_; }
  /// Their durations, by method and route.
  const ByLabels<Durations>& took() const { return took_; }

 private:
  struct Entry {
    Route route;
    std::vector<std::string> segments;
    Handler handler;
    nlohmann::json fields;  ///< see FieldsOf()
  };

  /// Sets `entry` to one with this path and, if there is any, this method.
  Result<http::Response> Dispatch(const http::Request& request, const Entry*& entry) const;
  static http::Response Refuse(const http::Request& request, const Error& error);
  void NoteAnswer(const Entry* entry, const http::Request& request, int status,
                  std::chrono::nanoseconds took) const;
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
};

/// Converts `body` to the text that is sent.
std::string ToText(const nlohmann::json& body);
/// A 200 with `body`.
http::Response Json(const nlohmann::json& body);

/// The decoded segments of `path`. Empty ones are left out, because a client whose base URL ends in
/// a slash sends two slashes. kInvalid: a wrong escape or a control character.
Result<std::vector<std::string>> SplitPath(std::string_view path);

}  // namespace sf::api
