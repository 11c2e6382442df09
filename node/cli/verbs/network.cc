// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdio>
#include <iterator>
#include <utility>

#include "node/base/host_name.h"
#include "node/client/api_client.h"
#include "node/cli/args/verb.h"
#include "node/cli/output/terminal_views.h"
#include "node/types/network.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kNetwork = {"network", "its name or UUID"};

View NetworkRecord() {
  return OnTerminal(NetworkOnTerminal(), Record({{"UUID", "/uuid"},
                                                 {"Name", "/name"},
                                                 {"Namespace", "/namespace"},
                                                 {"Netblock", "/netblock"},
                                                 {"DHCP", "/provide_dhcp"},
                                                 {"NAT", "/provide_nat"},
                                                 {"DNS", "/provide_dns"},
                                                 {"May reach", "/reachable"},
                                                 {"Any address", "/any_address"},
                                                 {"Floating gateway", "/floating_gateway"},
                                                 {"VXLAN id", "/vxid"},
                                                 {"State", "/state"},
                                                 {"Metadata", "/metadata"}}));
}

Result<json> NetworkRequest(const Arguments& given) {
  json body = {{"provide_dhcp", !Has(given, "no-dhcp")}, {"provide_nat", !Has(given, "no-nat")}};
  if (!Has(given, "netblock")) body["netblock"] = "auto";
  if (Has(given, "dns")) body["provide_dns"] = true;
  return body;
}

Result<void> CheckIsObeyed(ApiClient&, const Arguments& given, const std::string& answer) {
  if (answer.find("\"any_address\":") != answer.npos ||
      !(Has(given, "reach") || Has(given, "any-address")))
    return {};
  return Fail(Code::kConflict,
              "this node has an older release, and has made the network without --reach and "
              "--any-address: delete it");
}

/// Says on standard error that a network in use is deleted with the last of its instances.
Result<void> TellWaiting(ApiClient&, const Arguments& given, const std::string& answer) {
  const json network = json::parse(answer, nullptr, false);
  if (FromName<NetworkState>(TextAt(network, "state")) != NetworkState::kDeleteWait) return {};
  std::string users;
  for (const json& user : network.value("waits_for", json::array())) {
    if (user.is_string()) users += (users.empty() ? "" : ", ") + user.get<std::string>();
  }
  const std::string& name = Text(given, "network");
  fmt::print(stderr, "{}\n",
             Printable(fmt::format("network {} waits for {}, and is deleted with the last of its "
                                   "instances; to keep it: sf network undelete {}",
                                   name, users.empty() ? "its instances" : users, name)));
  return {};
}

Verb DeleteVerb() {
  Verb verb =
      MakeVerb("delete", "DELETE", "/networks/{network}",
               "Delete a network. If it is in use, it is deleted with the last of its instances.",
               "delete front", Nothing(), {kNetwork, NamespaceFlag()});
  verb.follow = &TellWaiting;
  return verb;
}

/// Finds errors for which the API answers "too early", so that sf would wait in vain.
Result<void> CheckDns(ApiClient& client, const Arguments& given, json&) {
  if (!IsHostName(Text(given, "name"))) {
    return Fail(Code::kInvalid, "{:.60} is not a host name like db or db.internal",
                Text(given, "name"));
  }
  const json network = TRY(client.Ask("GET", PathOf({"GET", "/networks/{network}"}, given)));
  if (network.is_object() && network.value("provide_dns", json()) == true) return {};
  return Fail(Code::kConflict, "network {} has no DNS; make one with: sf network create --dns",
              Text(given, "network"));
}

std::vector<Verb> DnsVerbs() {
  Verb set = MakeVerb("set-dns", "POST", "/networks/{network}/dns",
                      "Set a DNS record, in a network that was created with --dns.",
                      "set-dns front db.internal 10.0.0.9", Nothing(),
                      {kNetwork,
                       {"name", "a host name, with or without dots", "name"},
                       {"address", "IPv4 address that the name resolves to", "value"}});
  Verb remove = MakeVerb("delete-dns", "DELETE", "/networks/{network}/dns", "Delete a DNS record.",
                         "delete-dns front db.internal", Nothing(),
                         {kNetwork, {"name", "of the record", "name"}});
  set.prepare = remove.prepare = &CheckDns;
  return {MakeVerb("dns", "GET", "/networks/{network}/dns",
                   "List the DNS records. The names of instances are not among them.", "dns front",
                   Table({{"NAME", "/name"}, {"ADDRESS", "/value"}}), {kNetwork}),
          std::move(set), std::move(remove)};
}

