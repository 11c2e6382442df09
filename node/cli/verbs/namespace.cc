// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include "node/base/number.h"
#include "node/client/api_client.h"
#include "node/cli/args/verb.h"
#include "node/cli/output/terminal.h"
#include "node/cli/output/terminal_views.h"
#include "node/cli/verbs/invitation.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kNamespace = {"namespace", "its name"};

View NamespaceRecord() {
  return OnTerminal(NamespaceOnTerminal(), Record({{"Name", "/name"},
                                                   {"State", "/state"},
                                                   {"Keys", "/keys"},
                                                   {"Lesser keys", "/lesser_keys"},
                                                   {"Trusts", "/trust/full"},
                                                   {"Limits", "/limits"},
                                                   {"May reach", "/reach"},
                                                   {"Public ports", "/public_ports"},
                                                   {"Used", "/used"},
                                                   {"Metadata", "/metadata"}}));
}

/// `name_field`: empty if the path has the name.
std::vector<Parameter> KeyParameters(std::string_view name_field) {
  return {
      kNamespace,
      {"keyname", "of the key", name_field},
      {"key", "the key itself; -: read it from standard input", "key", Type::kSecret},
      {"--read-only", "it may look at everything, and change nothing", "read_only", Type::kSwitch},
      {"--expires", "end it after this time: 12h, 30d", "expires_in", Type::kSeconds}};
}

constexpr const char* kResources[] = {"cpus",      "memory",   "disk",   "instances",
                                      "addresses", "networks", "devices"};

/// "none" removes a limit.
Result<json> LimitsOf(const Arguments& given) {
  json limits = json::object();
  for (const char* const resource : kResources) {
    if (!Has(given, resource)) continue;
    const std::string& text = Text(given, resource);
    const std::string_view name = resource;
    if (text == "none") {
      limits[resource] = nullptr;
    } else if (name == "memory" || name == "disk") {
      limits[resource] = TRY(Size(resource, text, name == "disk" ? kGigabyte : kMegabyte));
    } else {
      limits[resource] = TRY(WholeNumber(resource, text));
    }
  }
  if (!limits.empty()) return limits;
  return Fail(Code::kInvalid,
              "give at least one limit, like --cpus 16, or --cpus none to remove it");
}

Verb LimitVerb() {
  return MakeVerb("limit", "PUT", "/auth/namespaces/{namespace}/limits",
                  "Limit what a namespace may take; for administrators. What exists stays.",
                  "limit team1 --cpus 16 --memory 64G --disk 500G", NamespaceRecord(),
                  {kNamespace,
                   {"--cpus", "of all its instances; none: without a limit, also below"},
                   {"--memory", "in MB, or with a unit: 64G"},
                   {"--disk", "of instances, uploads and snapshots, in GB"},
                   {"--instances", "how many"},
                   {"--addresses", "floating and routed ones"},
                   {"--networks", "how many"},
                   {"--devices", "how many PCI devices; without this limit, it gets none"}},
                  &LimitsOf);
}

Verb NamespaceReachVerb() {
  return MakeVerb("reach", "PUT", "/auth/namespaces/{namespace}/reach",
                  "Limit what all its networks may reach outside; for administrators.",
                  "reach team1 debian.org,pypi.org", NamespaceRecord(),
                  {kNamespace, {"list", kReachHelp, "reach", Type::kReach}});
}

Verb PublicPortsVerb() {
  return MakeVerb("public-ports", "PUT", "/auth/namespaces/{namespace}/public-ports",
                  "Set the ports that it may publish with --public; for administrators. A smaller "
                  "list closes no port.",
                  "public-ports team1 80,443,20000-20099", NamespaceRecord(),
                  {kNamespace, {"ports", "ports and ranges, with commas, or none", "ports"}});
}

/// On a terminal, asks before the last key is deleted.
Result<void> ConfirmLastKey(ApiClient& client, const Arguments& given, json& /*body*/) {
  if (::isatty(STDIN_FILENO) != 1) return {};
  const json keys =
      TRY(client.Ask("GET", PathOf({"GET", "/auth/namespaces/{namespace}/keys"}, given)));
  if (keys != json::array({Text(given, "keyname")})) return {};
  return Confirm(fmt::format(
      "This is the last key of {}. Nobody can log in there until an administrator makes a new one.",
      Text(given, "namespace")));
}

Verb DeleteKeyVerb() {
  Verb verb = MakeVerb("delete-key", "DELETE", "/auth/namespaces/{namespace}/keys/{keyname}",
                       "Delete a key.", "delete-key team1 deploy", Nothing(),
                       {kNamespace, {"keyname", "of the key"}});
  verb.prepare = &ConfirmLastKey;
  return verb;
}

