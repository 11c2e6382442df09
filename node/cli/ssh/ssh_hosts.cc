// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/ssh_hosts.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/base/text.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/instances.h"
#include "node/types/instance_view.h"

namespace sf::cli {
namespace {

bool IsListed(const InstanceView& instance) {
  const InstanceState state = instance.state;
  return !IsEnding(state) && state != InstanceState::kError && !instance.interfaces.empty();
}

/// Returns how long sf waits for `guest`. One without a sign may never give any.
std::chrono::seconds PatienceWith(const ApiClient& client, const Guest& guest) {
  constexpr std::chrono::seconds kForFirstSign{10};
  const InstanceView& instance = guest.instance;
  const bool has_login = instance.ssh_key || instance.user_data;
  if (!has_login || !guest.login.host_keys.empty() || guest.login.boot == BootState::kComplete ||
      guest.login.boot == BootState::kSilent || guest.login.boot == BootState::kPanicked)
    return {};
  if (IsUnderConstruction(instance.state)) return client.patience();
  if (instance.power_state != PowerState::kOn) return {};
  return guest.login.boot == BootState::kUnknown ? std::min(kForFirstSign, client.patience())
                                                 : client.patience();
}

/// Returns the instances of the namespace. All that boot are awaited together.
Result<std::vector<Guest>> AwaitAll(ApiClient& client) {
  std::vector<Guest> guests;
  const auto have_booted = [&](Elapsed waited) -> Result<bool> {
    guests.clear();
    for (const InstanceView& instance :
         TRY(client.Call(endpoints::kListInstances, {}, In<InstanceQuery>(client.name_space())))) {
      if (IsListed(instance)) guests.push_back({instance, instance.login.value_or(LoginView())});
    }
    const auto is_awaited = [&](const Guest& guest) {
      return waited < PatienceWith(client, guest);
    };
    return std::ranges::none_of(guests, is_awaited);
  };
  const InterruptionNotice notice(kNothingChanged);
  TRY(WaitUntil(client, have_booted));
  return guests;
}

}  // namespace

Result<std::map<std::string, Guest>> ListSshHosts(ApiClient& client) {
  std::map<std::string, Guest> hosts;
  for (Guest& guest : TRY(AwaitAll(client))) {
    std::string name = guest.instance.name;
    if (hosts.contains(name)) name += "-" + guest.instance.uuid.substr(0, 8);
    if (guest.login.host_keys.empty()) Warn(name + " has not reported its SSH host keys");
    hosts.emplace(std::move(name), std::move(guest));
  }
  return hosts;
}

std::string ProxyWord(const std::string& text) {
  std::string word;
  for (const char c : ShellQuoted(text)) word.append(c == '%' ? 2 : 1, c);
  return word;
}

}  // namespace sf::cli