std::vector<Parameter> NetworkParameters() {
  return {{"name", "of the network", "name"},
          {"[netblock]",
           "like 10.0.0.0/24; its first address is the router's (default: a free /24)", "netblock"},
          {"--dhcp", "provide DHCP (default)", {}, Type::kSwitch},
          {"--no-dhcp", "do not", {}, Type::kSwitch},
          {"--nat", "let instances reach the outside with NAT (default)", {}, Type::kSwitch},
          {"--no-nat", "do not", {}, Type::kSwitch},
          {"--dns", "provide DNS with the names of the instances", {}, Type::kSwitch},
          {"--reach", kReachHelp, "reach", Type::kReach},
          {"--any-address",
           "guests may use any address, MAC address and IPv6 among themselves, as for keepalived "
           "or Kubernetes",
           "any_address", Type::kSwitch},
          NamespaceFlag()};
}

Verb ReachVerb() {
  return MakeVerb("reach", "PUT", "/networks/{network}/reach",
                  "Change what its guests may reach outside. sf events shows refused names.",
                  "reach ci github.com,pypi.org,192.0.2.0/24", NetworkRecord(),
                  {kNetwork, {"list", kReachHelp, "reach", Type::kReach}});
}

}  // namespace

Noun NetworkNoun() {
  Noun noun = {
      "network",
      "Virtual networks",
      "/networks",
      {MakeVerb("list", "GET", "/networks", "List networks.", "list",
                OnTerminal(NetworksOnTerminal(), Table({{"UUID", "/uuid"},
                                                        {"NAME", "/name"},
                                                        {"NAMESPACE", "/namespace"},
                                                        {"NETBLOCK", "/netblock"},
                                                        {"STATE", "/state"}})),
                {{"-a,--all", "with deleted ones", "all", Type::kSwitch}}),
       MakeVerb("show", "GET", "/networks/{network}", "Show a network.", "show front",
                NetworkRecord(), {kNetwork}),
       Waiting(Until::kCreated, MakeVerb("create", "POST", "/networks", "Create a network.",
                                         "create front 10.0.0.0/24", NetworkRecord(),
                                         NetworkParameters(), &NetworkRequest)),
       DeleteVerb(), ReachVerb(),
       MakeVerb("undelete", "POST", "/networks/{network}/undelete",
                "Keep a network that is waiting to be deleted.", "undelete front", Nothing(),
                {kNetwork}),
       MakeVerb("delete-all", "DELETE", "/networks", "Delete all networks of the namespace.",
                "delete-all --confirm", Lines(), {ConfirmFlag(), NamespaceFlag()}),
       MakeVerb("instances", "GET", "/networks/{network}/interfaces",
                "List the instances in a network.", "instances front",
                Table({{"INSTANCE", "/instance_uuid"},
                       {"ADDRESS", "/ipv4"},
                       {"FLOATING", "/floating"},
                       {"MAC", "/macaddr"}}),
                {kNetwork}),
       MakeVerb("addresses", "GET", "/networks/{network}/addresses",
                "List the addresses in a network, with the floating addresses that lead to it.",
                "addresses front",
                Table({{"ADDRESS", "/address"},
                       {"TYPE", "/type"},
                       {"USER", "/user"},
                       {"COMMENT", "/comment"}}),
                {kNetwork}),
       MakeVerb("add-routed", "POST", "/networks/{network}/route",
                "Route a floating address to a network, without NAT.", "add-routed front", Lines(),
                {kNetwork}),
       MakeVerb("delete-routed", "DELETE", "/networks/{network}/route/{address}",
                "Release a routed address.", "delete-routed front 192.168.20.14", Nothing(),
                {kNetwork, {"address", "that is routed to it"}}),
       MakeVerb("ping", "GET", "/networks/{network}/ping/{address}",
                "Ping an address from the network's router.", "ping front 10.0.0.20", Lines(),
                {kNetwork, {"address", "in its netblock"}}),
       EventsVerb("network", "/networks/{network}/events", "events front"),
       SetMetadataVerb("network", "/networks/{network}/metadata/{key}",
                       "set-metadata front owner ops"),
       DeleteMetadataVerb("network", "/networks/{network}/metadata/{key}",
                          "delete-metadata front owner")}};
  std::ranges::find(noun.verbs, "create", &Verb::name)->follow = &CheckIsObeyed;
  std::ranges::move(DnsVerbs(), std::back_inserter(noun.verbs));
  return noun;
}

}  // namespace sf::cli
