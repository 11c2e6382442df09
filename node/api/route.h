// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <type_traits>
#include <vector>

#include "node/api/openapi/shape.h"
#include "node/control/context.h"
#include "node/http/message.h"
#include "node/model/caller.h"
#include "node/types/endpoints/endpoint.h"

namespace sf::api {

using control::Wake;
using endpoints::Access;
using endpoints::Empty;
using endpoints::Form;

/// Holds a request after routing: its caller, the names in its path, and its parsed body.
struct Call {
  const http::Request& request;
  Caller caller;
  std::vector<std::string> names;  ///< These are the decoded {…} segments of the path, in order.
  nlohmann::json body;             ///< It is always an object.
  store::Reading rows;             ///< Only reads have them; see ListRows().
  bool only_looks = false;         ///< See Operation::OnlyLooks().
  mutable std::vector<std::string> warnings = {};  ///< They go into the Warning header.

  control::Request ToRequest() const { return {caller, body, warnings}; }
};

struct Context;
using Answer = Result<http::Response>;

/// Finds the only node that can answer a call. Other nodes forward the call to it.
using FindNode = Result<NodeId> (*)(Context&, const Call&);
inline constexpr FindNode kAnyNode = nullptr;

/// Binds an endpoint to its handler.
struct Route {
  endpoints::Operation endpoint;
  const Shape* request = ShapeOf<Empty>();
  const Shape* answer = nullptr;
  const Shape* dry_run_answer = nullptr;  ///< It is set only if it differs from `answer`.
  std::function<Answer(Context&, const Call&)> handler = {};
  FindNode answered_by = kAnyNode;
  bool is_delegable = false;
};

/// Returns a 200 with `body`, and with a warning if the rows of `call` are out of date.
http::Response FromRows(const Call& call, const nlohmann::json& body);
http::Response FromRows(const Call& call, std::string body);

template <class View>
Answer Respond(const Call& call, Result<View> answer) {
  if (!answer) return std::unexpected(std::move(answer).error());
  if constexpr (std::is_same_v<View, http::Response>) {
    return answer;
  } else if constexpr (std::is_void_v<View>) {
    return FromRows(call, nlohmann::json());
  } else {
    return FromRows(call, ToApi(*answer));
  }
}

/// Collects routes. The first one that fits a call wins.
struct RouteTable {
  std::vector<Route> routes;

  /// A handler takes the request of its endpoint as a third parameter, if it needs it. It returns
  /// the endpoint's answer, or an http::Response if it sets headers or passes on another node's.
  template <class Request, class View, class Returned, class... Taken>
  void Add(const endpoints::Endpoint<Request, View>& endpoint,
           Result<Returned> (*handler)(Context&, const Call&, const Taken&...),
           FindNode answered_by = kAnyNode) {
    static_assert((std::is_same_v<Taken, Request> && ...),
                  "the handler takes another request than its endpoint declares");
    static_assert(std::is_same_v<Returned, View> || std::is_same_v<Returned, http::Response>,
                  "the handler returns another answer than its endpoint declares");
    Route route{.endpoint = endpoint,
                .request = ShapeOf<Request>(),
                .answer = ShapeOf<View>(),
                .answered_by = answered_by};
    if constexpr (requires { typename Request::DryRunAnswer; })
      route.dry_run_answer = ShapeOf<typename Request::DryRunAnswer>();
    route.handler = [handler](Context& api, const Call& call) -> Answer {
      if constexpr (sizeof...(Taken) == 0) {
        return Respond(call, handler(api, call));
      } else {
        Request request;
        TRY(codec::Read(call.body, request, "", {}, codec::Source::kRequest));
        return Respond(call, handler(api, call, request));
      }
    };
    routes.push_back(std::move(route));
  }

  /// Adds a route that only works on rows, in many statements. A node that is far from the database
  /// passes it to the node beside it. Its handler must not ask other nodes.
  void AddDelegable(const auto& endpoint, auto handler) {
    Add(endpoint, handler);
    routes.back().is_delegable = true;
  }
};

}  // namespace sf::api
