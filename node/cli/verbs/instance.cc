// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "node/base/text.h"
#include "node/client/api_client.h"
#include "node/cli/args/verb.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/output/terminal_views.h"
#include "node/cli/ssh/program.h"
#include "node/cli/verbs/agent.h"
#include "node/cli/verbs/instance_request.h"
#include "node/cli/verbs/ports.h"
#include "node/cli/verbs/stored_images.h"
#include "node/cli/verbs/streams.h"
#include "node/types/error.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kInstance = {"instance", "its name or UUID"};

View InstanceTable() {
  return OnTerminal(InstancesOnTerminal(),
                    Table({{"UUID", "/uuid"},
                           {"NAME", "/name"},
                           {"NAMESPACE", "/namespace"},
                           {"CPUS", "/cpus"},
                           {"MEMORY", "/memory"},
                           {"NODE", "/node"},
                           {"POWER", "/power_state"},
                           {"STATE", "/state"},
                           {"ADDRESSES", "/interfaces", Format::kAddresses}}));
}

std::vector<Column> InterfaceColumns() {
  return {{"UUID", "/uuid"},         {"NETWORK", "/network_uuid"}, {"ADDRESS", "/ipv4"},
          {"FLOATING", "/floating"}, {"MAC", "/macaddr"},          {"MODEL", "/model"},
          {"STATE", "/state"}};
}

View InstanceRecord() {
  return OnTerminal(
      InstanceOnTerminal(),
      Record({{"UUID", "/uuid"},
              {"Name", "/name"},
              {"Namespace", "/namespace"},
              {"CPUs", "/cpus"},
              {"Memory (MB)", "/memory"},
              {"Node", "/node"},
              {"State", "/state"},
              {"Power", "/power_state"},
              {"Error", "/error_message"},
              {"Deleted at", "/delete_at", Format::kTime, "Will be deleted"},
              {"Agent", "/agent_state"},
              {"Boot", "/login/boot"},
              {"Login user", "/login/user"},
              {"Console port", "/console_port"},
              {"VDI port", "/vdi_port"},
              {"UEFI", "/uefi"},
              {"Secure boot", "/secure_boot"},
              {"Video", "/video/model"},
              {"Side channels", "/side_channels"},
              {"SSH key", "/ssh_key"},
              {"User data", "/user_data"},
              {"Metadata", "/metadata"}},
             {{"Disks",
               "/disk_spec",
               {{"SIZE", "/size"}, {"BUS", "/bus"}, {"TYPE", "/type"}, {"BASE", "/base"}}},
              {"Interfaces", "/interfaces", InterfaceColumns()}}));
}

/// An older node ignores the filters, and a script might then delete all instances.
Result<void> CheckIsFiltered(ApiClient& /*client*/, const Arguments& given,
                             const std::string& answer) {
  if (!Has(given, "name") && !Has(given, "tag")) return {};
  for (json instance : json::parse(answer, nullptr, false)) {
    const json& tags = instance["metadata"]["tags"];
    if ((Has(given, "name") && TextAt(instance, "name") != Trimmed(Text(given, "name"))) ||
        (Has(given, "tag") && std::count(tags.begin(), tags.end(), Text(given, "tag")) == 0))
      return Fail(Code::kConflict,
                  "the node has an older release, which ignores --name and --tag: upgrade it");
  }
  return {};
}

Verb ListInstancesVerb() {
  Verb verb = MakeVerb("list", "GET", "/instances", "List instances.", "list", InstanceTable(),
                       {{"-a,--all", "with deleted ones", "all", Type::kSwitch},
                        {"--name", "only those of this name", "name"},
                        {"--tag", "only those with this entry in the metadata tags", "tag"}});
  verb.follow = &CheckIsFiltered;
  return verb;
}

Verb ShowInstanceVerb() {
  Verb verb = MakeVerb("show", "GET", "/instances/{instance}", "Show an instance.", "show web1",
                       InstanceRecord(), {kInstance});
  verb.annotate = [](ApiClient& client, json& instance) {
    instance["ports"] =
        client.Ask("GET", fmt::format("/instances/{}/ports", TextAt(instance, "uuid")))
            .value_or(json::array());
  };
  return verb;
}

Verb UsageVerb() {
  return MakeVerb(
      "usage", "GET", "/usage", "List what the running instances use, the busiest first.", "usage",
      OnTerminal(UsageOnTerminal(), Table({{"UUID", "/uuid"},
                                           {"NAME", "/name"},
                                           {"NAMESPACE", "/namespace"},
                                           {"CPUS", "/cpus"},
                                           {"BUSY", "/busy_cpus"},
                                           {"MEMORY", "/memory"},
                                           {"USED", "/guest_memory", Format::kBytes}})));
}

