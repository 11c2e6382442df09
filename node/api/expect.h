// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <variant>

#include "node/api/route.h"
#include "node/store/metadata.h"
#include "node/types/json_fields.h"

// The field `expect` makes a request conditional, so that a client which shows a form for minutes
// does not undo what others have changed meanwhile.
namespace sf::api {

/// Describes an object that has the names of `Fields`, each optional and with any value.
template <class Fields>
struct Expectation {
  nlohmann::json value = {};
};

template <class Fields>
void ListApiFields(Expectation<Fields>& expectation, auto field) {
  for (const FieldShape& each : ShapeOf<Fields>()->fields)
    field(each.key.c_str(), expectation.value, {});
}

/// Describes `Request` with that field. No handler reads it by this type.
template <class Request, class Fields>
struct WithExpect : Request {
  static constexpr std::string_view kSchema = {};

  nlohmann::json expect = {};
};

template <class Request, class Fields>
void ListApiFields(WithExpect<Request, Fields>& request, auto field) {
  ListApiFields(static_cast<Request&>(request), field);
  field("expect", request.expect,
        {.about = "Make the change only if these fields still have these values; false: only if "
                  "it replaces nothing",
         .keeps_null = true},
        DescribedAs<std::variant<Expectation<Fields>, bool>>());
}

/// Declares that the handler of `endpoint`, which is in `table` already, calls IfExpected().
/// `expect` has the names of the request, or those of `Fields` if the request does not name the
/// state that it changes.
template <class Request, class View, class Fields = Request>
void AllowExpect(RouteTable& table, const endpoints::Endpoint<Request, View>& endpoint,
                 DescribedAs<Fields> /*names*/ = {}) {
  for (Route& route : table.routes) {
    if (route.endpoint.method == endpoint.method && route.endpoint.path == endpoint.path)
      route.request = ShapeOf<WithExpect<Request, Fields>>();
  }
}

/// Names what a request edits.
struct Edited {
  std::string name;  ///< Messages call it so.
  /// Locks it, and returns its fields with the names that `expect` has and the values that a GET
  /// shows, or null if it does not exist.
  std::function<Result<nlohmann::json>(store::Store&)> lock_and_read;
};

/// Returns an error in the field `expect` unless `current`, which may be null, is as `expected`.
Result<void> CheckExpected(const nlohmann::json& expected, const nlohmann::json& current,
                           const std::string& name);

/// Runs `change`. If the call has `expect`, checks that first, in the same transaction.
template <class Change>
auto IfExpected(control::Context& context, const Call& call, const Edited& edited,
                const Change& change) -> decltype(change(context)) {
  using Outcome = decltype(change(context));
  if (!IsGiven(call.body, "expect")) return change(context);
  const std::function<Outcome(control::Context&)> checked =
      [&](control::Context& within) -> Outcome {
    const nlohmann::json current = TRY(edited.lock_and_read(within.store));
    TRY(CheckExpected(call.body.at("expect"), current, edited.name));
    return change(within);
  };
  return control::Together(context, store::Finish::kCommit, checked);
}

}  // namespace sf::api
