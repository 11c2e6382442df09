// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/node_evacuation.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "node/cli/args/confirmation.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/nodes.h"

namespace sf::cli {
namespace {

using Recoveries = std::vector<RecoveryView>;

std::string CountInstances(std::ptrdiff_t count) {
  return fmt::format("{} instance{}", count, count == 1 ? "" : "s");
}

/// Returns whether `move` has ended. It adds the bytes of one that is under way to `bytes`.
Result<bool> LookAtMove(ApiClient& client, MoveView& move, ByteProgress& bytes) {
  const auto instance = client.Call(endpoints::kGetInstance, {move.uuid});
  if (!instance && instance.error().code == Code::kUnavailable) return false;
  const auto ended = instance.and_then(HasRestarted);
  if (!ended) {
    move.node.reset();
    move.reason = ended.error().message;
    return true;
  }
  move.uuid = instance->uuid;
  if (instance->restart && instance->restart->state == RestartState::kCopying) {
    bytes.bytes += instance->restart->copied_bytes;
    bytes.total_bytes += instance->restart->total_bytes;
  }
  return *ended;
}

Result<void> AwaitMoves(ApiClient& client, const std::string& node, std::vector<MoveView>& moves) {
  std::vector<MoveView*> pending;
  for (MoveView& move : moves) {
    if (move.node) pending.push_back(&move);
  }
  const std::size_t all = pending.size();
  Progress progress;
  Elapsed moved{};
  std::pair<std::size_t, std::int64_t> before;
  return WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
    ByteProgress bytes;
    for (MoveView* move : std::exchange(pending, {})) {
      if (!TRY(LookAtMove(client, *move, bytes))) pending.push_back(move);
    }
    if (pending.empty()) return true;
    const std::pair now(pending.size(), bytes.bytes);
    if (std::exchange(before, now) != now) moved = waited;
    if (waited - moved >= client.patience()) {
      return Fail(Code::kNotReady, "{} is still moving after {} s; the operation continues",
                  pending.front()->name, client.patience().count());
    }
    progress.Show(node, fmt::format("{} of {} moves done", all - pending.size(), all), bytes);
    return false;
  });
}

std::string RenderRecoveries(const Recoveries& all, Style style) {
  return Render(Table({{"NAMESPACE", &RecoveryView::name_space},
                       {"NAME", &RecoveryView::name},
                       {"ACTION", &RecoveryView::action},
                       {"SNAPSHOT", &RecoveryView::snapshot},
                       {"AGE", &RecoveryView::snapshot_at, Format::kAge},
                       {"NODE", &RecoveryView::node},
                       {"ERROR", &RecoveryView::error}}),
                style, JsonText(ToApi(all)));
}

Result<void> AwaitRecoveries(ApiClient& client, Recoveries& all) {
  for (RecoveryView& one : all) {
    if (!one.successor || client.patience().count() == 0) continue;
    std::string answer =
        TRY(client.CallForText(endpoints::kGetInstance, {*one.successor}, nullptr));
    if (const auto started = AwaitCreation(client, answer); !started)
      one.error = started.error().message;
  }
  return {};
}

/// Returns whether the instances without a snapshot get fresh disks.
Result<bool> ConfirmRecovery(const Arguments& given, const Recoveries& planned, Style style) {
  const bool asks = MayAsk(given);
  if (asks) fmt::print(stderr, "{}", RenderRecoveries(planned, style));
  TRY(ConfirmLoss(given, fmt::format("The machine of {} must be off, and stay off; otherwise, its "
                                     "guests run twice.",
                                     Text(given, "node"))));
  const auto without = std::ranges::count(planned, RecoveryAction::kRebuild, &RecoveryView::action);
  if (Has(given, "rebuild") || !asks || without == 0) return Has(given, "rebuild");
  return Confirm(fmt::format("Without a snapshot, {} can only get fresh disks.",
                             CountInstances(without)))
      .has_value();
}

Result<Outcome> RecoverNode(ApiClient& client, const Arguments& given, Style style) {
  const std::string& node = Text(given, "node");
  Recoveries all =
      TRY(client.Call(endpoints::kRecoverNode, {node}, {.rebuild = true, .dry_run = true}));
  if (Has(given, "dry-run")) return Outcome{RenderRecoveries(all, style)};
  const bool rebuild = TRY(ConfirmRecovery(given, all, style));
  all = TRY(client.Call(endpoints::kRecoverNode, {node}, {.rebuild = rebuild}));
  TRY(AwaitRecoveries(client, all));
  Outcome outcome{RenderRecoveries(all, style)};
  const auto is_left = [](const RecoveryView& one) { return !one.successor && !one.error; };
  if (const auto left = std::ranges::count_if(all, is_left); left > 0) {
    Warn(fmt::format("{} without a snapshot remain{} in error; for fresh disks, add --rebuild",
                     CountInstances(left), left == 1 ? "s" : ""));
  }
  const auto has_failed = [](const RecoveryView& one) { return one.error.has_value(); };
  if (const auto failed = std::ranges::count_if(all, has_failed); failed > 0) {
    outcome.status =
        ReportError({Code::kConflict, CountInstances(failed) + " could not be recovered"});
  }
  return outcome;
}

}  // namespace

Result<std::vector<MoveView>> MoveInstancesOf(ApiClient& client, const std::string& node,
                                              bool dry_run) {
  auto moves = TRY(client.Call(endpoints::kEvacuateNode, {node}, {.dry_run = dry_run}));
  if (!dry_run && client.patience().count() > 0) TRY(AwaitMoves(client, node, moves));
  return moves;
}

std::string RenderMoves(const std::vector<MoveView>& moves, Style style) {
  return Render(Table({{"NAMESPACE", &MoveView::name_space},
                       {"NAME", &MoveView::name},
                       {"TO", &MoveView::node},
                       {"STAYS BECAUSE", &MoveView::reason}}),
                style, JsonText(ToApi(moves)));
}

Result<std::string> RestartsOfDrain(ApiClient& client, const Target& target) {
  if (!Has(target.given, "move") || Has(target.given, "dry-run")) return "";
  const auto moves = TRY(MoveInstancesOf(client, Text(target.given, "node"), /*dry_run=*/true));
  const auto restarts = std::ranges::count_if(moves, &MoveView::restarts_guest);
  if (restarts == 0) return "";
  return fmt::format("{} will be shut down, and started again on another node.",
                     CountInstances(restarts));
}

Verb RecoverNodeVerb() {
  Verb verb = MakeVerb(
      "recover", endpoints::kRecoverNode,
      "Restore the instances of a lost node on other nodes, each from its newest snapshot.",
      "recover n3", Nothing(),
      {{"node", "its name"},
       {"--rebuild", "give fresh disks to those without a snapshot", {}, Type::kSwitch},
       {"--dry-run", "only list them, with the age of each snapshot", {}, Type::kSwitch},
       {"-y,--yes", "do not ask whether the machine is off", {}, Type::kSwitch}});
  verb.run = &RecoverNode;
  return verb;
}

}  // namespace sf::cli
