// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

#include "node/client/api_client.h"
#include "node/cli/args/verb.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal_views.h"
#include "node/cli/verbs/agent.h"
#include "node/cli/verbs/instance_request.h"
#include "node/cli/verbs/ports.h"
#include "node/cli/verbs/stored_images.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kGroup = {"group", "its name or UUID"};

View GroupRecord() {
  return OnTerminal(
      GroupOnTerminal(),
      Record({{"UUID", "/uuid"},
              {"Name", "/name"},
              {"Namespace", "/namespace"},
              {"Keep", "/keep"},
              {"Ready", "/members_ready"},
              {"Serving", "/members_serving"},
              {"Complete", "/complete"},
              {"Problem", "/problem"},
              {"Counts when", "/ready"},
              {"Surge", "/surge"},
              {"Published ports", "/published"},
              {"CPUs", "/instance/cpus"},
              {"Memory (MB)", "/instance/memory"},
              {"Metadata", "/metadata"}},
             {PublicAddressesPart(),
              {"Members",
               "/members",
               {{"UUID", "/uuid"},
                {"NAME", "/name"},
                {"NODE", "/node"},
                {"STATE", "/state"},
                {"REASON", "/reason"}}},
              {"Disks",
               "/instance/disk",
               {{"SIZE", "/size"}, {"BUS", "/bus"}, {"TYPE", "/type"}, {"BASE", "/base"}}}}));
}

std::vector<Parameter> KeepParameters() {
  return {
      {"--keep", "how many instances (default 1)", "keep", Type::kNumber},
      {"--ready",
       "when one counts: created (default), agent: its agent has answered, or tcp/PORT: it accepts "
       "connections there",
       "ready"},
      {"--surge", "before a change, add an instance", "surge", Type::kSwitch}};
}

/// Those of an instance, which all members have.
std::vector<Parameter> MemberParameters() {
  std::vector<Parameter> parameters = InstanceParameters();
  std::erase_if(parameters, [](const Parameter& one) { return one.field == "placed_on"; });
  return parameters;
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
  // An older node would ignore the image.
  if (Has(given, "image")) TRY(client.AskNewerNode("GET", "/images", nullptr));
  TRY(UploadLocalImages(client, body));
  Nest(body);
  if (::isatty(STDERR_FILENO) == 0 || !body.contains("instance")) return {};
  const json before =
      TRY(client.Ask("GET", PathOf({"GET", "/groups/{group}"}, given))).at("instance");
  for (const auto& [field, value] : body["instance"].items()) {
    const std::string old =
        InWords(field == "image" ? json(TextAt(before.at("disk").front(), "base"))
                                 : before.value(field, json("none")));
    if (old != InWords(value))
      fmt::print(stderr, "{}: {} -> {}\n", field, Printable(old), InWords(value));
  }
  fmt::print(stderr, "Instances that differ are replaced one by one, with fresh disks.\n");
  return {};
}

/// Waits until all members are as they should be. Fails at the first problem, although the cluster
/// tries again.
Result<void> WaitUntilComplete(ApiClient& client, const Arguments& /*given*/,
                               const std::string& answer) {
  const Backoff waiting;
  json group = json::parse(answer, nullptr, false);
  const std::string path = "/groups/" + TextAt(group, "uuid");
  Progress progress(client);
  while (client.patience().count() > 0 && group.value("complete", json()) != true) {
    const std::string name = TextAt(group, "name");
    if (const std::string problem = TextAt(group, "problem"); !problem.empty()) {
      return Fail(Code::kConflict, "{}: {}; the cluster tries again, see sf group show {}", name,
                  problem, name);
    }
    const int ready = group.value("members_ready", 0);
    std::string state = fmt::format("{} of {} ready", ready, group.at("keep").dump());
    if (const int old = group.value("members_serving", 0) - ready; old > 0)
      state += fmt::format(", {} outdated still serving", old);
    const json& members = group.at("members");
    const auto waits = std::ranges::find_if(
        members, [](const json& one) { return !TextAt(one, "reason").empty(); });
    if (waits != members.end()) state += fmt::format(" ({})", TextAt(*waits, "reason"));
    if (waiting.elapsed() >= client.patience()) {
      return Fail(Code::kNotReady, "{}: {} after {} s; the operation continues", name, state,
                  client.patience().count());
    }
    progress.Show({{"name", name}, {"state", state}});
    TRY(waiting.Pause());
    if (auto next = client.Ask("GET", path)) {
      group = *std::move(next);
    } else if (next.error().code != Code::kUnavailable) {
      return tl::unexpected(std::move(next).error());
    }
  }
  return {};
}

