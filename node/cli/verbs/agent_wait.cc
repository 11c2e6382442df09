// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/agent_wait.h"

#include <algorithm>
#include <utility>

#include "node/base/fixed_texts.h"
#include "node/base/json_text.h"
#include "node/base/reference.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/output/output.h"
#include "node/cli/output/progress.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/instances.h"
#include "node/types/error.h"

namespace sf::cli {
namespace {

using namespace std::chrono_literals;
using enum AgentOperationState;

/// Most operations begin sooner, and need no further requests.
constexpr auto kQueueCheckPeriod = 2s;
constexpr auto kPanicCheckPeriod = 4s;

std::string FirstCommandField(const AgentOperationView& operation, const char* field) {
  return operation.commands.empty() ? "" : TextAt(operation.commands.front(), field);
}

/// Returns the verb for which the node has written the command; empty for a user's own command.
std::string PurposeOf(const AgentOperationView& operation) {
  if (!FirstCommandField(operation, "password_hash").empty()) return "password";
  return FirstCommandField(operation, "purpose");
}

/// "execute tail -f /var/log/syslog"
std::string Describe(const AgentOperationView& operation) {
  if (std::string purpose = PurposeOf(operation); !purpose.empty()) return purpose;
  const std::string what =
      FirstCommandField(operation, "commandline") + FirstCommandField(operation, "path");
  return fmt::format("{} {:.60}", FirstCommandField(operation, "command"),
                     what.substr(0, what.find('\n')));
}

/// Finds out why an operation is still queued, or will never end.
class QueueCheck {
 public:
  QueueCheck(ApiClient& client, const Progress& progress) : client_(client), progress_(progress) {}

  /// Fails if the guest cannot go on with `operation`. A node that does not answer is no reason.
  Result<void> Run(const AgentOperationView& operation, Elapsed waited) {
    if (waited - checked_ < (operation.state == kQueued ? kQueueCheckPeriod : kPanicCheckPeriod))
      return {};
    checked_ = waited;
    const auto instance = client_.Call(endpoints::kGetInstance, {operation.instance_uuid});
    if (instance && panic_.IsConfirmed(*instance)) TRY(CheckCanBegin(*instance, waited));
    if (operation.state != kQueued) return {};
    const auto queue = client_.Call(endpoints::kListAgentOperations, {operation.instance_uuid});
    if (!instance || !queue || queue->empty()) return {};
    TRY(CheckCanBegin(*instance, waited));
    const bool is_stopping = instance->login && instance->login->boot == BootState::kStopping;
    if (is_stopping && !std::exchange(has_named_stop_, true)) {
      progress_.Clear();
      Hint(fmt::format("waiting, because {} was asked to shut down or reboot", instance->name));
    }
    if (queue->front().uuid != operation.uuid) NameOperationAhead(*instance, queue->front());
    return {};
  }

 private:
  /// An agent may be silent because its guest boots. Otherwise it gets the client's patience.
  Result<void> CheckCanBegin(const InstanceView& instance, Elapsed waited) {
    const bool has_booted = instance.login && instance.login->boot == BootState::kComplete;
    if (!has_booted || instance.agent_state.starts_with(kAgentReady)) alive_ = waited;
    std::string why = ExplainBoot(instance);
    if (waited - alive_ > client_.patience()) why = "it is " + instance.agent_state;
    if (instance.power_state == PowerState::kOff || instance.power_state == PowerState::kPaused)
      why = fmt::format("it is {}", ToString(instance.power_state));
    if (why.empty()) return {};
    return Because(Reason::kAgentNotReady,
                   Fail(Code::kNotReady, "the agent in {} cannot respond: {}", instance.name, why));
  }

  /// An operation is named if two checks find it ahead, so a queue that moves prints nothing.
  void NameOperationAhead(const InstanceView& instance, const AgentOperationView& ahead) {
    checks_ = std::exchange(ahead_, ahead.uuid) == ahead.uuid ? checks_ + 1 : 1;
    if (checks_ != 2) return;
    progress_.Clear();
    fmt::print(stderr, "sf: waiting for '{}'; to cancel that: sf instance cancel {} {}\n",
               Printable(Describe(ahead)),
               Printable(ReferenceTo(instance.name_space, instance.name)), Printable(ahead.uuid));
  }