Verb Power(std::string_view name, std::string_view path, std::string_view help,
           std::string_view example) {
  return MakeVerb(name, "POST", path, help, example, Nothing(), {kInstance});
}

Verb AddInterfaceVerb() {
  Verb verb = MakeVerb("add-interface", "POST", "/instances/{instance}/interfaces",
                       "Add an interface to an instance, also while it runs.",
                       "add-interface web1 -n back@10.1.0.20",
                       Record({{"UUID", "/uuid"},
                               {"Network", "/network_uuid"},
                               {"Address", "/ipv4"},
                               {"Floating", "/floating"},
                               {"MAC", "/macaddr"},
                               {"State", "/state"}}),
                       {kInstance}, &InterfaceRequest);
  for (const Parameter& parameter : InterfaceParameters()) verb.parameters.push_back(parameter);
  return verb;
}

/// A guest needs time to shut down, or ignores the request.
Result<void> WaitUntilOff(ApiClient& client, const Arguments& given,
                          const std::string& /*answer*/) {
  const Backoff waiting;
  const std::string path = PathOf({"GET", "/instances/{instance}"}, given);
  Progress progress(client);
  while (true) {
    json instance = TRY(client.Ask("GET", path));
    const std::string power = TextAt(instance, "power_state");
    if (power == "off" || client.patience().count() == 0) return {};
    if (waiting.elapsed() >= client.patience()) {
      return Fail(
          Code::kNotReady,
          "{} is still {} after {} s; to switch it off all the same: sf instance poweroff {}",
          TextAt(instance, "name"), power, client.patience().count(), Text(given, "instance"));
    }
    instance["state"] = "stopping";
    progress.Show(instance);
    TRY(waiting.Pause());
  }
}

Verb StopVerb() {
  Verb verb = Power("stop", "/instances/{instance}/poweroffsoft",
                    "Ask the operating system to shut down, and wait until the instance is off.",
                    "stop web1");
  verb.follow = &WaitUntilOff;
  return verb;
}

std::vector<Verb> PowerVerbs() {
  Verb reboot = Power("reboot", "/instances/{instance}/reboot{soft|hard}",
                      "Reboot an instance; with --hard without asking its operating system.",
                      "reboot web1 --hard");
  reboot.parameters.push_back(
      {"--hard", "reset without asking the operating system", {}, Type::kSwitch});
  reboot.parameters.push_back({"--soft", "ask the operating system (default)", {}, Type::kSwitch});
  return {
      reboot,
      StopVerb(),
      Power("poweron", "/instances/{instance}/poweron", "Switch an instance on.", "poweron web1"),
      Power("poweroff", "/instances/{instance}/poweroff",
            "Switch an instance off without asking its operating system.", "poweroff web1"),
      Power("pause", "/instances/{instance}/pause", "Pause an instance: its processors stop.",
            "pause web1"),
      Power("unpause", "/instances/{instance}/unpause", "Resume a paused instance.",
            "unpause web1")};
}

/// The instance's first NIC that has, or does not have, a floating address.
Result<json> FindInterface(ApiClient& client, const Arguments& given, bool floats) {
  for (const json& nic :
       TRY(client.Ask("GET", PathOf({"GET", "/instances/{instance}/interfaces"}, given)))) {
    if (TextAt(nic, "floating").empty() != floats) return nic;
  }
  return Fail(Code::kConflict, "{} has no interface {} a floating address", Text(given, "instance"),
              floats ? "with" : "without");
}

Result<Outcome> Float(ApiClient& client, const Arguments& given, Style style) {
  const json request = TRY(OpenPortsRequest(given));
  const bool changes = !request.empty() && FindInterface(client, given, /*floats=*/true);
  const std::string uuid = TextAt(TRY(FindInterface(client, given, changes)), "uuid");
  TRY(client.Call("POST", fmt::format("/interfaces/{}/float", uuid), request));
  const json nic = TRY(client.Ask("GET", "/interfaces/" + uuid));
  if (style == Style::kJson) return Outcome{Render(Nothing(), style, ToText(nic))};
  return Outcome{TextAt(nic, "floating") + "\n"};
}

Result<Outcome> Defloat(ApiClient& client, const Arguments& given, Style style) {
  const std::string uuid = TextAt(TRY(FindInterface(client, given, /*floats=*/true)), "uuid");
  const std::string answer = TRY(client.Call("POST", fmt::format("/interfaces/{}/defloat", uuid)));
  return Outcome{Render(Nothing(), style, answer)};
}

