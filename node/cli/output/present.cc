// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/present.h"

#include <algorithm>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/networks.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// If `view` has a column for `field`, replaces each UUID in it by the name that `list` has for it.
void UseNames(ApiClient& client, const View& view, const FieldPath& field, const auto& list,
              std::string& answer) {
  const auto has_it = [&field](const auto& table) {
    return std::ranges::contains(table.columns, field, &Column::field);
  };
  const std::string key = JsonText(field.text()) + ":";
  if ((!has_it(view) && std::ranges::none_of(view.parts, has_it)) || !answer.contains(key)) return;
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

}  // namespace sf::cli
