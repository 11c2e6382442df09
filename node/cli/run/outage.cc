// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/outage.h"

#include <string>
#include <utility>
#include <vector>

#include "node/cli/verbs/login.h"

namespace sf::cli {

Result<void> UseAllNodes(ApiClient& client) {
  TRY(client.Connect());
  if (!client.settings().local.empty()) return {};
  std::vector<std::string> urls = AllUrls(client.settings(), client.nodes());
  std::erase(urls, client.settings().url);
  client.FailOverTo(std::move(urls));
  return {};
}

}  // namespace sf::cli
