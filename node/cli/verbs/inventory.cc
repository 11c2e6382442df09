// SPDX-License-Identifier: Apache-2.0
// sf inventory: the instances of a namespace, for Ansible.
#include <algorithm>
#include <cctype>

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

namespace sf::cli {
namespace {

using nlohmann::json;

/// Ansible wants the names of groups to be identifiers, in any script, and has two groups of its
/// own.
std::string GroupName(std::string name) {
  std::ranges::replace_if(
      name, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; }, '_');
  const bool taken = name == "all" || name == "ungrouped";
  return taken || name.empty() || std::isdigit(static_cast<unsigned char>(name.front())) != 0
             ? "_" + name
             : name;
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
  std::map<std::string, json> groups;
  for (const GroupView& group :
       TRY(client.Call(endpoints::kListGroups, {}, In<ListScope>(client.name_space()))))
    groups[group.uuid] = group.name;
  json all = {{"hosts", json::object()}};
  for (const auto& [name, guest] : TRY(ListSshHosts(client))) {
    const InstanceView& instance = guest.instance;
    all["hosts"][name] = HostVariables(client, instance.uuid, guest.login);
    json tags = instance.metadata.value("tags", json::array());
    tags.push_back(groups[instance.group_uuid.value_or("")]);
    for (const json& tag : tags) {
      if (tag.is_string()) all["children"][GroupName(tag)]["hosts"][name] = json::object();
    }
  }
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