std::vector<Verb> FloatVerbs() {
  Verb give = MakeVerb("float", "POST", "/interfaces/{interface}/float",
                       "Give an instance a floating address, and print the address.", "float web1",
                       Lines(), {kInstance, OpenPortsFlag()});
  give.run = &Float;
  Verb take = MakeVerb("defloat", "POST", "/interfaces/{interface}/defloat",
                       "Take the floating address away.", "defloat web1", Nothing(), {kInstance});
  take.run = &Defloat;
  return {give, take};
}

/// Asks a person before a second instance gets a name. A script that reads the output goes on.
Result<void> ConfirmTwin(ApiClient& client, const Arguments& given) {
  if (::isatty(STDERR_FILENO) != 1) return {};
  const std::string& name = Text(given, "name");
  const json others = client.Ask("GET", "/instances").value_or(json::array());
  const auto is_twin = [&](const json& other) {
    return TextAt(other, "name") == name && TextAt(other, "namespace") == client.name_space();
  };
  if (std::none_of(others.begin(), others.end(), is_twin)) return {};
  Hint(fmt::format(
      "there is an instance called {0} already; sf instance rebuild {0} would replace it", name));
  if (!MayAsk(given) || TerminalColumns() == 0) return {};
  return Confirm("This makes a second one, and you must then name both by UUID.");
}

Result<void> PrepareCreate(ApiClient& client, const Arguments& given, json& body) {
  TRY(ConfirmTwin(client, given));
  TRY(AddDefaults(client, given, body));
  if (body["network"].empty()) {
    Hint(
        fmt::format("{} gets no network, and can be reached by its console only; -n NETWORK gives "
                    "it one",
                    Text(given, "name")));
  }
  return {};
}

/// Notes whether the name of a new instance is enough to find it.
void NoteSharedName(ApiClient& client, json& instance) {
  const json all = client.Ask("GET", "/instances").value_or(json::array());
  instance["shares_name"] = std::any_of(all.begin(), all.end(), [&instance](const json& other) {
    const std::string uuid = TextAt(other, "uuid");
    return TextAt(other, "name") == TextAt(instance, "name") && uuid != TextAt(instance, "uuid") &&
           uuid != TextAt(instance, "replaces");
  });
}

Result<json> DeleteAfterRequest(const Arguments& given) {
  const std::string& time = Text(given, "time");
  if (time == "never") return json{{"delete_after", nullptr}};
  const std::int64_t seconds = TRY(Seconds("time", time));
  return json{{"delete_after", seconds}};
}

Verb CreateVerb() {
  Verb verb =
      MakeVerb("create", "POST", "/instances", "Create an instance, and wait until it runs.",
               "create web1 debian:13 --memory 2G -n front@10.0.0.20",
               OnTerminal(NewInstanceOnTerminal(), InstanceRecord()), InstanceParameters(),
               &InstanceRequest);
  verb.parameters.push_back({"--password", "make a password for the console, and print it once",
                             "password", Type::kSwitch});
  verb.parameters.push_back(YesFlag());
  verb.prepare = &PrepareCreate;
  verb.annotate = &NoteSharedName;
  return Waiting(Until::kCreated, std::move(verb));
}

Verb RebuildVerb() {
  Verb verb = MakeVerb("rebuild", "POST", "/instances/{instance}/rebuild",
                       "Give an instance fresh disks. It keeps its name, addresses and ports.",
                       "rebuild web1 debian:13 --memory 2G",
                       OnTerminal(NewInstanceOnTerminal(), InstanceRecord()),
                       {kInstance,
                        {"[image]", "for the first disk (default: the same again)", "image"},
                        {"--cpus", "how many", "cpus", Type::kNumber},
                        {"--memory", "in MB, or with a unit: 2G", "memory", Type::kMegabytes},
                        YesFlag()});
  verb.annotate = &NoteSharedName;
  verb.prepare = [](ApiClient& client, const Arguments& given, json& body) -> Result<void> {
    if (body.is_object()) TRY(UploadLocalImages(client, body));
    if (!MayAsk(given)) return {};
    // The dry run warns before the question if the old disks cannot stay until the new ones work.
    json trial = body;
    trial["dry_run"] = true;
    const auto tried = client.AskNewerNode(
        "POST", PathOf({"POST", "/instances/{instance}/rebuild"}, given), trial);
    if (!tried && tried.error().reason != Reason::kUpgradeNeeded)
      return tl::unexpected(tried.error());
    return Confirm(
        fmt::format("All data on the disks of {} will be lost.", Text(given, "instance")));
  };
  return Waiting(Until::kCreated, std::move(verb));
}

