// SPDX-License-Identifier: Apache-2.0
#include <fmt/chrono.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/base/reference.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/output/terminal.h"
#include "node/cli/output/terminal_views.h"
#include "node/cli/verbs/agent.h"
#include "node/cli/verbs/instance_request.h"
#include "node/cli/verbs/instance_set.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/cli/verbs/kept_disks.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/cli/verbs/ports.h"
#include "node/cli/verbs/power.h"
#include "node/cli/verbs/rebuild.h"
#include "node/cli/verbs/remove_key.h"
#include "node/cli/verbs/restore.h"
#include "node/cli/verbs/snapshot.h"
#include "node/cli/verbs/streams.h"
#include "node/cli/verbs/tag_selection.h"
#include "node/cli/verbs/tags.h"
#include "node/types/console_signs.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/interfaces.h"
#include "node/types/endpoints/networks.h"
#include "node/types/error.h"
#include "node/types/login.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kInstance = {"instance", "its name or UUID"};

View InstanceTable() {
  return OnTerminal(&InstancesOnTerminal,
                    Table({{"UUID", &InstanceView::uuid},
                           {"NAME", &InstanceView::name},
                           {"NAMESPACE", &InstanceView::name_space},
                           {"CPUS", &InstanceView::cpus},
                           {"MEMORY", &InstanceView::memory_mb},
                           {"NODE", &InstanceView::node},
                           {"POWER", &InstanceView::power_state},
                           {"STATE", &InstanceView::state},
                           {"ADDRESSES", &InstanceView::interfaces, Format::kAddresses}}));
}

std::vector<Column> InterfaceColumns() {
  return {{"UUID", &InterfaceView::uuid},
          {"NETWORK", &InterfaceView::network_uuid},
          {"ADDRESS", &InterfaceView::ipv4},
          {"FLOATING", &InterfaceView::floating},
          {"MAC", &InterfaceView::mac},
          {"MODEL", &InterfaceView::model},
          {"STATE", &InterfaceView::state},
          {"ADMITS", &InterfaceView::floating, Format::kAdmitted},
          {"PUBLISHED", &InterfaceView::published, Format::kPublished}};
}

View InstanceRecord() {
  return OnTerminal(
      &InstanceOnTerminal,
      Record({{"UUID", &InstanceView::uuid},
              {"Name", &InstanceView::name},
              {"Namespace", &InstanceView::name_space},
              {"CPUs", &InstanceView::cpus},
              {"Memory (MB)", &InstanceView::memory_mb},
              {"Node", &InstanceView::node},
              {"State", &InstanceView::state},
              {"Power", &InstanceView::power_state},
              {"Error", &InstanceView::error_message},
              {"Deleted at", &InstanceView::delete_at, Format::kTime, "Will be deleted"},
              {"Agent", &InstanceView::agent_state},
              {"Boot", {&InstanceView::login, &LoginView::boot}},
              {"Login user", {&InstanceView::login, &LoginView::user}},
              {"Console port", &InstanceView::console_port},
              {"VDI port", &InstanceView::vdi_port},
              {"UEFI", &InstanceView::uefi},
              {"Secure boot", &InstanceView::secure_boot},
              {"Video", {&InstanceView::video, &VideoSpec::model}},
              {"Side channels", &InstanceView::side_channels},
              {"SSH key", &InstanceView::ssh_key},
              {"User data", &InstanceView::user_data},
              {"Metadata", &InstanceView::metadata},
              {"Undo until", &InstanceView::undo_until, Format::kTime},
              {"Last snapshot",
               {&InstanceView::snapshots, &SnapshotScheduleView::last_at},
               Format::kOptionalTime},
              {"Next snapshot",
               {&InstanceView::snapshots, &SnapshotScheduleView::next_at},
               Format::kOptionalTime},
              {"Snapshot error",
               {&InstanceView::snapshots, &SnapshotScheduleView::error},
               Format::kOptional},
              {"Password", &InstanceView::password, Format::kOptional}},
             {{"Disks",
               &InstanceView::disk_spec,
               {{"SIZE", &DiskSpec::size_gb},
                {"BUS", &DiskSpec::bus},
                {"TYPE", &DiskSpec::type},
                {"BASE", &DiskSpec::base}}},
              {"Interfaces", &InstanceView::interfaces, InterfaceColumns()}}));
}