  ApiClient& client_;
  const Progress& progress_;
  PanicWatch panic_;
  Elapsed checked_{};
  Elapsed alive_{};
  std::string ahead_;
  int checks_ = 0;
  bool has_named_stop_ = false;
};

std::string FateOfBegun(const AgentOperationView& operation) {
  const std::string command = FirstCommandField(operation, "command");
  if (PurposeOf(operation) == "password")
    return "it had begun, so the old password may no longer work";
  if (command == "execute") return "it had begun, and the command goes on in the guest";
  if (command == "run") return "it had begun, and the command is killed";
  return "it had begun, and the transfer is abandoned";
}

}  // namespace

Result<CompletedOperation> AwaitOperation(ApiClient& client, AgentOperationView operation,
                                          std::chrono::seconds least_patience) {
  const auto patience = std::max(client.patience(), least_patience);
  CompletedOperation completed;
  Elapsed answered{};
  Progress progress;
  QueueCheck queue(client, progress);
  const auto is_complete = [&](Elapsed waited) -> Result<bool> {
    const std::string state(ToString(operation.state));
    if (operation.state == kComplete) return true;
    if (operation.state == kError || operation.state == kDeleted) {
      return Fail(Code::kConflict, "agent operation {}: {}", operation.uuid,
                  operation.state == kError
                      ? operation.error_message.value_or("")
                      : "deleted; a plain command that had begun goes on in the guest");
    }
    if (!std::exchange(completed.answer, "").empty()) answered = waited;
    if (waited - answered >= patience) {
      return Fail(Code::kNotReady,
                  "agent operation {} is still {} after {} s; it continues in the background",
                  operation.uuid, state, patience.count());
    }
    TRY(queue.Run(operation, waited));
    progress.Show("agent operation", state);
    return false;
  };
  TRY(Watch(client, endpoints::kGetAgentOperation, {operation.uuid}, operation, is_complete,
            &completed.answer));
  if (completed.answer.empty()) completed.answer = JsonText(ToApi(operation));
  completed.result = ReadAnswer<CommandResult>(operation.results["0"]).value_or(CommandResult());
  return completed;
}

Result<CompletedOperation> RunOperation(
    ApiClient& client, const std::function<Result<AgentOperationView>()>& request) {
  if (client.patience() == 0s) return AwaitOperation(client, TRY(request()));
  const HeldInterruption held("cancelling the request to the agent");
  const AgentOperationView operation = TRY(request());
  auto done = AwaitOperation(client, operation);
  if (done) return done;
  const bool is_interrupted = !HeldInterruption::Check();
  if (!is_interrupted && done.error().reason != Reason::kAgentNotReady) return done;
  const auto fate = CancelOperation(client, operation.uuid);
  if (!fate) {
    Warn(fmt::format("cannot cancel agent operation {}: {}", operation.uuid, fate.error().message));
  } else if (is_interrupted) {
    fmt::print(stderr, "sf: {}\n", Printable(*fate));
  }
  return done;
}

Result<CompletedOperation> ExecuteAndWait(ApiClient& client, const std::string& instance,
                                          const std::string& command) {
  return RunOperation(
      client, [&] { return client.Call(endpoints::kExecuteInGuest, {instance}, {command}); });
}

Result<std::string> CancelOperation(ApiClient& client, const std::string& uuid) {
  const AgentOperationView before = TRY(client.Call(endpoints::kGetAgentOperation, {uuid}));
  if (before.state == kComplete || before.state == kError || before.state == kDeleted)
    return fmt::format(
        "'{}' had already ended{}", Describe(before),
        PurposeOf(before) == "password" ? ", so the old one may no longer work" : "");
  const AgentOperationView deleted = TRY(client.Call(endpoints::kDeleteAgentOperation, {uuid}));
  // Each change of the state counts, so the version shows if it has begun between the two requests.
  const bool has_begun = before.state == kExecuting || deleted.version > before.version + 1;
  if (has_begun) return fmt::format("cancelled '{}'; {}", Describe(before), FateOfBegun(before));
  return fmt::format("cancelled '{}'; it had not begun{}", Describe(before),
                     PurposeOf(before) == "remove-key" ? ", so the guest keeps the key" : "");
}

}  // namespace sf::cli
