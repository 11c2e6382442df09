// SPDX-License-Identifier: Apache-2.0
// sf run: a fresh machine for one command.
#include <utility>

#include "node/cli/run/fresh_machine.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

Result<Outcome> RunOnFreshMachine(ApiClient& client, const Arguments& given, Style /*style*/) {
  Job job = TRY(ReadJob(given, "run"));
  const HeldInterruption held(job.keep ? "keeping the machine" : "deleting the machine");
  const auto machine = TRY(FreshMachine::Start(client, std::move(job)));
  const JobEnd end = TRY(machine->RunJob(STDIN_FILENO));
  if (end.took_signal) HeldInterruption::Dismiss();
  return Outcome{.text = {}, .status = end.status};
}

}  // namespace

Verb RunCommand() {
  Verb verb = MakeVerb(
      "run", endpoints::kCreateInstance,
      "Run a command, or a shell, on a fresh machine that is deleted afterwards. The exit status "
      "is the command's, or 125 if sf fails.",
      "run debian:13 --in . --out build/report -- make test", Nothing(), JobParameters());
  verb.run = &RunOnFreshMachine;
  verb.failure = kJobFailed;
  return verb;
}

}  // namespace sf::cli