Verb ListInstancesVerb() {
  return MakeVerb("list", endpoints::kListInstances, "List instances.", "list", InstanceTable(),
                  {{"-a,--all", "include deleted instances", &InstanceQuery::all, Type::kSwitch},
                   {"--name", "only instances with this name", &InstanceQuery::name},
                   {"--tag", "only instances with this tag in their metadata", &InstanceQuery::tag},
                   ChildrenFlag()});
}

Verb ShowInstanceVerb() {
  return MakeVerb("show", endpoints::kGetInstance, "Show an instance.", "show web1",
                  InstanceRecord(), {kInstance});
}

Verb UsageVerb() {
  return MakeVerb(
      "usage", endpoints::kListInstanceUsage,
      "List the resource usage of running instances, busiest first.", "usage",
      OnTerminal(&UsageOnTerminal, Table({{"UUID", &PresentUsageView::uuid},
                                          {"NAME", &PresentUsageView::name},
                                          {"NAMESPACE", &PresentUsageView::name_space},
                                          {"CPUS", &PresentUsageView::cpus},
                                          {"BUSY", &PresentUsageView::busy_cpus},
                                          {"MEMORY", &PresentUsageView::memory},
                                          {"USED", &PresentUsageView::guest_memory, Format::kBytes},
                                          {"DISK/S", &PresentUsageView::disk_rate, Format::kBytes},
                                          {"NODE", &PresentUsageView::node}})),
      {ChildrenFlag()});
}

Verb AddInterfaceVerb() {
  Verb verb = MakeVerb("add-interface", endpoints::kAddInterface,
                       "Add an interface to an instance, even while it is running.",
                       "add-interface web1 -n back@10.1.0.20",
                       Record({{"UUID", &InterfaceView::uuid},
                               {"Network", &InterfaceView::network_uuid},
                               {"Address", &InterfaceView::ipv4},
                               {"IPv6 address", &InterfaceView::ipv6},
                               {"Floating", &InterfaceView::floating},
                               {"MAC", &InterfaceView::mac},
                               {"State", &InterfaceView::state},
                               {"Admits", &InterfaceView::floating, Format::kAdmitted}}),
                       {kInstance}, &InterfaceRequest);
  for (const Parameter& parameter : InterfaceParameters()) verb.parameters.push_back(parameter);
  return verb;
}

/// The instance's first NIC that has, or does not have, a floating address.
Result<InterfaceView> FindInterface(ApiClient& client, const Arguments& given, bool floats) {
  for (const InterfaceView& nic :
       TRY(client.Call(endpoints::kListInstanceInterfaces, {Text(given, "instance")}))) {
    if (nic.floating.has_value() == floats) return nic;
  }
  return Fail(Code::kConflict, "{} has no interface {} a floating address", Text(given, "instance"),
              floats ? "with" : "without");
}

Result<Outcome> Float(ApiClient& client, const Arguments& given, Style style) {
  const json request = TRY(FloatRequestOf(given));
  const bool changes = FindInterface(client, given, /*floats=*/true).has_value();
  if (!changes) TRY(NeededPorts(given));
  const std::string uuid = TRY(FindInterface(client, given, changes)).uuid;
  TRY(client.CallWithJson(endpoints::kFloatInterface, {uuid}, request));
  std::string answer;
  const InterfaceView nic =
      TRY(client.Call(endpoints::kGetInterface, {uuid}, {}, {.text = &answer}));
  if (style == Style::kJson) return Outcome{Render(Nothing(), style, answer)};
  Hint("the address admits " + AdmittedAt(nic));
  return Outcome{nic.floating.value_or("") + "\n"};
}

