// SPDX-License-Identifier: Apache-2.0
#include "node/cli/perform.h"

#include <chrono>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/reference.h"
#include "node/base/text.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/networks.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

/// If `view` has a column for `field`, replaces each UUID in it by the name that `list` has for it.
void UseNames(ApiClient& client, const View& view, const FieldPath& field, const auto& list,
              std::string& answer) {
  const auto has_it = [&field](const auto& table) {
    return std::ranges::count(table.columns, field, &Column::field) > 0;
  };
  const std::string key = JsonText(field.text()) + ":";
  if ((!has_it(view) && std::ranges::none_of(view.parts, has_it)) ||
      answer.find(key) == std::string::npos)
    return;
  const auto objects = client.Call(list);
  if (!objects) return;
  for (const auto& object : *objects) {
    const std::string old = key + JsonText(object.uuid);
    for (std::size_t at = 0; (at = answer.find(old, at)) != std::string::npos; ++at)
      answer.replace(at, old.size(), key + JsonText(object.name));
  }
}

/// Adds a column to a table of interfaces, if any of them has an IPv6 address.
View WithIpv6(View view, const std::string& answer) {
  const auto ipv4 =
      std::ranges::find(view.columns, FieldPath(&InterfaceView::ipv4), &Column::field);
  if (view.kind != View::Kind::kTable || ipv4 == view.columns.end()) return view;
  const auto interfaces = ParseAnswer<std::vector<InterfaceView>>(answer);
  if (interfaces &&
      std::ranges::any_of(*interfaces, [](const auto& one) { return one.ipv6.has_value(); }))
    view.columns.insert(ipv4 + 1, Column{"IPV6", &InterfaceView::ipv6});
  return view;
}

}  // namespace

Result<std::string> Send(ApiClient& client, const endpoints::Operation& endpoint,
                         const client::Names& names, const json& body) {
  const InterruptionNotice notice(endpoint.method == endpoints::kGet
                                      ? kNothingChanged
                                      : "the request takes effect if the cluster has accepted it");
  return client.CallForText(endpoint, names, body);
}

Result<void> AddPassword(const std::string& first, View& view, std::string& last) {
  const auto instance = TRY(ParseAnswer<InstanceView>(first));
  if (!instance.password) {
    Warn(fmt::format("the node did not return a password; to get one: sf instance password {}",
                     ReferenceTo(instance.name_space, instance.name)));
    return {};
  }
  auto fields = TRY(ParseAnswer<JsonObject>(last));
  fields[KeyOf(&InstanceView::password)] = *instance.password;
  last = JsonText(fields);
  view.columns.push_back({"Password", &InstanceView::password});
  return {};
}

Result<std::string> Present(ApiClient& client, const View& view, Style style, std::string answer) {
  const std::string_view opening = view.kind == View::Kind::kTable    ? "["
                                   : view.kind == View::Kind::kRecord ? "{"
                                                                      : "";
  if (!opening.empty() && (!Trimmed(answer).starts_with(opening) || !json::accept(answer)))
    return Fail(Code::kUnavailable, "unexpected response from the node: {:.200}", answer);
  if (style.columns == 0 || style != Style::kPretty) return Render(view, style, answer);
  if (!style.uuids) {
    UseNames(client, view, &InterfaceView::network_uuid, endpoints::kListNetworks, answer);
    UseNames(client, view, &InterfaceView::instance_uuid, endpoints::kListInstances, answer);
  }
  if (view.on_terminal != nullptr) return view.on_terminal(client, answer, style);
  return Render(WithIpv6(view, answer), style, answer);
}

int ExitCodeOf(Code code) {
  switch (code) {
    case Code::kInvalid: return kExitUsage;
    case Code::kNotFound: return 3;
    case Code::kUnauthorized: return 4;
    case Code::kUnavailable: return 5;
    case Code::kNotReady: return 6;
    default: return kExitFailed;
  }
}

Result<int> Perform(ApiClient& client, const Verb& verb, const Arguments& arguments,
                    const json& body, Style style,
                    const std::function<void(const std::string&)>& print) {
  if (verb.run != nullptr) {
    const Outcome outcome = TRY(verb.run(client, arguments, style));
    print(outcome.text);
    return outcome.status;
  }
  std::string answer;
  Result<void> waited;
  json sent = body;
  if (verb.prepare != nullptr) TRY(verb.prepare(client, arguments, sent));
  std::string first_answer;
  for (const Call& call : verb.calls) {
    const bool is_first = &call == &verb.calls.front();
    const endpoints::Operation& endpoint = call.endpoint;
    answer = TRY(Send(client, endpoint, NamesFor(endpoint, verb, arguments), sent));
    if (is_first) first_answer = answer;
    if (call.wait != nullptr && client.patience() > 0s) waited = call.wait(client, answer);
    // The view is for the answer of the last call. A script still learns what was begun.
    if (!waited && &call != &verb.calls.back()) {
      if (waited.error().code != Code::kNotFound) print(Render(verb.view, style, answer));
      return tl::unexpected(std::move(waited).error());
    }
    if (waited && is_first && verb.follow != nullptr) TRY(verb.follow(client, arguments, answer));
  }
  View view = verb.view;
  if (Has(arguments, "password")) TRY(AddPassword(first_answer, view, answer));
  print(TRY(Present(client, view, style, answer)));
  if (!waited) return tl::unexpected(std::move(waited).error());
  return 0;
}

}  // namespace sf::cli
