// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

#include "node/base/reference.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal_views.h"
#include "node/cli/verbs/agent.h"
#include "node/cli/verbs/instance_request.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/cli/verbs/ports.h"
#include "node/types/endpoints/groups.h"
#include "node/types/endpoints/images.h"
#include "node/types/instance.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kGroup = {"group", "its name or UUID"};

View GroupRecord() {
  return OnTerminal(&GroupOnTerminal,
                    Record({{"UUID", &GroupView::uuid},
                            {"Name", &GroupView::name},
                            {"Namespace", &GroupView::name_space},
                            {"Keep", &GroupView::keep},
                            {"Ready", &GroupView::members_ready},
                            {"Serving", &GroupView::members_serving},
                            {"Complete", &GroupView::complete},
                            {"Problem", &GroupView::problem},
                            {"Counts when", &GroupView::ready},
                            {"Surge", &GroupView::surge},
                            {"Published ports", &GroupView::published},
                            {"CPUs", {&GroupView::instance, &MemberCreate::cpus}},
                            {"Memory (MB)", {&GroupView::instance, &MemberCreate::memory_mb}},
                            {"Metadata", &GroupView::metadata}},
                           {PublicAddressesPart(),
                            {"Members",
                             &GroupView::members,
                             {{"UUID", &GroupMemberView::uuid},
                              {"NAME", &GroupMemberView::name},
                              {"NODE", &GroupMemberView::node},
                              {"STATE", &GroupMemberView::state},
                              {"REASON", &GroupMemberView::reason}}},
                            {"Disks",
                             {&GroupView::instance, &MemberCreate::disks},
                             {{"SIZE", &DiskSpec::size_gb},
                              {"BUS", &DiskSpec::bus},
                              {"TYPE", &DiskSpec::type},
                              {"BASE", &DiskSpec::base}}}}));
}

std::vector<Parameter> KeepParameters() {
  return {{"--keep", "number of instances (default 1)", &GroupCreate::keep, Type::kNumber},
          {"--ready PROBE",
           "health check: created (default), agent (the agent has responded), or tcp/PORT (the "
           "port accepts connections)",
           &GroupCreate::ready},
          {"--surge", "add an extra member during a rolling update", &GroupCreate::surge,
           Type::kSwitch}};
}

/// Those of an instance, which all members have.
std::vector<Parameter> MemberParameters() {
  std::vector<Parameter> parameters = InstanceParameters();
  std::erase_if(parameters,
                [](const Parameter& one) { return one.field == &InstanceCreate::placed_on; });
  parameters.push_back(SourcesFlag());
  return parameters;
}

/// Gives the sources of --from to the floating addresses of the members.
Result<void> PlaceSources(json& body) {
  if (!body.contains("from")) return {};
  const json from = body["from"];
  TRY(ParseSources(from, "--from"));
  body.erase("from");
  bool floats = false;
  for (json& nic : body["network"]) {
    if (!nic.value("float", false)) continue;
    nic["from"] = from;
    floats = true;
  }
  if (floats) return {};
  return Fail(Code::kInvalid, "--from requires a floating address; add -f NETWORK --ports PORTS");
}

/// Moves what describes the members of a group to where the API expects it.
void Nest(json& body) {
  constexpr std::string_view kOfGroup[] = {"name", "namespace", "keep", "ready", "surge"};
  json group = json::object();
  json member = json::object();
  for (const auto& [key, value] : body.items()) {
    const bool of_group = std::ranges::find(kOfGroup, key) != std::end(kOfGroup);
    (of_group ? group : member)[key] = value;
  }
  if (!member.empty()) group["instance"] = std::move(member);
  body = std::move(group);
}

/// "size=8 base=label:debian", without the fields that are null.
std::string InWords(const json& value) {
  if (!value.is_structured())
    return value.is_string() ? fmt::format("{:.100}", value.get<std::string>()) : value.dump();
  std::string words;
  for (const auto& [key, part] : value.items()) {
    if (part.is_null()) continue;
    if (!words.empty()) words += value.is_array() ? "; " : " ";
    words += (value.is_array() ? "" : key + "=") + InWords(part);
  }
  return words;
}