Result<Outcome> Defloat(ApiClient& client, const Arguments& given, Style style) {
  const std::string uuid = TRY(FindInterface(client, given, /*floats=*/true)).uuid;
  const std::string answer = TRY(client.CallForText(endpoints::kDefloatInterface, {uuid}, nullptr));
  return Outcome{Render(Nothing(), style, answer)};
}

std::vector<Verb> FloatVerbs() {
  Verb give = MakeVerb(
      "float", endpoints::kFloatInterface,
      "Assign a floating address to an instance, or change what is open there. Print the address.",
      "float web1 --ports 22,443", Lines(), {kInstance, OpenPortsFlag(), SourcesFlag()});
  give.run = &Float;
  Verb take = MakeVerb("defloat", endpoints::kDefloatInterface, "Release the floating address.",
                       "defloat web1", Nothing(), {kInstance});
  take.run = &Defloat;
  return {give, take};
}

Result<void> PrepareCreate(ApiClient& client, const Arguments& given, json& body) {
  body[KeyOf(&NewInstanceRequest::unique_name)] = true;
  TRY(AddDefaults(client, given, body));
  if (body["network"].empty()) {
    Hint(
        fmt::format("{} will have no network and be reachable only through its console; add one "
                    "with -n NETWORK",
                    Text(given, "name")));
  }
  return {};
}

Result<json> DeleteAfterRequest(const Arguments& given) {
  const std::string& time = Text(given, "time");
  if (time == "never") return ToApi(DeadlineRequest());
  const std::int64_t seconds = TRY(Lifetime("time", time));
  return ToApi(DeadlineRequest{seconds});
}

/// A node answers this from its cache, whereas events come from the database.
bool MayBeOnLan(ApiClient& client, const InstanceView& instance) {
  return std::ranges::any_of(instance.interfaces, [&client](const InterfaceView& nic) {
    const auto network = client.Call(endpoints::kGetNetwork, {nic.network_uuid});
    return !network || network->bridge;
  });
}

/// On a LAN, only the instance's node learns that an image is a CD, or that another host has the
/// address.
Result<void> AwaitCreationAndWarn(ApiClient& client, std::string& answer) {
  TRY(AwaitCreation(client, answer));
  const auto instance = TRY(ParseAnswer<InstanceView>(answer));
  if (instance.state != InstanceState::kCreated || !MayBeOnLan(client, instance)) return {};
  const auto events = client.Call(endpoints::kListInstanceEvents, {instance.uuid});
  for (const EventView& event : events.value_or(std::vector<EventView>())) {
    const auto extra = ReadAnswer<WarningExtra>(event.extra);
    if (extra && !extra->warning.empty()) client.WarnOnce(extra->warning);
  }
  return {};
}

Result<json> RequestWithTags(const Arguments& given) {
  json body = TRY(InstanceRequest(given));
  const TagChange change{.add = TRY(NewTagsIn(given, "tag"))};
  json& metadata = body["metadata"];
  if (change.add.empty()) return body;
  if (metadata.contains(kTagsKey))
    return Fail(Code::kInvalid, "specify tags either with --tag or with --metadata, not both");
  metadata[kTagsKey] = change.AppliedTo({});
  return body;
}

/// A tag may select more than the user thinks.
Result<std::string> LossByTag(ApiClient& /*client*/, const std::vector<Target>& targets) {
  if (!Has(targets.front().given, "tag")) return "";
  return fmt::format("This deletes {}, with all disks.{}", LabelsOf(targets),
                     Has(targets.front().given, "purge") ? " This cannot be undone." : "");
}

/// A user who has typed a UUID may have another instance of that name.
std::string ReferenceForUndo(const ApiClient& client, const Arguments& given,
                             const InstanceView& instance) {
  if (!Has(given, "tag") && IsUuid(Text(given, "instance"))) return instance.uuid;
  if (instance.name_space == client.settings().name_space) return instance.name;
  return ReferenceTo(instance.name_space, instance.name);
}

