// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "node/client/api_client.h"

namespace sf::client {

using Elapsed = std::chrono::nanoseconds;

/// Looks at something, and returns whether the wait is over. An error ends it, too: each look knows
/// its own time limit, and what to say about it.
using Look = std::function<Result<bool>(Elapsed waited)>;

/// Looks at once, and then after pauses that grow with the time. The client's listener can end it.
Result<void> WaitUntil(const ApiClient& client, const Look& look);

/// A wait without a time limit of its own ends if no node answers for this long.
inline constexpr std::chrono::minutes kMaxRestart{1};

/// Does the same, and before each further look reads `view` again from `endpoint`, and its `text`.
/// They stay as they are while no node answers, because one may be restarting, but at most for
/// `max_outage`.
template <class Request, class View>
Result<void> Watch(ApiClient& client, const endpoints::Endpoint<Request, View>& endpoint,
                   const Names& names, View& view, const Look& look, std::string* text = nullptr,
                   Elapsed max_outage = Elapsed::max()) {
  Elapsed answered{};
  bool is_first = true;
  return WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
    // A shared wait may have begun long ago, and must not time out on an old view.
    if (std::exchange(is_first, false) && waited < std::chrono::seconds(1)) return look(waited);
    const auto next = client.CallForText(endpoint, names, nullptr, {.text = text});
    if (next) {
      view = TRY(ParseAnswer<View>(*next));
      answered = waited;
    } else if (next.error().code != Code::kUnavailable || waited - answered > max_outage) {
      return std::unexpected(next.error());
    }
    return look(waited);
  });
}

}  // namespace sf::client
