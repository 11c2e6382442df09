// SPDX-License-Identifier: Apache-2.0
// sf apply and sf export: a namespace as a file.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "node/base/file.h"
#include "node/base/number.h"
#include "node/cli/lab_file.h"
#include "node/cli/lab_plan.h"
#include "node/cli/progress.h"
#include "node/cli/terminal.h"
#include "node/cli/verb.h"
#include "node/types/codec.h"

namespace sf::cli {
namespace {

using nlohmann::json;

template <class View>
Result<std::vector<View>> ListInNamespace(ApiClient& client, const char* path) {
  auto all = TRY(ReadAnswer<std::vector<View>>(
      TRY(client.Ask("GET", path, {{"namespace", client.name_space()}}))));
  std::erase_if(all,
                [&client](const View& view) { return view.name_space != client.name_space(); });
  return all;
}

Result<LabObjects> ReadNamespace(ApiClient& client) {
  LabObjects present;
  present.networks = TRY(ListInNamespace<NetworkView>(client, "/networks"));
  std::erase_if(present.networks,
                [](const NetworkView& network) { return network.state != NetworkState::kCreated; });
  for (InstanceView& instance : TRY(ListInNamespace<InstanceView>(client, "/instances"))) {
    (IsEnding(instance.state) ? present.leaving : present.instances).push_back(std::move(instance));
  }
  present.groups = TRY(ListInNamespace<GroupView>(client, "/groups"));
  return present;
}

/// `error` of a request for `step`, with its place in the file.
tl::unexpected<Error> InFile(const Document& file, const LabStep& step, const Error& error) {
  return file.Mistake(PlaceOf(step, error.field), error.message,
                      error.reason == Reason::kInvalid ? Code::kInvalid : error.code);
}

/// Lets the node try `steps` together. Returns them with its answers, in the order that works.
Result<std::vector<LabStep>> TryTogether(ApiClient& client, const Document& file,
                                         const std::vector<LabStep>& steps) {
  json sent = json::array();
  for (const LabStep& step : steps) sent.push_back(ToApi(step.step));
  auto answer = client.AskNewerNode("POST", "/dry-run", {{"steps", std::move(sent)}});
  if (!answer) {
    constexpr std::string_view kSteps = "steps[", kRequest = "].request";
    Error error = answer.error();
    const std::size_t end = error.field.find(']');
    if (!error.field.starts_with(kSteps)) return tl::unexpected(error);
    const auto number =
        ToNumber<std::size_t>(error.field.substr(kSteps.size(), end - kSteps.size()));
    error.field.erase(0, end + kRequest.size());
    return number && *number < steps.size() ? InFile(file, steps[*number], error)
                                            : tl::unexpected(error);
  }
  std::vector<LabStep> tried;
  for (const StepOutcome& outcome : TRY(ReadAnswer<std::vector<StepOutcome>>(*answer))) {
    if (outcome.step < 0 || outcome.step >= std::ssize(steps))
      return Fail(Code::kUnavailable, "the node's plan has a step that was not asked for");
    tried.push_back(steps[static_cast<std::size_t>(outcome.step)]);
    tried.back().change = outcome;
  }
  return tried;
}

bool IsPreparation(const LabStep& step) {
  return step.deletes() || step.step.kind == ObjectKind::kNetwork;
}

/// A file that is too large for one dry run is tried in parts, each with all deletions and
/// networks.
Result<std::vector<LabStep>> TryInParts(ApiClient& client, const Document& file,
                                        const std::vector<LabStep>& steps) {
  const auto first_machine = std::ranges::find_if_not(steps, IsPreparation);
  std::vector<LabStep> tried;
  std::span<const LabStep> rest(first_machine, steps.end());
  std::size_t at_once = rest.size();
  for (bool first = true; first || !rest.empty();) {
    const auto machines = rest.first(std::min(at_once, rest.size()));
    std::vector<LabStep> part(steps.begin(), first_machine);
    part.insert(part.end(), machines.begin(), machines.end());
    auto answered = TryTogether(client, file, part);
    if (!answered && answered.error().reason == Reason::kTooLarge && machines.size() > 1) {
      at_once = machines.size() / 2;
      continue;
    }
    for (const LabStep& step : TRY(std::move(answered))) {
      if (first || !IsPreparation(step)) tried.push_back(step);
    }
    rest = rest.subspan(machines.size());
    first = false;
  }
  return tried;
}

class Applier {
 public:
  Applier(ApiClient& client, const Document& file) : client_(client), file_(file) {}

