// SPDX-License-Identifier: Apache-2.0
#include "node/base/line_end.h"
#include "node/base/text.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/output/present.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/output/terminal_views.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/cli/verbs/invitation.h"
#include "node/cli/verbs/kept_disks.h"
#include "node/cli/verbs/keys.h"
#include "node/cli/verbs/quota_flags.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/namespaces.h"
#include "node/types/reach.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kNamespace = {"namespace", "its name"};

View NamespaceRecord() {
  return OnTerminal(
      &NamespaceOnTerminal,
      Record(
          {{"Name", &NamespaceView::name},
           {"State", &NamespaceView::state},
           {"Keys", &NamespaceView::keys},
           {"Lesser keys", &NamespaceView::lesser_keys},
           {"Trusts", {&NamespaceView::trust, &TrustView::full}},
           {"Limits", &NamespaceView::limits},
           {"May reach", &NamespaceView::reach, Format::kReach},
           {"Public ports", &NamespaceView::public_ports},
           {"Used", &NamespaceView::used},
           {"Metadata", &NamespaceView::metadata},
           {"Parent", &NamespaceView::parent},
           {"Budget", &NamespaceView::effective_budget},
           {"Assigned", &NamespaceView::assigned},
           {"Stop after (s)", &NamespaceView::stop_after, Format::kOptional},
           {"Default CPU quota", &NamespaceView::default_cpus_quota, Format::kOptional},
           {"Default memory quota (MB)", &NamespaceView::default_memory_quota, Format::kOptional},
           {"Default disk quota (GB)", &NamespaceView::default_disk_quota, Format::kOptional},
           {"Default address quota", &NamespaceView::default_addresses_quota, Format::kOptional},
           {"Nested virtualization", &NamespaceView::nested_virtualization}}));
}

Result<Outcome> ShowNamespace(ApiClient& client, const Arguments& given, Style style) {
  const std::string name = Has(given, "namespace") ? Text(given, "namespace") : client.name_space();
  std::string answer = TRY(client.CallForText(endpoints::kGetNamespace, {name}, nullptr));
  return Outcome{TRY(Present(client, NamespaceRecord(), style, std::move(answer)))};
}

Verb ShowNamespaceVerb() {
  Verb verb =
      MakeVerb("show", endpoints::kGetNamespace, "Show a namespace, with its quota and usage.",
               "show team1", NamespaceRecord(), {{"[namespace]", "its name (default: your own)"}});
  verb.run = &ShowNamespace;
  return verb;
}

Result<json> LimitsOf(const Arguments& given) {
  json limits = TRY(AmountsOf(given));
  if (Has(given, "nested") || Has(given, Negated("nested")))
    limits[KeyOf(&LimitsRequest::nested_virtualization)] = Has(given, "nested");
  if (!limits.empty()) return limits;
  return Fail(Code::kInvalid,
              "specify at least one limit, like --cpus 16, or --cpus none to remove it");
}

Verb LimitVerb() {
  std::vector<Parameter> parameters = WithQuotaFlags({kNamespace});
  parameters.push_back(
      {"--devices COUNT", "number of PCI devices; none are allowed unless this is set"});
  parameters.push_back(
      {"--nested", "allow nested virtualization, from each guest's next start", {}, Type::kSwitch});
  return MakeVerb("limit", endpoints::kSetLimits,
                  "Set the quota of a namespace; for administrators and its parent. Lowering a "
                  "quota does not delete anything.",
                  "limit team1 --cpus 16 --memory 64G --disk 500G", NamespaceRecord(),
                  std::move(parameters), &LimitsOf);
}

Verb DelegateVerb() {
  std::vector<Parameter> parameters = WithQuotaFlags({kNamespace});
  parameters.push_back({"--namespaces COUNT", "number of children"});
  return MakeVerb(
      "delegate", endpoints::kSetBudget,
      "Let a namespace create children whose combined quotas fit this budget; for administrators.",
      "delegate net101 --cpus 60 --memory 120G --disk 1000G --namespaces 40", NamespaceRecord(),
      std::move(parameters), &LimitsOf);
}

Verb NamespaceReachVerb() {
  return MakeVerb(
      "reach", endpoints::kSetNamespaceReach,
      "Set what the guests and image downloads of a namespace may reach; for administrators.",
      "reach team1 internet,10.0.5.7", NamespaceRecord(),
      {kNamespace, {"list", kReachHelp, &ReachRequest::reach, Type::kReach}});
}

View DefaultReachRecord() {
  return Record({{"May reach", &DefaultReachView::reach, Format::kReach}});
}

Result<Outcome> ShowOrSetDefaultReach(ApiClient& client, const Arguments& given, Style style) {
  std::string answer =
      TRY(Has(given, "list")
              ? client.CallForText(endpoints::kSetDefaultReach, {},
                                   ToApi(DefaultReachView{ReachOfWords(Text(given, "list"))}))
              : client.CallForText(endpoints::kGetDefaultReach, {}, nullptr));
  return Outcome{TRY(Present(client, DefaultReachRecord(), style, std::move(answer)))};
}