Result<void> FinishDelete(ApiClient& client, const Arguments& given, std::string& response) {
  const auto instance = TRY(ParseAnswer<InstanceView>(response));
  auto deleted = Await<&AwaitDeletion>(client, given, response);
  if (instance.undo_until) {
    Hint(
        fmt::format("the disks of {} are kept until {:%Y-%m-%d %H:%M:%S} UTC; to go back: sf "
                    "instance restore {} --undo",
                    instance.name, fmt::gmtime(static_cast<std::time_t>(*instance.undo_until)),
                    ReferenceForUndo(client, given, instance)));
  }
  return deleted;
}

/// A user who must get rid of data should not believe that all of it is gone.
Result<void> MentionEarlierDisks(ApiClient& client, const Arguments& given, json& /*body*/) {
  if (!Has(given, "purge") || ::isatty(STDERR_FILENO) != 1) return {};
  const std::string mention = MentionKeptDisks(client, Text(given, "instance"));
  if (!mention.empty()) Hint("--purge erases only the current disks; " + mention);
  return {};
}

Parameter EraseFlag() {
  return {"--purge",
          "erase the disks at once instead of keeping them for sf instance restore --undo",
          &InstanceDelete::purge, Type::kSwitch};
}

Verb DeleteVerb() {
  Verb verb = MakeVerb("delete", endpoints::kDeleteInstance,
                       "Delete an instance, and wait until it is gone. Its disks are kept for an "
                       "undo, by default for 24 hours.",
                       "delete web1", Nothing(), {kInstance, NamespaceFlag(), EraseFlag()});
  verb.prepare = &MentionEarlierDisks;
  verb.finish = &FinishDelete;
  return Confirmed({.loss = &LossByTag, .binds_scripts = true}, WithTagSelection(std::move(verb)));
}

Result<void> FinishCreate(ApiClient& client, const Arguments& given, std::string& response) {
  const std::string first = response;
  auto created = Await<&AwaitCreationAndWarn>(client, given, response);
  if (Has(given, "password")) TRY(KeepPassword(first, response));
  return created;
}

Verb CreateVerb() {
  Verb verb = MakeVerb(
      "create", endpoints::kCreateInstance, "Create an instance, and wait until it is running.",
      "create web1 debian:13 --memory 2G -n front@10.0.0.20",
      OnTerminal(&NewInstanceOnTerminal, InstanceRecord()), InstanceParameters(), &RequestWithTags);
  verb.parameters.push_back(
      {"--tag TAG", "a tag by which other commands can select it", {}, Type::kMany});
  verb.parameters.push_back({"--password", "generate a console password, and print it once",
                             &NewInstanceRequest::password, Type::kSwitch});
  verb.parameters.push_back(YesFlag());
  verb.prepare = &PrepareCreate;
  verb.finish = &FinishCreate;
  return verb;
}

Result<Outcome> PrintScreenshot(ApiClient& client, const Arguments& given, Style style) {
  if (style == Style::kJson)
    return Fail(Code::kInvalid, "--json cannot be used with screenshot, which prints a PNG");
  const std::string blob = TRY(client.Call(endpoints::kTakeScreenshot, {Text(given, "instance")}));
  const std::string picture = TRY(client.Call(endpoints::kDownloadBlob, {blob}));
  return Outcome{Render(RawText(), style, picture)};
}

Result<Outcome> PrintConsoleLog(ApiClient& client, const Arguments& given, Style style) {
  const std::string& instance = Text(given, "instance");
  ConsoleQuery query{.mark_boot = style.columns > 0 && style == Style::kPretty};
  if (Has(given, "length")) query.length = TRY(WholeNumber("length", Text(given, "length")));
  const std::string log = TRY(client.Call(endpoints::kGetConsoleLog, {instance}, query));
  Outcome outcome{Render(RawText(), style, log)};
  if (query.mark_boot && (log.empty() || log.ends_with(kSilentBootMark))) {
    outcome.text +=
        fmt::format("{}To see the screen: {}\n", log.empty() ? "The log is empty. " : "",
                    Printable(ScreenshotCommand(instance)));
  }
  return outcome;
}