  /// The calls return at once, so the nodes work on all objects at the same time.
  Result<void> Run(const Plan& plan, LabObjects present) {
    for (const LabStep& step : plan.steps) {
      for (const int port : step.change.unpublish_first) {
        TRY(client_.Ask("DELETE", fmt::format("/{}s/{}/ports/{}", ToString(step.step.kind),
                                              step.change.uuid, port)));
      }
    }
    bool emptied = false;
    for (const LabStep& step : plan.steps) {
      const bool deletes_machine = step.deletes() && step.step.kind != ObjectKind::kNetwork;
      if (!deletes_machine && !std::exchange(emptied, true))
        TRY(Await(TRY(ReadNamespace(client_)), /*only_deletions=*/true));
      const auto answer = Take(step);
      if (!answer) return InFile(file_, step, answer.error());
      for (const json& uuid : answer->is_array() ? *answer : json()) members_.insert(uuid);
    }
    if (!plan.steps.empty()) present = TRY(ReadNamespace(client_));
    return Await(std::move(present), /*only_deletions=*/false);
  }

 private:
  Result<json> Take(const LabStep& lab_step) {
    const DryRunStep& step = lab_step.step;
    const std::string list = fmt::format("/{}s", ToString(step.kind));
    if (!step.uuid) return client_.AskNewerNode("POST", list, step.request);
    const std::string path = list + "/" + *step.uuid;
    if (lab_step.deletes()) return client_.Ask("DELETE", path);
    // If the object has changed since the plan, the node destroys no more than the plan has shown.
    json request = step.request;
    request["replace"] =
        lab_step.change.loses_disks || lab_step.change.verdict == ChangeVerdict::kReplace;
    return client_.AskNewerNode("PUT", path, request);
  }

  bool Owns(const json& metadata) const { return OwnerIn(metadata) == file_.root["name"]; }

  /// The names of the file's objects on which the cluster still works.
  Result<std::vector<std::string>> UnderWay(const LabObjects& present, bool only_deletions) const {
    std::vector<std::string> names;
    for (const InstanceView& instance : present.leaving) {
      if (Owns(instance.metadata) || members_.contains(instance.uuid))
        names.push_back(instance.name);
    }
    if (only_deletions) return names;
    for (const InstanceView& instance : present.instances) {
      if (!Owns(instance.metadata) || instance.group_uuid ||
          instance.state == InstanceState::kCreated)
        continue;
      if (instance.state == InstanceState::kError)
        return Fail(Code::kConflict, "{}: {}", instance.name, instance.error_message.value_or(""));
      names.push_back(instance.name);
    }
    for (const GroupView& group : present.groups) {
      if (!Owns(group.metadata)) continue;
      if (group.problem) return Fail(Code::kConflict, "{}: {}", group.name, *group.problem);
      if (!group.complete) names.push_back(group.name);
    }
    return names;
  }

