// SPDX-License-Identifier: Apache-2.0
#include "node/client/wait.h"

#include <algorithm>
#include <thread>

namespace sf::client {

Result<void> WaitUntil(const ApiClient& client, const Look& look) {
  using namespace std::chrono_literals;
  const auto waited = [began = client.waiting_since()] {
    return std::chrono::steady_clock::now() - began;
  };
  for (;;) {
    if (TRY(look(waited()))) return {};
    std::this_thread::sleep_for(std::clamp<Elapsed>(waited() / 8, 20ms, 250ms));
    if (client.listener().check) TRY(client.listener().check());
  }
}

}  // namespace sf::client