/// On a terminal, also prints the fields that change.
Result<void> NestAndShow(ApiClient& client, const Arguments& given, json& body) {
  TRY(PlaceSources(body));
  TRY(UploadLocalImages(client, body));
  Nest(body);
  if (::isatty(STDERR_FILENO) == 0 || !body.contains("instance")) return {};
  json before = TRY(client.Call(endpoints::kGetGroup, {Text(given, "group")})).instance;
  if (const auto member = ReadAnswer<MemberCreate>(before); member && !member->disks.empty())
    before[KeyOf(&MemberCreate::image)] = member->disks.front().base.value_or("");
  for (const auto& [field, value] : body["instance"].items()) {
    const std::string old = InWords(before.value(field, json("none")));
    if (old != InWords(value))
      fmt::print(stderr, "{}: {} -> {}\n", field, Printable(old), InWords(value));
  }
  fmt::print(stderr, "Instances that differ are replaced one by one, with fresh disks.\n");
  return {};
}

std::string ReadinessOf(const GroupView& group) {
  std::string state = fmt::format("{} of {} ready", group.members_ready, group.keep);
  if (const std::int64_t old = group.members_serving - group.members_ready; old > 0)
    state += fmt::format(", {} outdated still serving", old);
  for (const GroupMemberView& member : group.members) {
    if (member.reason) return fmt::format("{} ({})", state, *member.reason);
  }
  return state;
}

/// Waits until all members are as they should be. Stops at the first failure, although the cluster
/// tries again.
Result<void> WaitUntilComplete(ApiClient& client, const Arguments& /*given*/, std::string& answer) {
  auto group = TRY(ParseAnswer<GroupView>(answer));
  Progress progress;
  return Watch(
      client, endpoints::kGetGroup, {group.uuid}, group,
      [&](Elapsed waited) -> Result<bool> {
        if (group.complete || client.patience().count() == 0) return true;
        if (HasFailed(group)) {
          return Fail(Code::kConflict, "{0}: {1}; the cluster will retry, see sf group show {0}",
                      ReferenceTo(group.name_space, group.name), *group.problem);
        }
        if (waited >= client.patience()) {
          return Fail(Code::kNotReady, "{}: {} after {} s; the operation continues", group.name,
                      ReadinessOf(group), client.patience().count());
        }
        progress.Show(group.name, ReadinessOf(group));
        return false;
      },
      &answer);
}

Verb CreateGroupVerb() {
  std::vector<Parameter> parameters = MemberParameters();
  std::ranges::move(KeepParameters(), std::back_inserter(parameters));
  Verb verb = MakeVerb(
      "create", endpoints::kCreateGroup,
      "Create a group of identical instances. Missing members are replaced, with fresh disks.",
      "create web debian:13 --keep 3", GroupRecord(), std::move(parameters), &InstanceRequest);
  verb.prepare = [](ApiClient& client, const Arguments& given, json& body) -> Result<void> {
    TRY(PlaceSources(body));
    TRY(AddDefaults(client, given, body));
    Nest(body);
    return {};
  };
  verb.finish = &WaitUntilComplete;
  verb.calls.push_back(endpoints::kGetGroup);
  return verb;
}

Verb SetGroupVerb() {
  std::vector<Parameter> parameters = {
      kGroup,
      {"--cpus COUNT", "virtual CPUs of each instance"},
      {"--memory SIZE", "in MB, or with a unit: 2G"},
      {"--image", "image for the first disk, which keeps its size; -d replaces all disks",
       &MemberCreate::image}};
  for (const Parameter& parameter : MemberParameters()) {
    constexpr std::string_view kRead[] = {
        "disk",       "diskspec", "floated",         "network",  "networkspec",  "sshkey",
        "sshkeydata", "userdata", "encodeduserdata", "metadata", "side-channel", "delete-after",
        "agent",      "no-agent", "hyperv",          "device",   "ports",        "from"};
    if (std::ranges::find(kRead, parameter.Key()) != std::end(kRead)) {
      parameters.push_back(parameter);
    }
  }
  std::ranges::move(KeepParameters(), std::back_inserter(parameters));
  Verb verb = MakeVerb("set", endpoints::kChangeGroup,
                       "Change a group. Its instances are replaced one by one, with fresh disks, "
                       "each after the previous one is ready.",
                       "set web --keep 5", GroupRecord(), std::move(parameters), &InstanceChange);
  verb.prepare = &NestAndShow;
  verb.finish = &WaitUntilComplete;
  verb.calls.push_back(endpoints::kGetGroup);
  return verb;
}

