// SPDX-License-Identifier: Apache-2.0
#include "node/client/older_nodes.h"

#include <utility>

#include "node/client/api_client.h"
#include "node/types/codec.h"
#include "node/types/console_signs.h"
#include "node/types/network.h"

namespace sf::cli {

Reason ReasonOfOlderNode(int status, std::string_view message) {
  const Reason general = ReasonOfStatus(status);
  if (general == Reason::kInvalid && message.starts_with("the agent in instance "))
    return Reason::kAgentNotReady;
  if (general == Reason::kNotReady && message.find(" is error") != std::string_view::npos)
    return Reason::kInError;
  if (message.starts_with("no instance of group")) return Reason::kNoMemberReady;
  return general;
}

Result<void> MakeDefaultNetworkOnOlderNode(ApiClient& client, const std::string& name_space) {
  if (!TRY(client.NodeIsOlder())) return {};
  const auto is_there = [&]() -> Result<bool> {
    auto found =
        client.Ask("GET", std::string("/networks/") + kDefaultNetwork, {{"namespace", name_space}});
    if (!found && found.error().code == Code::kNotFound) return false;
    return TRY(ReadAnswer<NetworkView>(TRY(std::move(found)))).state == NetworkState::kCreated;
  };
  if (TRY(is_there())) return {};
  const auto made =
      client.Call("POST", "/networks", ToApi(DefaultNetworkIn(name_space), Spelling::kShortest));
  // Another job may have made it at the same time.
  if (made || is_there() == true) return {};
  return tl::unexpected(made.error());
}

LoginView LoginOnOlderNode(ApiClient& client, const std::string& instance) {
  ConsoleSigns signs;
  signs.Read(
      client.Call("GET", "/instances/" + instance + "/consoledata", {{"length", -1}}).value_or(""));
  LoginView login;
  if (!signs.user().empty()) login.user = signs.user();
  login.host_keys = signs.host_keys();
  login.boot = login.host_keys.empty() ? signs.boot() : BootState::kComplete;
  return login;
}

}  // namespace sf::cli