Verb ConsoleLogVerb() {
  Verb verb = MakeVerb(
      "consoledata", endpoints::kGetConsoleLog,
      "Print the end of the serial console's output. On a terminal, a line marks where the "
      "present boot begins.",
      "consoledata web1 -- -1", RawText(),
      {kInstance,
       {"[length]", "number of bytes (default 10240); -1 for all", &ConsoleQuery::length,
        Type::kNumber}});
  verb.run = &PrintConsoleLog;
  return verb;
}

std::vector<Verb> CopyVerbs() {
  Verb screenshot =
      MakeVerb("screenshot", endpoints::kTakeScreenshot, "Print a screenshot, as a PNG.",
               "screenshot web1 > web1.png", RawText(), {kInstance});
  screenshot.run = &PrintScreenshot;
  return {
      SnapshotVerb(), ListSnapshotsVerb(), DeleteSnapshotVerb(), screenshot,
      Hidden(MakeVerb("vdiconsolefile", endpoints::kGetViewerFile,
                      "Print a file for remote-viewer. Its password is valid for a few minutes.",
                      "vdiconsolefile web1 > web1.vv", RawText(), {kInstance}))};
}

}  // namespace

Noun InstanceNoun() {
  Noun noun{
      "instance",
      "Virtual machines",
      &ListNames<endpoints::kListInstances, &InstanceView::name>,
      {ListInstancesVerb(), ShowInstanceVerb(), UsageVerb(), WithCloning(CreateVerb()),
       SetInstanceVerb(OnTerminal(&NewInstanceOnTerminal, InstanceRecord())),
       RestoreVerb(OnTerminal(&NewInstanceOnTerminal, InstanceRecord())),
       RebuildVerb(OnTerminal(&NewInstanceOnTerminal, InstanceRecord())),
       Waiting<&AwaitCreation>(MakeVerb(
           "await", endpoints::kGetInstance,
           "Wait until an instance is running. Fails as soon as it enters the error state.",
           "--async block await web1", InstanceRecord(), {kInstance})),
       DeleteVerb(),
       MakeVerb("delete-after", endpoints::kSetDeleteAfter,
                "Schedule the deletion of an instance, or cancel it.", "delete-after web1 2h",
                InstanceRecord(), {kInstance, {"time", "90m, 8h, 2d, or never"}},
                &DeleteAfterRequest),
       Hidden(Waiting<&AwaitDeletions>(MakeVerb(
           "delete-all", endpoints::kDeleteAllInstances,
           "Delete all instances of the namespace, and wait until they are gone.",
           "delete-all --confirm", Lines(), {ConfirmFlag(), NamespaceFlag(), EraseFlag()}))),
       MakeVerb("interfaces", endpoints::kListInstanceInterfaces, "List the NICs of an instance.",
                "interfaces web1", Table(InterfaceColumns()), {kInstance}),
       AddInterfaceVerb(), ConsoleLogVerb(),
       MakeVerb("consoledelete", endpoints::kClearConsoleLog,
                "Clear the log of the serial console.", "consoledelete web1", Nothing(),
                {kInstance}),
       EventsVerb("instance", endpoints::kListInstanceEvents, "events web1 -l 5"),
       SetMetadataVerb("instance", endpoints::kInstanceMetadata,
                       R"(set-metadata web1 tags '["web"]')"),
       DeleteMetadataVerb("instance", endpoints::kInstanceMetadata, "delete-metadata web1 tags")}};
  for (const Verb& verb : PowerVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : TagVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : FloatVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : PortVerbs()) noun.verbs.push_back(verb);
  noun.verbs.push_back(Hidden(SshCommand()));
  for (const Verb& verb : SshConfigVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : StreamVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : CopyVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : AgentVerbs()) noun.verbs.push_back(verb);
  noun.verbs.push_back(RemoveKeyVerb());
  return noun;
}

}  // namespace sf::cli