/// The cluster refuses to delete a namespace with other instances than failed ones.
Result<void> ConfirmContent(ApiClient& client, const Arguments& given, json& /*body*/) {
  constexpr std::size_t kMostNamed = 20;
  if (!MayAsk(given)) return {};
  const json its = {{"namespace", Text(given, "namespace")}};
  std::vector<std::string> lost;
  for (const json& instance : TRY(client.Ask("GET", "/instances", its))) {
    if (instance.at("namespace") != its["namespace"]) continue;
    if (TextAt(instance, "state") != "error") return {};
    lost.push_back("the failed instance " + TextAt(instance, "name"));
  }
  for (const json& artifact : TRY(client.Ask("GET", "/artifacts", its))) {
    const std::string url = TextAt(artifact, "source_url");
    if (artifact.at("namespace") != its["namespace"] || !url.starts_with("sf://")) continue;
    lost.push_back(TextAt(artifact, "artifact_type") == "snapshot"
                       ? "sf://snapshot/" + TextAt(artifact, "uuid")
                       : url);
  }
  if (lost.empty()) return {};
  if (const std::size_t all = lost.size(); all > kMostNamed) {
    lost.resize(kMostNamed);
    lost.push_back(fmt::format("and {} more", all - kMostNamed));
  }
  return Confirm(fmt::format("This also deletes {}.", fmt::join(lost, ", ")));
}

Verb DeleteNamespaceVerb() {
  Verb verb = MakeVerb("delete", "DELETE", "/auth/namespaces/{namespace}",
                       "Delete a namespace with its keys, images and snapshots; for "
                       "administrators. Delete its instances and networks first.",
                       "delete team1", Nothing(), {kNamespace, YesFlag()});
  verb.prepare = &ConfirmContent;
  return verb;
}

/// Networks wait for instances that are still being deleted.
Result<json> WaitForInstances(const Arguments&) { return json{{"clean_wait", true}}; }

}  // namespace

Noun NamespaceNoun() {
  return {
      "namespace",
      "Namespaces with their keys, and trust between them",
      "/auth/namespaces",
      {MakeVerb("list", "GET", "/auth/namespaces", "List namespaces.", "list",
                Table({{"NAME", "/name"},
                       {"STATE", "/state"},
                       {"KEYS", "/keys"},
                       {"TRUSTS", "/trust/full"}})),
       MakeVerb("show", "GET", "/auth/namespaces/{namespace}", "Show a namespace.", "show team1",
                NamespaceRecord(), {kNamespace}),
       MakeVerb("create", "POST", "/auth/namespaces", "Create a namespace; for administrators.",
                "create team1", NamespaceRecord(), {{"namespace", "its name", "namespace"}}),
       DeleteNamespaceVerb(),
       {"clean",
        {{"DELETE", "/instances", Until::kDeleted},
         {"DELETE", "/networks"},
         {"DELETE", "/artifacts"}},
        "Delete all instances, networks and artifacts of the namespace.",
        "clean team1 --confirm",
        Nothing(),
        {{"[name]", "of the namespace (default: your own)", "namespace"},
         ConfirmFlag(),
         NamespaceFlag()},
        WaitForInstances},
       MakeVerb("add-key", "POST", "/auth/namespaces/{namespace}/keys",
                "Add a key, or replace the one of that name.", "add-key team1 deploy -", Nothing(),
                KeyParameters("key_name")),
       MakeVerb("update-key", "PUT", "/auth/namespaces/{namespace}/keys/{keyname}",
                "Replace a key. Clients that logged in with the old one have to log in again.",
                "update-key team1 deploy -", Nothing(), KeyParameters("")),
       DeleteKeyVerb(),
       LimitVerb(),
       NamespaceReachVerb(),
       PublicPortsVerb(),
       InviteVerb(),
       MakeVerb(
           "add-trust", "POST", "/auth/namespaces/{namespace}/trust",
           "Let another namespace manage this one, with its artifacts, and create instances in it.",
           "add-trust team1 ops", NamespaceRecord(),
           {kNamespace, {"other", "the namespace to trust", "external_namespace"}}),
       MakeVerb("remove-trust", "DELETE", "/auth/namespaces/{namespace}/trust/{other}",
                "Remove the trust in another namespace.", "remove-trust team1 ops",
                NamespaceRecord(), {kNamespace, {"other", "the namespace that is trusted"}}),
       MakeVerb("get-metadata", "GET", "/auth/namespaces/{namespace}/metadata",
                "Print the metadata as JSON.", "get-metadata team1", Json(), {kNamespace}),
       SetMetadataVerb("namespace", "/auth/namespaces/{namespace}/metadata/{key}",
                       "set-metadata team1 owner ops"),
       DeleteMetadataVerb("namespace", "/auth/namespaces/{namespace}/metadata/{key}",
                          "delete-metadata team1 owner")}};
}

}  // namespace sf::cli