Verb CreateGroupVerb() {
  std::vector<Parameter> parameters = MemberParameters();
  std::ranges::move(KeepParameters(), std::back_inserter(parameters));
  Verb verb = MakeVerb(
      "create", "POST", "/groups",
      "Create a group: instances that are replaced, with fresh disks, when one of them is gone.",
      "create web debian:13 --keep 3", GroupRecord(), std::move(parameters), &InstanceRequest);
  verb.prepare = [](ApiClient& client, const Arguments& given, json& body) -> Result<void> {
    TRY(AddDefaults(client, given, body));
    Nest(body);
    return {};
  };
  verb.follow = &WaitUntilComplete;
  verb.calls.push_back({"GET", "/groups/{name}"});
  return verb;
}

Verb SetGroupVerb() {
  std::vector<Parameter> parameters = {
      kGroup,
      {"--cpus", "how many for each"},
      {"--memory", "in MB, or with a unit: 2G"},
      {"--image", "for the first disk, which keeps its size; -d replaces all disks", "image"}};
  for (const Parameter& parameter : MemberParameters()) {
    constexpr std::string_view kRead[] = {
        "disk",       "diskspec", "floated",         "network",  "networkspec",  "sshkey",
        "sshkeydata", "userdata", "encodeduserdata", "metadata", "side-channel", "delete-after",
        "agent",      "no-agent", "hyperv",          "device"};
    if (std::ranges::find(kRead, parameter.Key()) != std::end(kRead)) {
      parameters.push_back(parameter);
    }
  }
  std::ranges::move(KeepParameters(), std::back_inserter(parameters));
  Verb verb =
      MakeVerb("set", "POST", "/groups/{group}",
               "Change a group. Its instances are replaced one by one, with fresh disks, each when "
               "the last one is ready.",
               "set web --keep 5", GroupRecord(), std::move(parameters), &InstanceChange);
  verb.prepare = &NestAndShow;
  verb.follow = &WaitUntilComplete;
  verb.calls.push_back({"GET", "/groups/{group}"});
  return verb;
}

Verb ReplacingVerb(std::string_view name, std::string_view path, std::string_view help,
                   std::string_view example) {
  Verb verb = MakeVerb(name, "POST", path, help, example, GroupRecord(), {kGroup});
  verb.follow = &WaitUntilComplete;
  verb.calls.push_back({"GET", "/groups/{group}"});
  return verb;
}

Verb TakeVerb() {
  Verb verb = MakeVerb("take", "POST", "/groups/{group}/take",
                       "Take a ready instance out of a group, which fills its place.",
                       "take web ci-7 -i ~/.ssh/id_ed25519.pub",
                       Record({{"UUID", "/uuid"},
                               {"Name", "/name"},
                               {"Node", "/node"},
                               {"Addresses", "/interfaces", Format::kAddresses}}),
                       {kGroup,
                        {"name", "for the instance from now on", "name"},
                        {"-i,--sshkey", "file with an SSH public key, which its agent adds"},
                        {"-I,--sshkeydata", "the SSH public key itself"}},
                       &InstanceChange);
  verb.follow = &AwaitKey;
  return verb;
}

Verb DeleteGroupVerb() {
  Verb verb = MakeVerb("delete", "DELETE", "/groups/{group}",
                       "Delete a group with its instances, and wait until they are gone.",
                       "delete web", Nothing(), {kGroup});
  verb.calls.front().until = Until::kDeleted;
  verb.calls.front().of = "/instances";
  return verb;
}

}  // namespace

Noun GroupNoun() {
  return {
      "group",
      "Groups of instances that keep themselves",
      "/groups",
      {MakeVerb("list", "GET", "/groups", "List groups.", "list",
                Table({{"UUID", "/uuid"},
                       {"NAME", "/name"},
                       {"NAMESPACE", "/namespace"},
                       {"KEEP", "/keep"},
                       {"READY", "/members_ready"},
                       {"PROBLEM", "/problem"},
                       {"SERVING", "/members_serving"}})),
       MakeVerb("show", "GET", "/groups/{group}", "Show a group and its members.", "show web",
                GroupRecord(), {kGroup}),
       CreateGroupVerb(), SetGroupVerb(),
       ReplacingVerb("roll", "/groups/{group}/roll",
                     "Replace all instances one by one, with fresh disks and the newest images.",
                     "roll web"),
       ReplacingVerb("undo", "/groups/{group}/undo",
                     "Go back to the last request with which the group was complete.", "undo web"),
       TakeVerb(),
       PublishVerb({{"POST", "/groups/{group}/ports"}, {"POST", "/groups/{group}/public-ports"}},
                   "Open a port to the outside, which leads to all ready instances in turn.",
                   "publish web 80",
                   {kGroup, {"port", "outside; 443:8443 if the instances use another one"}}),
       MakeVerb("unpublish", "DELETE", "/groups/{group}/ports/{port}", "Close a published port.",
                "unpublish web 80", Nothing(), {kGroup, {"port", "outside"}}),
       DeleteGroupVerb(), EventsVerb("group", "/groups/{group}/events", "events web"),
       SetMetadataVerb("group", "/groups/{group}/metadata/{key}", "set-metadata web owner ops"),
       DeleteMetadataVerb("group", "/groups/{group}/metadata/{key}", "delete-metadata web owner")}};
}

}  // namespace sf::cli
