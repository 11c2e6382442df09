// SPDX-License-Identifier: Apache-2.0
// sf inventory: the instances of a namespace, for Ansible.
#include <algorithm>
#include <cctype>
#include <compare>
#include <functional>
#include <map>

#include "node/base/text.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/lab/yaml_writer.h"
#include "node/cli/ssh/guest_login.h"
#include "node/cli/ssh/program.h"
#include "node/cli/ssh/ssh_hosts.h"
#include "node/types/endpoints/groups.h"
#include "node/types/endpoints/instances.h"
#include "node/types/login.h"
#include "node/types/tags.h"

namespace sf::cli {
namespace {

using nlohmann::json;

bool FitsIdentifier(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte >= 0x80 || std::isalnum(byte) != 0;
}

/// The instances with one tag, or the members of one group.
struct HostGroup {
  std::string kind;
  std::string name;

  auto operator<=>(const HostGroup&) const = default;

  /// Ansible wants identifiers, in any script. No other group has this one, and no host, because
  /// the names of those have no underscores.
  std::string FullName() const {
    std::string full = kind + "_";
    for (const char c : name)
      full += FitsIdentifier(c) ? std::string(1, c) : fmt::format("_{:02x}", int{c});
    return full;
  }

  /// Ansible has the groups `all` and `ungrouped` itself.
  std::string ShortName() const {
    std::string plain = name;
    std::ranges::replace_if(plain, std::not_fn(&FitsIdentifier), '_');
    const bool needs_prefix = plain.empty() || plain == "all" || plain == "ungrouped" ||
                              std::isdigit(static_cast<unsigned char>(plain.front())) != 0;
    return needs_prefix ? "_" + plain : plain;
  }
};

/// Each group also gets its short name, unless that would mean something else, too.
void AddGroups(const std::map<HostGroup, json>& groups, json& all) {
  std::map<std::string, int> uses;
  for (const auto& host : all["hosts"].items()) ++uses[host.key()];
  for (const auto& [group, hosts] : groups) {
    ++uses[group.FullName()];
    ++uses[group.ShortName()];
  }
  for (const auto& [group, hosts] : groups) {
    all["children"][group.FullName()]["hosts"] = hosts;
    if (uses[group.ShortName()] == 1) all["children"][group.ShortName()]["hosts"] = hosts;
  }
}

/// The arguments of ssh contain no key of the API: the sf that ssh starts finds its own.
json HostVariables(ApiClient& client, const std::string& uuid, const LoginView& facts) {
  std::string words =
      "-o " + ShellQuoted(fmt::format("ProxyCommand={} --namespace {} instance forward %h 22 -",
                                      ProxyWord(OwnPath()), ProxyWord(client.name_space())));
  const auto key = std::ranges::max_element(
      facts.host_keys, {}, [](const std::string& one) { return one.starts_with("ssh-ed25519"); });
  if (key != facts.host_keys.end()) {
    words += fmt::format(
        " -o 'KnownHostsCommand=/bin/echo {} {}' -o StrictHostKeyChecking=yes"
        " -o UserKnownHostsFile=/dev/null -o UpdateHostKeys=no",
        uuid, *key);
  }
  json variables = {{"ansible_host", uuid}, {"ansible_ssh_common_args", words}};
  if (facts.user || !facts.host_keys.empty())
    variables["ansible_user"] = facts.user.value_or("root");
  return variables;
}

Result<Outcome> Inventory(ApiClient& client, const Arguments& /*given*/, Style style) {
  std::map<std::string, std::string> group_names;
  for (const GroupView& group :
       TRY(client.Call(endpoints::kListGroups, {}, In<ListScope>(client.name_space()))))
    group_names[group.uuid] = group.name;
  json all = {{"hosts", json::object()}};
  std::map<HostGroup, json> groups;
  for (const auto& [name, guest] : TRY(ListSshHosts(client))) {
    const InstanceView& instance = guest.instance;
    all["hosts"][name] = HostVariables(client, instance.uuid, guest.login);
    for (const std::string& tag : TagsOf(instance.metadata))
      groups[{"tag", std::string(Trimmed(tag))}][name] = json::object();
    if (const auto group = group_names.find(instance.group_uuid.value_or(""));
        group != group_names.end())
      groups[{"group", group->second}][name] = json::object();
  }
  AddGroups(groups, all);
  const json inventory = {{"all", all}};
  return Outcome{style == Style::kJson ? JsonText(inventory) + "\n" : ToYaml(inventory)};
}

}  // namespace

Verb InventoryCommand() {
  Verb verb =
      MakeVerb("inventory", endpoints::kListInstances,
               "Print an inventory for Ansible, with a group for each group and tag. It reaches "
               "the instances through the API, and includes their users and host keys.",
               "inventory > hosts.yaml", Nothing());
  verb.run = &Inventory;
  return verb;
}

}  // namespace sf::cli