Verb DefaultReachVerb() {
  Verb verb = MakeVerb(
      "default-reach", endpoints::kSetDefaultReach,
      "Show or set the reach that new namespaces get; for administrators. Existing namespaces keep "
      "theirs.",
      "default-reach internet,10.0.5.7", DefaultReachRecord(),
      {{"[list]", "names, netblocks and internet, comma-separated; or none"}});
  verb.run = &ShowOrSetDefaultReach;
  return verb;
}

Result<json> StopAfterOf(const Arguments& given) {
  const std::string& time = Text(given, "time");
  if (Lowered(Trimmed(time)) == "never") return ToApi(StopAfterRequest());
  const std::int64_t seconds = TRY(Lifetime("time", time));
  if (seconds < StopAfterRequest::kShortestS || seconds > StopAfterRequest::kLongestS)
    return Fail(Code::kInvalid, "time must be between a minute and a year, or never");
  return ToApi(StopAfterRequest{seconds});
}

Verb StopAfterVerb() {
  return MakeVerb("stop-after", endpoints::kSetNamespaceStopAfter,
                  "Stop instances this long after each start, and free the CPUs and memory of "
                  "stopped ones; for administrators. Children inherit it.",
                  "stop-after net101 3h", NamespaceRecord(),
                  {kNamespace, {"time", "90m, 8h, 2d, or never"}}, &StopAfterOf);
}

Verb ListNamespacesVerb() {
  return MakeVerb("list", endpoints::kListNamespaces,
                  "List namespaces; on a terminal, with their usage.", "list",
                  OnTerminal(&NamespacesOnTerminal,
                             Table({{"NAME", &NamespaceView::name},
                                    {"STATE", &NamespaceView::state},
                                    {"KEYS", &NamespaceView::keys},
                                    {"TRUSTS", {&NamespaceView::trust, &TrustView::full}}})));
}

Verb PublicPortsVerb() {
  return MakeVerb(
      "public-ports", endpoints::kSetNamespacePublicPorts,
      "Set the ports that a namespace may publish with --public, or as a range at PUBLISH_ADDRESS; "
      "for administrators. Ports that are already published stay open.",
      "public-ports team1 80,443,20000-20099", NamespaceRecord(),
      {kNamespace,
       {"ports", "comma-separated ports and ranges, or none", &PublicPortsRequest::ports}});
}

/// Without --with-content, the cluster refuses to delete a namespace with instances that have not
/// failed.
Result<std::string> LossOfContent(ApiClient& client, const Target& target) {
  const Arguments& given = target.given;
  constexpr std::size_t kMostNamed = 20;
  const std::string name = WithoutBlankEnd(Text(given, "namespace"));
  std::vector<std::string> lost;
  for (const InstanceView& instance :
       TRY(client.Call(endpoints::kListInstances, {}, In<InstanceQuery>(name)))) {
    if (instance.name_space != name) continue;
    const bool has_failed = instance.state == InstanceState::kError;
    if (!has_failed && !Has(given, "with-content")) return "";
    lost.push_back((has_failed ? "the failed instance " : "the instance ") + instance.name);
  }
  for (const ArtifactView& artifact :
       TRY(client.Call(endpoints::kListArtifacts, {}, In<ArtifactQuery>(name)))) {
    if (artifact.name_space != name || !artifact.source_url.starts_with("sf://")) continue;
    lost.push_back(artifact.artifact_type == "snapshot" ? "sf://snapshot/" + artifact.uuid
                                                        : artifact.source_url);
  }
  for (const KeptDisksView& kept : TRY(ListKeptDisks(client, In<KeptDisksQuery>(name))))
    lost.push_back(fmt::format("the kept disks {}/{}", kept.instance_name, kept.name));
  if (Has(given, "with-content")) lost.insert(lost.begin(), "all groups and networks of " + name);
  if (Has(given, "children")) {
    const auto all = TRY(client.Call(endpoints::kListNamespaces));
    lost.insert(lost.begin(),
                fmt::format("its children ({}) with all their content",
                            std::ranges::count(all, std::optional(name), &NamespaceView::parent)));
  }
  if (lost.empty()) return "";
  if (const std::size_t all = lost.size(); all > kMostNamed) {
    lost.resize(kMostNamed);
    lost.push_back(fmt::format("and {} more", all - kMostNamed));
  }
  return fmt::format("This also deletes {}. It cannot be undone.", fmt::join(lost, ", "));
}

/// Repeats the call until the namespace is gone, because its nodes need time for the instances.
Result<Outcome> DeleteWithContent(ApiClient& client, const Arguments& given, Style style) {
  const std::string& name = Text(given, "namespace");
  const CleanRequest request{
      {.confirm = true, .name_space = name}, /*with_namespace=*/true, Has(given, "children")};
  CleanView cleaned = TRY(client.Call(endpoints::kCleanNamespace, {}, request));
  Progress progress;
  TRY(WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
    if (!cleaned.namespace_deleted)
      cleaned.namespace_deleted =
          TRY(client.Call(endpoints::kCleanNamespace, {}, request)).namespace_deleted;
    if (cleaned.namespace_deleted) return true;
    if (waited >= client.patience()) {
      return Fail(Code::kNotReady,
                  "the instances of {} are still being deleted; repeat this command to delete the "
                  "namespace",
                  name);
    }
    progress.Show(name, "deleting its instances");
    return false;
  }));
  return Outcome{Render(Nothing(), style, JsonText(ToApi(cleaned)))};
}