View SnapshotTable() {
  return Table({{"DEVICE", "/device"},
                {"STATE", "/state"},
                {"CREATED", "/created", Format::kTime},
                {"BLOB", "/blob_uuid"},
                {"ARTIFACT", "/uuid"},
                {"ERROR", "/error_message"}});
}

Result<void> CheckLabel(const ApiClient& client, const Arguments& given) {
  if (!Has(given, "label") && Has(given, "delete-snapshot-after-label")) {
    return Fail(Code::kInvalid, "--delete-snapshot-after-label needs a --label");
  }
  if (!Has(given, "label") || client.patience().count() > 0) return {};
  return Fail(Code::kInvalid, "--label needs the finished snapshot: do not use --async continue");
}

/// Asks before new snapshots displace the oldest ones of their disks.
Result<void> ConfirmDisplacement(ApiClient& client, const Arguments& given) {
  const std::string path = PathOf({"GET", "/instances/{instance}"}, given);
  std::string only = Text(given, "device");
  if (only.empty() && !Has(given, "all")) {
    const json instance = TRY(client.Ask("GET", path));
    for (const json& disk : instance.at("disks")) {
      if (only.empty() && !disk.value("snapshot_ignores", false)) only = TextAt(disk, "device");
    }
  }
  std::set<std::string> seen;
  std::string consequence;
  for (const json& oldest : TRY(client.Ask("GET", path + "/snapshot"))) {
    const std::string device = TextAt(oldest, "device");
    if (TextAt(oldest, "state") != "created" || (!only.empty() && device != only) ||
        !seen.insert(device).second)
      continue;
    const json artifact = TRY(client.Ask("GET", "/artifacts/" + TextAt(oldest, "uuid")));
    const std::size_t count = artifact.at("blobs").size();
    if (count < artifact.at("max_versions").get<std::size_t>()) continue;
    consequence += fmt::format("This deletes the oldest of the {} snapshots of {}, taken {} ago. ",
                               count, device, AgeInWords(oldest.value("created", 0.0)));
  }
  if (consequence.empty()) return {};
  return Confirm(consequence + "A label would keep it.");
}

Result<void> PrepareSnapshot(ApiClient& client, const Arguments& given, json& /*body*/) {
  TRY(CheckLabel(client, given));
  return MayAsk(given) ? ConfirmDisplacement(client, given) : Result<void>();
}

/// Of `snapshots`, by device, the one of the first disk.
Result<json> FindFirst(ApiClient& client, const Arguments& given, const json& snapshots) {
  if (snapshots.size() == 1) return snapshots.front();
  const json instance = TRY(client.Ask("GET", PathOf({"GET", "/instances/{instance}"}, given)));
  for (const json& disk : instance.value("disks", json::array())) {
    if (const auto found = snapshots.find(TextAt(disk, "device")); found != snapshots.end()) {
      return *found;
    }
  }
  return snapshots.front();
}

/// `answer` contains the snapshots by device. Only the first one gets the label.
Result<void> LabelSnapshot(ApiClient& client, const Arguments& given, const std::string& answer) {
  if (!Has(given, "label")) return {};
  const json snapshots = json::parse(answer, nullptr, false);
  if (!snapshots.is_object() || snapshots.empty()) return {};
  const json first = TRY(FindFirst(client, given, snapshots));
  TRY(client.Call("POST", PathOf({"POST", "/label/{label}"}, given),
                  {{"blob_uuid", TextAt(first, "blob_uuid")}}));
  if (!Has(given, "delete-snapshot-after-label")) return {};
  // Earlier snapshots of the disk are other versions of the same artifact.
  const std::string versions =
      fmt::format("/artifacts/{}/versions", TextAt(first, "artifact_uuid"));
  for (const json& version : TRY(client.Ask("GET", versions))) {
    if (TextAt(version, "uuid") != TextAt(first, "blob_uuid")) continue;
    TRY(client.Call("DELETE", fmt::format("{}/{}", versions, version.at("index").dump())));
  }
  return {};
}

