// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "node/cli/client.h"

namespace sf::cli {

/// A job waits this long for a cluster or a guest that does not answer.
inline constexpr std::chrono::minutes kLongestOutage{5};

/// Logs in, and has `client` fail over to all nodes, also if its settings name only one.
Result<void> UseAllNodes(ApiClient& client);

/// Repeats `call` while it returns kUnavailable, so a repeat must do no harm. A signal ends the
/// wait.
template <class Call>
auto OutlastOutage(const ApiClient& client, const Call& call,
                   std::chrono::seconds longest = kLongestOutage) -> decltype(call()) {
  decltype(call()) result;
  (void)WaitUntil(client, [&](Elapsed waited) {
    result = call();
    return result || result.error().code != Code::kUnavailable || waited >= longest;
  });
  return result;
}

}  // namespace sf::cli
