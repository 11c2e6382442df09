// SPDX-License-Identifier: Apache-2.0
// sf apply makes a namespace match a file.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/cli/args/verb.h"
#include "node/cli/lab/lab_file.h"
#include "node/cli/lab/lab_report.h"
#include "node/cli/lab/lab_run.h"
#include "node/cli/lab/lab_trial.h"
#include "node/cli/lab/yaml_reader.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/interfaces.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"

namespace sf::cli {
namespace {

using nlohmann::json;

Result<Document> ReadLab(ApiClient& client, const std::string& path) {
  const auto bytes = ReadWhole(path == "-" ? "/dev/stdin" : path, kLargestDocument);
  if (!bytes) return Fail(Code::kInvalid, "{}", bytes.error().message);
  Document file = TRY(ParseYaml(path, *bytes));
  TRY(CheckLab(file, TRY(client.Call(endpoints::kGetApiDescription))));
  return file;
}

struct Prepared {
  LabObjects present;
  Plan plan = {};
  std::vector<PlanEntry> entries = {};
  std::vector<std::string> warnings = {};
};

Result<Prepared> PrepareFor(ApiClient& client, const Document& file, const LabWish& wish,
                            LabObjects present) {
  Prepared prepared{.present = std::move(present)};
  const LabSteps steps = StepsFor(file, prepared.present, wish);
  const Trial trial = TRY(TryLab(client, file, steps.steps));
  prepared.plan = TRY(PlanLab(file, prepared.present, trial.steps));
  prepared.entries = DescribePlan(prepared.plan, prepared.present);
  prepared.warnings = steps.warnings;
  // The warning of a real call would come too late, or never.
  for (const LabStep& step : trial.steps) {
    if (step.change.verdict != ChangeVerdict::kCreate)
      std::ranges::copy(step.change.warnings, std::back_inserter(prepared.warnings));
  }
  if (!trial.is_whole && !std::ranges::all_of(prepared.plan.steps, &LabStep::deletes)) {
    prepared.warnings.emplace_back(
        "too many changes to validate together in advance; the run will stop at the first one that "
        "fails");
  }
  return prepared;
}

/// Instances keep their room and their addresses until their nodes have deleted them. So a refusal
/// is not final while that is under way.
Result<Prepared> Prepare(ApiClient& client, const Document& file, const LabWish& wish) {
  constexpr std::chrono::seconds kLongestDeletion{10};
  LabObjects present = TRY(ReadNamespace(client));
  const bool may_free_room = !present.leaving.empty();
  auto prepared = PrepareFor(client, file, wish, std::move(present));
  if (prepared || !may_free_room || prepared.error().code != Code::kConflict) return prepared;
  TRY(WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
    return waited >= kLongestDeletion || TRY(ReadNamespace(client)).leaving.empty();
  }));
  return PrepareFor(client, file, wish, TRY(ReadNamespace(client)));
}

/// During a long wait for an image, another run may take the lock. Then the plan is made again.
Result<Prepared> PrepareInTurn(ApiClient& client, const Document& file, const LabWish& wish,
                               LabLock& lock) {
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    TRY(lock.Take());
    auto prepared = Prepare(client, file, wish);
    const auto kept = lock.Keep();
    if (kept) return prepared;
    if (kept.error().reason != Reason::kLocked || attempt == kAttempts)
      return tl::unexpected(kept.error());
  }
}

void PrintPlan(ApiClient& client, const Prepared& prepared, Style style) {
  json lines = json::array();
  std::string text = prepared.entries.empty() ? "nothing to change\n" : "";
  for (const PlanEntry& entry : prepared.entries) {
    lines.push_back(entry.line);
    text += Printable(entry.line) + "\n";
    if (style == Style::kSimple) continue;
    for (const std::string& detail : entry.details) text += "    " + Printable(detail) + "\n";
  }
  fmt::print("{}", style == Style::kJson ? JsonText(lines) + "\n" : text);
  std::fflush(stdout);
  for (const std::string& warning : prepared.warnings) client.WarnOnce(warning);
}

/// The run has succeeded, so an address that cannot be read is only left out.
std::string OutcomeOf(ApiClient& client, const Plan& plan, const LabObjects& present) {
  std::map<std::string, std::string> port_addresses;
  const auto has_ports = [](const InterfaceView& nic) { return !nic.published.empty(); };
  for (const InstanceView* instance : InstancesToName(plan, present)) {
    if (std::ranges::none_of(instance->interfaces, has_ports)) continue;
    const auto ports = client.Call(endpoints::kListInstancePorts, {instance->uuid});
    if (!ports) continue;
    for (const InstancePortView& port : *ports) port_addresses[port.interface_uuid] = port.address;
  }
  const bool acts_for_others = client.name_space() != client.settings().name_space;
  const std::string sf = acts_for_others ? "sf --namespace " + client.name_space() : "sf";
  std::string text;
  for (const std::string& line : DescribeOutcome(plan, present, port_addresses, sf))
    text += "  " + Printable(line) + "\n";
  return text.empty() ? text : "\n" + text;
}

Result<Outcome> Apply(ApiClient& client, const Arguments& given, Style style) {
  const Document file = TRY(ReadLab(client, Text(given, "file")));
  const LabWish wish{.name_space = client.name_space(),
                     .adopts = Has(given, "adopt"),
                     .deletes_all = Has(given, "delete")};
  if (Has(given, "dry-run")) {
    PrintPlan(client, TRY(Prepare(client, file, wish)), style);
    return Outcome{};
  }
  LabLock lock(client);
  Prepared prepared = TRY(PrepareInTurn(client, file, wish, lock));
  PrintPlan(client, prepared, style);
  if (prepared.plan.loses_disks && !Has(given, "yes")) {
    if (::isatty(STDIN_FILENO) != 1)
      return Fail(Code::kConflict, "this would delete disks; pass --yes to confirm");
    // The answer may take hours, or never come. So the run releases the lock, and plans again
    // afterwards.
    lock.Release();
    TRY(Confirm(DescribeLoss(prepared.entries, prepared.present)));
    const auto confirmed = std::move(prepared.entries);
    prepared = TRY(PrepareInTurn(client, file, wish, lock));
    if (prepared.entries != confirmed)
      return Fail(Code::kConflict,
                  "the namespace has changed since this plan was shown; run sf apply again");
  }
  const LabObjects present =
      TRY(RunPlan(client, file, prepared.plan, std::move(prepared.present), lock));
  return Outcome{style == Style::kPretty ? OutcomeOf(client, prepared.plan, present) : ""};
}

}  // namespace

Verb ApplyCommand() {
  Verb verb =
      MakeVerb("apply", endpoints::kCreateInstance,
               "Create or update the networks, instances and groups of a lab file. Only objects "
               "that belong to this file are changed.",
               "apply lab.yaml", Nothing(),
               {{"file", "YAML or JSON, as printed by sf export; - for standard input"},
                {"--dry-run", "only check the file and print the plan", {}, Type::kSwitch},
                {"--delete", "delete the file's objects, with their disks", {}, Type::kSwitch},
                {"--adopt", "take over existing objects that the file lists", {}, Type::kSwitch},
                {"-y,--yes", "delete disks without asking for confirmation", {}, Type::kSwitch}});
  verb.run = &Apply;
  return verb;
}

}  // namespace sf::cli