Verb SnapshotVerb() {
  constexpr std::string_view kPath = "/instances/{instance}/snapshot";
  Verb take =
      MakeVerb("snapshot", "POST", kPath,
               "Take a snapshot of the first disk, wait for it, and list the snapshots.",
               "snapshot web1 --all", SnapshotTable(),
               {kInstance,
                {"-a,--all", "all its disks", "all", Type::kSwitch},
                {"-d,--device", "this disk: vda, vdc, ...", "device"},
                {"-l,--label", "label for the snapshot of the first disk"},
                {"--delete-snapshot-after-label",
                 "delete the snapshot, but keep the label",
                 {},
                 Type::kSwitch},
                {"--thin", "only what the disk has besides its image", "thin", Type::kSwitch},
                YesFlag()});
  take.calls.front().until = Until::kSnapshots;
  take.calls.push_back({"GET", kPath});
  take.prepare = &PrepareSnapshot;
  take.follow = &LabelSnapshot;
  return take;
}

std::vector<Verb> CopyVerbs() {
  constexpr std::string_view kPath = "/instances/{instance}/snapshot";
  Verb screenshot = MakeVerb("screenshot", "GET", "/instances/{instance}/screenshot",
                             "Print a screenshot, as a PNG.", "screenshot web1 > web1.png",
                             RawText(), {kInstance});
  screenshot.calls.push_back({"GET", "/blobs/{answer}/data"});
  Verb viewer =
      MakeVerb("vdiconsole", "GET", "/instances/{instance}/vdiconsolehelper",
               "Open the screen with remote-viewer.", "vdiconsole web1", Nothing(), {kInstance});
  viewer.prepare = &FindViewer;
  viewer.follow = &OpenViewer;
  return {SnapshotVerb(), viewer,
          MakeVerb("snapshots", "GET", kPath, "List snapshots, the oldest first.", "snapshots web1",
                   SnapshotTable(), {kInstance}),
          screenshot,
          MakeVerb("vdiconsolefile", "GET", "/instances/{instance}/vdiconsolehelper",
                   "Print a file for remote-viewer. Its password is valid for a few minutes.",
                   "vdiconsolefile web1 > web1.vv", RawText(), {kInstance})};
}

}  // namespace

Noun InstanceNoun() {
  Noun noun{
      "instance",
      "Virtual machines",
      "/instances",
      {ListInstancesVerb(), ShowInstanceVerb(), UsageVerb(), CreateVerb(), RebuildVerb(),
       Waiting(Until::kCreated,
               MakeVerb("await", "GET", "/instances/{instance}",
                        "Wait until an instance runs. Fails as soon as it is in error.",
                        "--async block await web1", InstanceRecord(), {kInstance})),
       Waiting(Until::kDeleted, MakeVerb("delete", "DELETE", "/instances/{instance}",
                                         "Delete an instance, and wait until it is gone.",
                                         "delete web1", Nothing(), {kInstance, NamespaceFlag()})),
       MakeVerb("delete-after", "POST", "/instances/{instance}/deleteafter",
                "Have an instance deleted after this time from now, or never.",
                "delete-after web1 2h", InstanceRecord(),
                {kInstance, {"time", "90m, 8h, 2d, or never"}}, &DeleteAfterRequest),
       Waiting(Until::kDeleted,
               MakeVerb("delete-all", "DELETE", "/instances",
                        "Delete all instances of the namespace, and wait until they are gone.",
                        "delete-all --confirm", Lines(), {ConfirmFlag(), NamespaceFlag()})),
       MakeVerb("interfaces", "GET", "/instances/{instance}/interfaces", "List its NICs.",
                "interfaces web1", Table(InterfaceColumns()), {kInstance}),
       AddInterfaceVerb(),
       MakeVerb(
           "consoledata", "GET", "/instances/{instance}/consoledata",
           "Print the end of the serial console's output.", "consoledata web1 -- -1", RawText(),
           {kInstance,
            {"[length]", "number of bytes (default 10240); -1 for all", "length", Type::kNumber}}),
       MakeVerb("consoledelete", "DELETE", "/instances/{instance}/consoledata",
                "Clear the log of the serial console.", "consoledelete web1", Nothing(),
                {kInstance}),
       EventsVerb("instance", "/instances/{instance}/events", "events web1 -l 5"),
       SetMetadataVerb("instance", "/instances/{instance}/metadata/{key}",
                       R"(set-metadata web1 tags '["web"]')"),
       DeleteMetadataVerb("instance", "/instances/{instance}/metadata/{key}",
                          "delete-metadata web1 tags")}};
  for (const Verb& verb : PowerVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : FloatVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : PortVerbs()) noun.verbs.push_back(verb);
  noun.verbs.push_back(SshCommand());
  for (const Verb& verb : SshConfigVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : StreamVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : CopyVerbs()) noun.verbs.push_back(verb);
  for (const Verb& verb : AgentVerbs()) noun.verbs.push_back(verb);
  return noun;
}

}  // namespace sf::cli
