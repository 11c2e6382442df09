// SPDX-License-Identifier: Apache-2.0
// sf ssh-config prints settings for OpenSSH. They call two verbs at each login, which find the
// instance by its name, so the settings outlast a rebuild.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "node/base/text.h"
#include "node/cli/args/verb.h"
#include "node/cli/ssh/program.h"
#include "node/cli/ssh/ssh_hosts.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/cli/tunnels/standard_streams.h"
#include "node/types/endpoints/instances.h"
#include "node/types/instance_view.h"

namespace sf::cli {
namespace {

std::string HostKeyAliasOf(const Guest& guest) { return Lowered(guest.instance.name) + ".sf"; }

/// Returns flags that choose this login, also after `sf use`. They contain no key.
std::string LoginFlags(const Settings& settings) {
  constexpr std::size_t kSpareNodes = 2;
  if (!settings.local.empty()) return "--local";
  std::string urls = settings.url;
  for (std::size_t i = 0; i < std::min(settings.others.size(), kSpareNodes); ++i)
    urls += "," + settings.others[i];
  return fmt::format("--apiurl {} --namespace {}", ProxyWord(urls), ProxyWord(settings.name_space));
}

/// `ref` names the instance, and `flags` the login.
std::string HostBlock(const std::string& hosts, const Guest& guest, const std::string& ref,
                      const std::string& flags) {
  std::string block = fmt::format("Host {}\n", hosts);
  // Other keys of an SSH agent would use up the server's six attempts.
  if (WhyNoKeyFits(guest).empty()) {
    block += "  IdentitiesOnly yes\n";
  } else if (CountAgentKeys() > kMaxAuthTries && !FittingIdentities(guest).empty()) {
    Warn(
        fmt::format("only your ssh-agent has the key of {}, so ssh may try too many others first; "
                    "save the public key as ~/.ssh/NAME.pub, and repeat this command",
                    guest.instance.name));
  }
  if (guest.login.user && IsLoginUser(*guest.login.user))
    block += fmt::format("  User {}\n", *guest.login.user);
  for (const std::string& file : IdentitiesFor(guest)) {
    if (!file.contains("${")) {
      block += fmt::format("  IdentityFile {}\n", ProxyWord(file));
    } else {
      Warn(fmt::format("cannot use key {} in an SSH configuration; rename the file", file));
    }
  }
  block += fmt::format("  ProxyCommand {} {} instance ssh-proxy {}\n", ProxyWord(OwnPath()), flags,
                       ProxyWord(ref));
  if (guest.login.host_keys.empty())
    return block + fmt::format("  HostKeyAlias {}\n", guest.instance.uuid);
  // ssh replaces no tokens in the first word of this command.
  return block + fmt::format(
                     "  KnownHostsCommand {} {} instance host-keys {}\n"
                     "  HostKeyAlias {}\n"
                     "  StrictHostKeyChecking yes\n"
                     "  UserKnownHostsFile /dev/null\n"
                     "  UpdateHostKeys no\n",
                     ShellQuoted(OwnPath()), flags, ProxyWord(ref), HostKeyAliasOf(guest));
}

Result<Outcome> PrintSshConfig(ApiClient& client, const Arguments& /*given*/, Style style) {
  const auto hosts = TRY(ListSshHosts(client));
  std::map<std::string, int> uses;
  for (const auto& instance :
       TRY(client.Call(endpoints::kListInstances, {}, In<InstanceQuery>(client.name_space())))) {
    if (!IsEnding(instance.state)) ++uses[instance.name];
  }
  std::string text;
  for (const auto& [host, guest] : hosts) {
    const std::string name = guest.instance.name;
    // An administrator's bare name would also find the instance of a tenant.
    std::string ref = fmt::format("{}/{}", client.name_space(), name);
    std::string patterns = name + ".sf";
    if (uses[name] > 1) {
      ref = guest.instance.uuid;
      patterns = fmt::format("{}-{:.8}.sf", name, ref);
      Warn(fmt::format(
          "several instances are named {}, so one is listed as {} until its next rebuild", name,
          patterns));
    } else if (uses.try_emplace(Lowered(name), 1).second) {
      patterns += " " + Lowered(patterns);  // Some editors write host names in lower case.
    }
    text += HostBlock(patterns, guest, ref, LoginFlags(client.settings())) + "\n";
  }
  return Outcome{Render(RawText(), style, text)};
}

Result<Guest> FindGuest(ApiClient& client, const Arguments& given) {
  Guest guest;
  guest.instance = TRY(client.Call(endpoints::kGetInstance, {Text(given, "instance")}));
  guest.login = guest.instance.login.value_or(LoginView());
  return guest;
}

Result<Outcome> ProxySsh(ApiClient& client, const Arguments& given, Style /*style*/) {
  Guest guest = TRY(FindGuest(client, given));
  // A server may answer although the boot has not ended in time.
  if (const auto arrived = AwaitGuest(client, guest, AwaitedByLogin(client), client.patience());
      !arrived) {
    if (arrived.error().code == Code::kTimeout) return std::unexpected(arrived.error());
    auto server = GreetSshServer(client, guest.instance.uuid);
    if (!server) return std::unexpected(arrived.error());
    guest.server = *std::move(server);
  }
  TRY(RelayStandardStreams(std::move(guest.server)));
  return Outcome{};
}

Result<Outcome> PrintHostKeys(ApiClient& client, const Arguments& given, Style style) {
  Guest guest = TRY(FindGuest(client, given));
  if (guest.login.host_keys.empty())
    TRY(AwaitGuest(client, guest, Awaited::kHostKeys, client.patience()));
  return Outcome{Render(RawText(), style, KnownHosts(HostKeyAliasOf(guest), guest.login))};
}

}  // namespace

Verb SshConfigCommand() {
  Verb verb = MakeVerb(
      "ssh-config", endpoints::kListInstances,
      "Print an SSH configuration that lets ssh, rsync and editors reach each instance as NAME.sf.",
      "ssh-config > ~/.ssh/sf.conf", Nothing());
  verb.run = &PrintSshConfig;
  return verb;
}

std::vector<Verb> SshConfigVerbs() {
  const Parameter instance = {"instance", "its name or UUID"};
  Verb proxy = MakeVerb(
      "ssh-proxy", endpoints::kCreateTicket,
      "Wait for the SSH server, and connect standard input and output to it; for sf ssh-config.",
      "ssh-proxy web1", Nothing(), {instance});
  proxy.run = &ProxySsh;
  Verb keys = MakeVerb("host-keys", endpoints::kGetInstance,
                       "Print the SSH host keys, in known_hosts format; for sf ssh-config.",
                       "host-keys web1", Nothing(), {instance});
  keys.run = &PrintHostKeys;
  proxy.is_saved = keys.is_saved = true;
  return {proxy, keys};
}

}  // namespace sf::cli