  /// Gives up when nothing has become ready for as long as --async says.
  Result<void> Await(LabObjects present, bool only_deletions) {
    using namespace std::chrono_literals;
    const auto patience = std::max(client_.patience(), only_deletions ? 60s : 0s);
    const Backoff waiting;
    Progress progress(client_);
    auto moved = waiting.elapsed();
    for (std::size_t before = 0; patience > 0s; present = TRY(ReadNamespace(client_))) {
      const auto names = TRY(UnderWay(present, only_deletions));
      if (names.empty()) break;
      if (std::exchange(before, names.size()) != names.size()) moved = waiting.elapsed();
      if (waiting.elapsed() - moved >= patience)
        return Fail(Code::kNotReady, "{} is not ready yet; run sf apply again to go on",
                    names.front());
      progress.Show({{"name", file_.path},
                     {"state", fmt::format("{} to go, such as {}", before, names.front())}});
      TRY(waiting.Pause());
    }
    return {};
  }

  ApiClient& client_;
  const Document& file_;
  std::set<json> members_;  ///< of deleted groups
};

Result<Outcome> Apply(ApiClient& client, const Arguments& given, Style style) {
  const std::string& path = Text(given, "file");
  const auto bytes = ReadWhole(path == "-" ? "/dev/stdin" : path);
  if (!bytes) return Fail(Code::kInvalid, "{}", bytes.error().message);
  Document file = TRY(ParseYaml(path, *bytes));
  TRY(CheckLab(file, TRY(client.Ask("GET", "/openapi.json"))));
  if (Has(given, "delete")) file.root = {{"name", file.root["name"]}};
  LabObjects present = TRY(ReadNamespace(client));
  const auto tried = TRY(TryInParts(client, file, StepsFor(file, present, client.name_space())));
  const Plan plan = TRY(PlanLab(file, present, tried));

  if (style == Style::kJson) {
    fmt::print("{}\n", ToText(plan.lines));
  } else {
    for (const std::string& line : plan.lines) fmt::print("{}\n", Printable(line));
    if (plan.lines.empty()) fmt::print("nothing to change\n");
  }
  std::fflush(stdout);
  for (const LabStep& step : plan.steps) {
    if (step.change.keeps_old_disks == false)
      Warn(fmt::format("the old disks of {} cannot stay until the new instance has started",
                       step.name));
  }
  if (Has(given, "dry-run")) return Outcome{};
  if (plan.loses_disks && !Has(given, "yes")) {
    if (::isatty(STDIN_FILENO) != 1) return Fail(Code::kConflict, "this deletes disks; add --yes");
    TRY(Confirm("This deletes disks."));
  }
  TRY(Applier(client, file).Run(plan, std::move(present)));
  return Outcome{};
}

Result<Outcome> Export(ApiClient& client, const Arguments& /*given*/, Style style) {
  const LabObjects present = TRY(ReadNamespace(client));
  std::map<std::string, std::vector<DnsEntry>> dns;
  for (const NetworkView& network : present.networks) {
    if (!network.provide_dns) continue;
    dns[network.uuid] = TRY(ReadAnswer<std::vector<DnsEntry>>(
        TRY(client.Ask("GET", "/networks/" + network.uuid + "/dns"))));
  }
  const json lab = ToLab(present, dns, client.name_space());
  return Outcome{style == Style::kJson ? ToText(lab) + "\n" : ToYaml(lab)};
}

}  // namespace

Verb ApplyCommand() {
  Verb verb = MakeVerb("apply", "POST", "/instances",
                       "Make networks, instances and groups as a file says. Only what this file "
                       "has made is changed.",
                       "apply lab.yaml", Nothing(),
                       {{"file", "YAML or JSON, as sf export prints it; - for standard input"},
                        {"--dry-run", "only check the file and print the plan", {}, Type::kSwitch},
                        {"--delete", "delete what this file has made", {}, Type::kSwitch},
                        {"-y,--yes", "do not ask before disks are deleted", {}, Type::kSwitch}});
  verb.run = &Apply;
  return verb;
}

Verb ExportCommand() {
  Verb verb = MakeVerb("export", "GET", "/instances", "Print the namespace as a file for sf apply.",
                       "export > lab.yaml", Nothing());
  verb.run = &Export;
  return verb;
}

}  // namespace sf::cli
