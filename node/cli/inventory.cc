// SPDX-License-Identifier: Apache-2.0
// sf inventory: the instances of a namespace, for Ansible.
#include <algorithm>
#include <cctype>
#include <filesystem>

#include "node/base/text.h"
#include "node/cli/api_client.h"
#include "node/cli/ssh.h"
#include "node/cli/terminal.h"
#include "node/cli/verb.h"
#include "node/cli/yaml_writer.h"
#include "node/types/instance_view.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// Ansible wants the names of groups to be identifiers, and has two groups of its own.
std::string GroupName(std::string name) {
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  const bool taken = name == "all" || name == "ungrouped";
  return taken || name.empty() || std::isdigit(name.front()) != 0 ? "_" + name : name;
}

/// Waits for a guest that boots, if it was told whom to let in.
SshFacts FactsOf(ApiClient& client, const json& instance) {
  const bool told = !instance["ssh_key"].is_null() || !instance["user_data"].is_null();
  const auto console = AwaitBoot(client, instance["uuid"], client.patience(),
                                 [&](const std::string&) { return !told; });
  return ReadSshFacts(console.value_or(""));
}

/// The arguments of ssh contain no key of the API: the sf that ssh starts finds its own.
json HostVariables(ApiClient& client, const std::string& uuid, const SshFacts& facts) {
  std::error_code ignored;
  const std::string sf = std::filesystem::read_symlink("/proc/self/exe", ignored);
  std::string words =
      "-o " + ShellQuoted(fmt::format("ProxyCommand={} --namespace {} instance forward %h 22 -",
                                      ShellQuoted(sf), ShellQuoted(client.name_space())));
  const auto key = std::ranges::max_element(
      facts.host_keys, {}, [](const std::string& one) { return one.starts_with("ssh-ed25519"); });
  if (key != facts.host_keys.end()) {
    words += fmt::format(
        " -o 'KnownHostsCommand=/bin/echo {} {}' -o StrictHostKeyChecking=yes"
        " -o UserKnownHostsFile=/dev/null -o UpdateHostKeys=no",
        uuid, *key);
  }
  json variables = {{"ansible_host", uuid}, {"ansible_ssh_common_args", words}};
  if (!facts.host_keys.empty())
    variables["ansible_user"] = facts.user.empty() ? "root" : facts.user;
  return variables;
}

Result<Outcome> Inventory(ApiClient& client, const Arguments& /*given*/, Style style) {
  const json here = {{"namespace", client.name_space()}};
  std::map<json, json> groups;
  for (const json& group : TRY(client.Ask("GET", "/groups", here)))
    groups[group["uuid"]] = group["name"];
  json all = {{"hosts", json::object()}};
  for (const json& instance : TRY(client.Ask("GET", "/instances", here))) {
    const std::string uuid = instance["uuid"];
    const InstanceState state = InstanceStateIn(instance);
    if (IsEnding(state) || state == InstanceState::kError || instance["interfaces"].empty())
      continue;
    std::string name = instance["name"];
    if (all["hosts"].contains(name)) name += "-" + uuid.substr(0, 8);
    const SshFacts facts = FactsOf(client, instance);
    if (facts.host_keys.empty()) Warn(name + " shows no SSH host keys on its console");
    all["hosts"][name] = HostVariables(client, uuid, facts);
    json tags = instance["metadata"].value("tags", json::array());
    tags.push_back(groups[instance.value("group_uuid", json())]);
    for (const json& tag : tags) {
      if (tag.is_string()) all["children"][GroupName(tag)]["hosts"][name] = json::object();
    }
  }
  const json inventory = {{"all", all}};
  return Outcome{style == Style::kJson ? ToText(inventory) + "\n" : ToYaml(inventory)};
}

}  // namespace

Verb InventoryCommand() {
  Verb verb = MakeVerb("inventory", "GET", "/instances",
                       "Print an inventory for Ansible, with a group for each group and tag. It "
                       "leads to the instances through the API, and has their users and host keys.",
                       "inventory > hosts.yaml", Nothing());
  verb.run = &Inventory;
  return verb;
}

}  // namespace sf::cli
