// SPDX-License-Identifier: Apache-2.0
#include "node/cli/runner.h"

#include <fmt/ranges.h>

#include <cstdio>
#include <utility>
#include <vector>

#include "node/cli/args/confirmation.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/output/present.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/tag_selection.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using Targets = std::vector<Target>;

bool UsesTag(const Command& command) {
  return command.verb.SelectsByTag() && Has(command.arguments, "tag");
}

Result<Targets> TargetsOf(ApiClient& client, const Command& command) {
  if (UsesTag(command)) return SelectByTag(client, command.verb, command.arguments);
  const std::string key = command.takes_several ? command.verb.parameters.front().Key() : "";
  if (key.empty() || All(command.arguments, key).size() == 1)
    return Targets{{"", command.arguments}};
  Targets targets;
  for (const std::string& name : All(command.arguments, key)) {
    targets.push_back({name, command.arguments});
    targets.back().given[key] = {name};
  }
  return targets;
}

/// An unknown name shows that a person may mean something else, as in `delete INSTANCE SNAPSHOT`.
Result<void> AskDespiteUnknownName(ApiClient& client, const Verb& verb, const Targets& targets) {
  endpoints::Operation get = verb.calls.front();
  get.method = endpoints::kGet;
  std::string unknown;
  std::vector<std::string> known;
  for (const Target& target : targets) {
    const auto found = client.CallForText(get, {target.label}, nullptr);
    if (found || found.error().code != Code::kNotFound) {
      known.push_back(target.label);
    } else {
      unknown = found.error().message;
    }
  }
  if (unknown.empty() || known.empty()) return {};
  if (verb.parameters.front().Key() == "instance")
    unknown += "; for a snapshot: sf instance delete-snapshot INSTANCE NAME";
  return Confirm(fmt::format("{}. This still deletes {}.", unknown, fmt::join(known, ", ")));
}

Result<void> AskForConfirmation(ApiClient& client, const Command& command, const Targets& targets) {
  const auto& [loss, binds_scripts] = command.verb.confirmation;
  const Arguments& given = command.arguments;
  const bool deletes = command.verb.calls.front().method == endpoints::kDelete;
  if (deletes && targets.size() > 1 && !UsesTag(command) && MayAsk(given))
    TRY(AskDespiteUnknownName(client, command.verb, targets));
  if (loss == nullptr || Has(given, "yes") || !(binds_scripts || MayAsk(given))) return {};
  return ConfirmLoss(given, TRY(loss(client, targets)));
}

/// Returns the response to the verb's request, or what its `run` has returned.
Result<Outcome> Start(ApiClient& client, const Verb& verb, const Target& target, Style style) {
  if (verb.run != nullptr) return verb.run(client, target.given, style);
  const endpoints::Operation& endpoint = verb.calls.front();
  const InterruptionNotice notice(endpoint.method == endpoints::kGet
                                      ? kNothingChanged
                                      : "the request takes effect if the cluster has accepted it");
  return Outcome{
      TRY(client.CallForText(endpoint, NamesFor(endpoint, verb, target.given), target.body))};
}

/// Replaces the response in `text` by the output, even after an error: a script must learn what was
/// begun.
Result<void> Finish(ApiClient& client, const Verb& verb, const Target& target, Style style,
                    std::string& text) {
  if (verb.run != nullptr) return {};
  std::string response = std::exchange(text, "");
  Result<void> finished;
  if (verb.finish != nullptr) finished = verb.finish(client, target.given, response);
  if (!finished && response.empty()) return finished;
  auto output = Present(client, verb.view, style, response);
  if (finished) {
    text = TRY(std::move(output));
  } else {
    text = output.value_or(style == Style::kJson ? Render(Json(), style, response) : "");
  }
  return finished;
}

/// Reports on each of several targets: in a line, or with --json in one object of their responses.
class Tally {
 public:
  Tally(Style style, std::function<void(const std::string&)> print)
      : style_(style), print_(std::move(print)) {}

  void Add(const std::string& label, const Result<Outcome>& outcome) {
    if (!outcome) {
      const int status =
          ReportError({outcome.error().code, label + ": " + outcome.error().message});
      if (status_ == 0) status_ = status;
    } else if (style_ == Style::kJson) {
      responses_[label] = outcome->text.empty() ? json() : json::parse(outcome->text);
    } else {
      print_(Printable(label) + ": done\n");
    }
  }

  /// Returns the exit status of the first failure.
  int Close() const {
    if (style_ == Style::kJson) print_(Render(Json(), style_, JsonText(responses_)));
    return status_;
  }

 private:
  const Style style_;
  const std::function<void(const std::string&)> print_;
  json responses_ = json::object();
  int status_ = 0;
};

void NameSelected(const Targets& targets) {
  if (!targets.empty()) fmt::print(stderr, "Selected {}\n", Printable(LabelsOf(targets)));
}

}  // namespace

Result<Command> MakeCommand(const Verb& verb, Arguments arguments) {
  Command command{verb, std::move(arguments)};
  command.takes_several = verb.TakesSeveral();
  if (verb.SelectsByTag() && !Has(command.arguments, "tag"))
    TRY(CheckLacks(command.arguments, {"children"}, "requires --tag"));
  if (verb.adapt != nullptr) TRY(verb.adapt(command.verb, command.arguments));
  command.body = TRY(BodyOf(command.verb, command.arguments));
  return command;
}

Result<int> Execute(ApiClient& client, const Command& command, Style style,
                    const std::function<void(const std::string&)>& print) {
  const Verb& verb = command.verb;
  Targets targets = TRY(TargetsOf(client, command));
  for (Target& target : targets) {
    if (!UsesTag(command)) target.body = command.body;
    if (verb.prepare != nullptr) TRY(verb.prepare(client, target.given, target.body));
  }
  if (!targets.empty()) TRY(AskForConfirmation(client, command, targets));
  if (UsesTag(command)) NameSelected(targets);

  std::vector<Result<Outcome>> outcomes;
  outcomes.reserve(targets.size());
  for (const Target& target : targets) outcomes.push_back(Start(client, verb, target, style));
  if (targets.size() > 1) client.ShareWait();

  Tally tally(style, print);
  for (std::size_t i = 0; i < targets.size(); ++i) {
    Result<Outcome>& outcome = outcomes[i];
    const bool is_alone = targets.size() == 1 && !UsesTag(command);
    if (outcome) {
      auto finished = Finish(client, verb, targets[i], style, outcome->text);
      if (is_alone) print(outcome->text);
      if (!finished) outcome = std::unexpected(std::move(finished).error());
    }
    if (is_alone) return TRY(std::move(outcome)).status;
    tally.Add(targets[i].label, outcome);
  }
  return tally.Close();
}

}  // namespace sf::cli