Verb ReplacingVerb(std::string_view name, const endpoints::Operation& endpoint,
                   std::string_view help, std::string_view example) {
  Verb verb = MakeVerb(name, endpoint, help, example, GroupRecord(), {kGroup});
  verb.finish = &WaitUntilComplete;
  verb.calls.push_back(endpoints::kGetGroup);
  return verb;
}

Verb TakeVerb() {
  Verb verb = MakeVerb("take", endpoints::kTakeMember,
                       "Take a ready instance out of a group. The group creates a replacement.",
                       "take web ci-7 -i ~/.ssh/id_ed25519.pub",
                       Record({{"UUID", &InstanceView::uuid},
                               {"Name", &InstanceView::name},
                               {"Node", &InstanceView::node},
                               {"Addresses", &InstanceView::interfaces, Format::kAddresses}}),
                       {kGroup,
                        {"name", "new name of the instance", &TakeRequest::name},
                        {"-i,--sshkey FILE", "SSH public key file to add through the agent"},
                        {"-I,--sshkeydata KEY", "the SSH public key itself"}},
                       &InstanceChange);
  verb.finish = [](ApiClient& client, const Arguments& given, std::string& answer) -> Result<void> {
    if (!Has(given, "sshkey") && !Has(given, "sshkeydata")) return {};
    return AwaitKey(client, TRY(ParseAnswer<InstanceView>(answer)).uuid);
  };
  return verb;
}

Verb DeleteGroupVerb() {
  Verb verb =
      MakeVerb("delete", endpoints::kDeleteGroup,
               "Delete a group with its instances and their disks, and wait until they are gone.",
               "delete web", Nothing(), {kGroup});
  return Waiting<&AwaitDeletions>(std::move(verb));
}

}  // namespace

Noun GroupNoun() {
  return {
      "group",
      "Self-healing groups of identical instances",
      &ListNames<endpoints::kListGroups, &GroupView::name>,
      {MakeVerb("list", endpoints::kListGroups, "List groups.", "list",
                Table({{"UUID", &GroupView::uuid},
                       {"NAME", &GroupView::name},
                       {"NAMESPACE", &GroupView::name_space},
                       {"KEEP", &GroupView::keep},
                       {"READY", &GroupView::members_ready},
                       {"PROBLEM", &GroupView::problem},
                       {"SERVING", &GroupView::members_serving}}),
                {ChildrenFlag()}),
       MakeVerb("show", endpoints::kGetGroup, "Show a group and its members.", "show web",
                GroupRecord(), {kGroup}),
       CreateGroupVerb(), SetGroupVerb(),
       ReplacingVerb("roll", endpoints::kRollGroup,
                     "Replace all instances one by one, with fresh disks and the newest images.",
                     "roll web"),
       ReplacingVerb("undo", endpoints::kUndoGroupChange,
                     "Roll back to the last settings with which all members were ready.",
                     "undo web"),
       TakeVerb(),
       PublishVerb(endpoints::kPublishGroupPort,
                   "Publish a port, with a load balancer over all ready instances.",
                   "publish web 80",
                   {kGroup,
                    {"port",
                     "external port, or a range like 60000-61000; 443:8443 if the instances use "
                     "another port; add /tcp or /udp "
                     "to open only that protocol"}}),
       MakeVerb(
           "unpublish", endpoints::kUnpublishGroupPort, "Close a published port.",
           "unpublish web 80", Nothing(),
           {kGroup,
            {"port", "external port or whole range; add /tcp or /udp to close only that protocol"}},
           &UnpublishRequestOf),
       DeleteGroupVerb(), EventsVerb("group", endpoints::kListGroupEvents, "events web"),
       SetMetadataVerb("group", endpoints::kGroupMetadata, "set-metadata web owner ops"),
       DeleteMetadataVerb("group", endpoints::kGroupMetadata, "delete-metadata web owner")}};
}

}  // namespace sf::cli
