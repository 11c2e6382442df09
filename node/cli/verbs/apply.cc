// SPDX-License-Identifier: Apache-2.0
// sf apply makes a namespace match a file.
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/cli/args/verb.h"
#include "node/cli/lab/applied_files.h"
#include "node/cli/lab/lab_deadline.h"
#include "node/cli/lab/lab_file.h"
#include "node/cli/lab/lab_report.h"
#include "node/cli/lab/lab_restores.h"
#include "node/cli/lab/lab_run.h"
#include "node/cli/lab/lab_trial.h"
#include "node/cli/lab/yaml_reader.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/interfaces.h"
#include "node/types/endpoints/restore.h"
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

/// For a deletion, the name of a file stands for a file that lists nothing.
Result<Document> ReadLabToDelete(ApiClient& client, const std::string& word) {
  std::error_code ignored;
  if (word == "-" || (Exists(word) && !std::filesystem::is_directory(word, ignored)))
    return ReadLab(client, word);
  if (TRY(IsApplied(client, word))) return Document{word, {{"name", word}}};
  return Fail(Code::kNotFound,
              "{} is neither a file nor the name of an applied one; see sf apply --list", word);
}

struct Prepared {
  LabObjects present;
  Plan plan = {};
  std::vector<PlanEntry> entries = {};
  std::vector<std::string> warnings = {};
  LifetimeChange lifetime = {};
  std::vector<std::string> foreign = {};  ///< The file lists these objects, but does not own them.
  std::string risks = {};                 ///< Besides the loss of disks, these need a confirmation.
};

Result<Prepared> PrepareFor(ApiClient& client, const Document& file, const LabWish& wish,
                            LabObjects present) {
  Prepared prepared{.present = std::move(present)};
  const LabSteps steps = StepsFor(file, prepared.present, wish);
  const Trial trial = TRY(TryLab(client, file, steps.steps));
  prepared.plan = TRY(PlanLab(file, prepared.present, trial.steps));
  prepared.entries = DescribePlan(prepared.plan, prepared.present);
  const std::string name = file.root.at("name");
  const std::int64_t present_lifetime = TRY(ReadDeadlines(client))[name].delete_after_s;
  prepared.lifetime = {name, present_lifetime, wish.deletes_all ? 0 : LifetimeIn(file)};
  if (const auto entry = prepared.lifetime.Describe(); entry && !wish.deletes_all)
    prepared.entries.push_back(*entry);
  const std::string restores = TRY(OfferRestores(client, prepared.plan));
  prepared.risks = Trimmed(prepared.lifetime.DescribeNewlyExpiring(trial.steps) + " " + restores);
  prepared.warnings = steps.warnings;
  // The warning of a real call would come too late, or never.
  for (const LabStep& step : trial.steps) {
    if (step.is_foreign) prepared.foreign.push_back(step.object());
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
      return std::unexpected(kept.error());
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
  if (Has(given, "list")) return ListAppliedFiles(client, style);
  const std::string& path = Text(given, "file");
  const Document file =
      TRY(Has(given, "delete") ? ReadLabToDelete(client, path) : ReadLab(client, path));
  const LabWish wish{.name_space = client.name_space(),
                     .adopts = Has(given, "adopt"),
                     .deletes_all = Has(given, "delete"),
                     .purges = Has(given, "purge")};
  if (Has(given, "dry-run")) {
    const Prepared prepared = TRY(Prepare(client, file, wish));
    PrintPlan(client, prepared, style);
    if (!prepared.risks.empty()) Warn(prepared.risks);
    return Outcome{};
  }
  LabLock lock(client);
  Prepared prepared = TRY(PrepareInTurn(client, file, wish, lock));
  PrintPlan(client, prepared, style);
  const bool deletes_disks = prepared.plan.needs_confirmation;
  const std::string risks(Trimmed(DescribeRestarts(prepared.plan) + " " + prepared.risks));
  if ((deletes_disks || !risks.empty()) && !Has(given, "yes")) {
    if (::isatty(STDIN_FILENO) != 1) {
      return Fail(Code::kConflict, "{}; pass --yes to confirm{}{}",
                  deletes_disks ? "this would delete disks" : "nothing was changed",
                  risks.empty() ? "" : ": ", risks);
    }
    // The answer may take hours, or never come. So the run releases the lock, and plans again
    // afterwards.
    lock.Release();
    const std::string loss = deletes_disks ? DescribeLoss(prepared.entries, prepared.present) : "";
    TRY(Confirm(std::string(Trimmed(loss + " " + risks))));
    const auto confirmed = std::move(prepared.entries);
    prepared = TRY(PrepareInTurn(client, file, wish, lock));
    if (prepared.entries != confirmed)
      return Fail(Code::kConflict,
                  "the namespace has changed since this plan was shown; run sf apply again");
  }
  // It comes first, so that what an interrupted run leaves expires, too.
  if (!wish.deletes_all) TRY(prepared.lifetime.Begin(client));
  const LabObjects present =
      TRY(RunPlan(client, file, prepared.plan, std::move(prepared.present), lock));
  if (wish.deletes_all) {
    TRY(prepared.lifetime.Begin(client));
    TRY(client.Call(endpoints::kRecordLabDeletion, {},
                    {{client.name_space()}, prepared.lifetime.file}));
  }
  if (style != Style::kPretty) return Outcome{};
  std::string text = OutcomeOf(client, prepared.plan, present);
  if (prepared.lifetime.to > 0) {
    text +=
        fmt::format("  all of this is deleted {} after the last sf apply{}{}\n",
                    ShortTime(prepared.lifetime.to), prepared.foreign.empty() ? "" : ", except ",
                    Printable(fmt::to_string(fmt::join(prepared.foreign, ", "))));
  }
  return Outcome{text};
}

Result<void> CheckFileOrList(Verb& /*verb*/, const Arguments& given) {
  if (Has(given, "list") == Has(given, "file"))
    return Fail(Code::kInvalid, "specify either a file or --list");
  if (!Has(given, "list")) return {};
  return CheckLacks(given, {"dry-run", "delete", "adopt", "purge"}, "cannot be used with --list");
}

}  // namespace

Verb ApplyCommand() {
  Verb verb = MakeVerb(
      "apply", endpoints::kCreateInstance,
      "Create or update the networks, instances and groups of a lab file. Only objects "
      "that belong to this file are changed.",
      "apply lab.yaml", Nothing(),
      {{"[file]", "YAML or JSON, as printed by sf export; - for standard input"},
       {"--dry-run", "only check the file and print the plan", {}, Type::kSwitch},
       {"--delete", "delete the file's objects; FILE may be only its name", {}, Type::kSwitch},
       {"--list", "list the files that own objects, with their deadlines", {}, Type::kSwitch},
       {"--adopt", "take over existing objects that the file lists", {}, Type::kSwitch},
       {"--purge",
        "erase the disks of the instances that are replaced or deleted, instead of keeping them "
        "for an undo",
        {},
        Type::kSwitch},
       {"-y,--yes",
        "do not ask before instances restart or lose their disks, now or at a deadline, or a "
        "restorable instance is created empty",
        {},
        Type::kSwitch}});
  verb.adapt = &CheckFileOrList;
  verb.run = &Apply;
  return verb;
}

}  // namespace sf::cli