Verb DeleteNamespaceVerb() {
  Verb verb = MakeVerb(
      "delete", endpoints::kDeleteNamespace,
      "Delete a namespace with its keys, images, snapshots and kept disks; for administrators and "
      "its parent.",
      "delete team1", Nothing(),
      {kNamespace,
       {"--with-content", "also delete its groups, instances and networks", {}, Type::kSwitch},
       {"--children", "with --with-content, also delete its children", {}, Type::kSwitch}});
  verb.adapt = [](Verb& chosen, const Arguments& given) -> Result<void> {
    if (!Has(given, "with-content"))
      return CheckLacks(given, {"children"}, "requires --with-content");
    chosen.run = &DeleteWithContent;
    return {};
  };
  return Confirmed({.loss = &LossOfEach<&LossOfContent>}, std::move(verb));
}

Result<Outcome> Clean(ApiClient& client, const Arguments& given, Style style) {
  CleanRequest request{
      {.confirm = Has(given, "confirm")}, /*with_namespace=*/false, Has(given, "children")};
  for (const char* const key : {"name", "namespace"}) {
    if (Has(given, key)) request.name_space = Text(given, key);
  }
  auto cleaned = client.Call(endpoints::kCleanNamespace, {}, request);
  if (!cleaned) return std::unexpected(cleaned.error());
  if (client.patience().count() > 0 && !cleaned->instances.empty()) {
    if (request.children) {  // Their instances are in other namespaces.
      request.name_space = request.name_space.value_or(client.name_space());
      client.ActIn("");
    }
    TRY(AwaitDeletionOf(client, cleaned->instances));
    // A node finishes the snapshots of an instance before it deletes that.
    const auto late = request.children
                          ? TRY(client.Call(endpoints::kCleanNamespace, {}, request)).artifacts
                          : TRY(client.Call(endpoints::kDeleteAllArtifacts, {}, request));
    cleaned->artifacts.insert(cleaned->artifacts.end(), late.begin(), late.end());
  }
  // Scripts expect --json to list the artifacts.
  return Outcome{Render(Nothing(), style, JsonText(cleaned->artifacts))};
}

Verb CleanVerb() {
  Verb verb = MakeVerb("clean", endpoints::kCleanNamespace,
                       "Delete all instances, networks and artifacts of the namespace, and erase "
                       "all its disks, also the kept ones.",
                       "clean team1 --confirm", Nothing(),
                       {{"[name]", "name of the namespace (default: your own)"},
                        ConfirmFlag(),
                        NamespaceFlag(),
                        ChildrenFlag()});
  verb.run = &Clean;
  return verb;
}

}  // namespace

Noun NamespaceNoun() {
  return {
      "namespace",
      "Tenants, with their keys, quotas and trust",
      &ListNames<endpoints::kListNamespaces, &NamespaceView::name>,
      {ListNamespacesVerb(),
       ShowNamespaceVerb(),
       MakeVerb("create", endpoints::kCreateNamespace,
                "Create a namespace; for administrators and parents.", "create team1",
                NamespaceRecord(),
                {{"namespace", "its name", &NamespaceCreate::name_space},
                 {"--parent NAMESPACE", kParentHelp, &NamespaceCreate::parent}}),
       DeleteNamespaceVerb(),
       CleanVerb(),
       ListKeysVerb(),
       AddKeyVerb(),
       UpdateKeyVerb(),
       DeleteKeyVerb(),
       LimitVerb(),
       DelegateVerb(),
       NamespaceReachVerb(),
       DefaultReachVerb(),
       StopAfterVerb(),
       PublicPortsVerb(),
       InviteVerb(),
       MakeVerb(
           "add-trust", endpoints::kAddTrust,
           "Let another namespace manage this one, with its artifacts, and create instances in it.",
           "add-trust team1 ops", NamespaceRecord(),
           {kNamespace, {"other", "the namespace to trust", &TrustRequest::external_namespace}}),
       MakeVerb("remove-trust", endpoints::kDeleteTrust, "Stop trusting another namespace.",
                "remove-trust team1 ops", NamespaceRecord(),
                {kNamespace, {"other", "the namespace that is trusted"}}),
       MakeVerb("get-metadata", endpoints::kNamespaceMetadata.get, "Print the metadata as JSON.",
                "get-metadata team1", Json(), {kNamespace}),
       SetMetadataVerb("namespace", endpoints::kNamespaceMetadata, "set-metadata team1 owner ops"),
       DeleteMetadataVerb("namespace", endpoints::kNamespaceMetadata,
                          "delete-metadata team1 owner")}};
}

}  // namespace sf::cli
