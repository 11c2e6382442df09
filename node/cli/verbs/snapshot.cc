// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/snapshot.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <optional>

#include "node/cli/args/confirmation.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/cli/verbs/snapshot_schedule.h"
#include "node/cli/verbs/snapshot_series.h"
#include "node/cli/verbs/snapshot_waits.h"
#include "node/types/endpoints/restore.h"
#include "node/types/error.h"
#include "node/types/series_name.h"
#include "node/types/time_of_day.h"

namespace sf::cli {
namespace {

std::optional<std::string> TypedName(const Arguments& given) {
  return Has(given, "snapshot") ? std::optional(Text(given, "snapshot")) : std::nullopt;
}

/// Waits while another snapshot is in progress, such as a scheduled one. A name that is made of the
/// time is in use if the last one began in this second.
Result<void> RequestInTurn(ApiClient& client, const Arguments& given, std::string& answer) {
  constexpr std::chrono::hours kMaxWaitForTurn{6};
  const auto typed = TypedName(given);
  const bool has_time = !typed || Has(given, "keep");
  const std::string& instance = Text(given, "instance");
  Progress progress;
  return WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
    std::string name = typed.value_or(NameOfTime(std::time(nullptr)));
    if (typed && has_time) name = NameInSeries(*typed, std::time(nullptr));
    const auto requested =
        client.Call(endpoints::kTakeNamedSnapshot, {instance}, {name}, {.text = &answer});
    if (requested) return true;
    const Reason reason = requested.error().reason;
    const bool may_wait = (reason == Reason::kLocked && client.patience().count() > 0) ||
                          (reason == Reason::kNameInUse && has_time);
    if (!may_wait || waited >= kMaxWaitForTurn) return std::unexpected(requested.error());
    progress.Show(instance, "waiting for another snapshot");
    return false;
  });
}

Result<std::int64_t> ReadKeep(const ApiClient& client, const Arguments& given,
                              const std::string& series) {
  const std::int64_t keep = TRY(WholeNumber("--keep", Text(given, "keep")));
  if (keep < 1)
    return Fail(Code::kInvalid, "--keep must be at least 1, because it counts the new snapshot");
  if (series.size() > kMaxSeriesName)
    return Fail(Code::kInvalid, "with --keep, the name must be at most {} characters long",
                kMaxSeriesName);
  if (client.patience().count() == 0)
    return Fail(Code::kInvalid,
                "--keep must wait for the snapshot and cannot be used with --async continue");
  return keep;
}

Result<void> DeleteExpired(ApiClient& client, const NamedSnapshotView& taken,
                           const std::string& series, std::int64_t keep) {
  std::vector<NamedSnapshotView> all;
  Progress progress;
  // Until the new one has its replicas, the loss of one node would leave too few.
  TRY(WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
    all = TRY(client.Call(endpoints::kListNamedSnapshots, {taken.instance_uuid}));
    const auto newest = std::ranges::find(all, taken.name, &NamedSnapshotView::name);
    if (ExpiredInSeries(all, series, taken.name, keep).empty() || newest->is_replicated)
      return true;
    progress.Show("snapshot " + taken.name, "waiting for its replica");
    if (waited < client.patience()) return false;
    Hint(fmt::format("keeping one more, because {} still lacks a replica", taken.name));
    ++keep;
    return true;
  }));
  for (const std::string& name : ExpiredInSeries(all, series, taken.name, keep)) {
    const auto deleted = client.Call(endpoints::kDeleteNamedSnapshot, {taken.instance_uuid, name});
    if (!deleted && deleted.error().code != Code::kNotFound)
      return std::unexpected(deleted.error());
    Hint("deleted the older snapshot " + name);
  }
  return {};
}

Result<Outcome> TakeSnapshot(ApiClient& client, const Arguments& given, Style style) {
  const std::string series = TypedName(given).value_or("");
  const std::int64_t keep = Has(given, "keep") ? TRY(ReadKeep(client, given, series)) : 0;
  std::string answer;
  TRY(RequestInTurn(client, given, answer));
  TRY(AwaitNamedSnapshot(client, answer));
  const auto taken = TRY(ParseAnswer<NamedSnapshotView>(answer));
  if (keep > 0) TRY(DeleteExpired(client, taken, series, keep));
  if (taken.flushed == false) Warn(fmt::format("snapshot {} {}", taken.name, kNotFlushed));
  return Outcome{TRY(RenderNamedSnapshots("[" + answer + "]", style))};
}

/// Adds this machine's present offset from UTC to a time that has none.
Result<std::string> ReadTimeOfDay(const std::string& typed) {
  TimeOfDay at;
  if (typed == kAnyTime || FromText(typed, at)) return typed;
  if (!FromText(typed + "Z", at))
    return Fail(Code::kInvalid, "--at must be a time such as 02:30 or 02:30+01:00, or any");
  const std::time_t now = std::time(nullptr);
  std::tm local{};
  localtime_r(&now, &local);
  at.utc_offset = std::chrono::minutes(local.tm_gmtoff / 60);
  return ToString(at);
}

Result<Outcome> Schedule(ApiClient& client, const Arguments& given, Style style) {
  SnapshotScheduleRequest request{.every_s = TRY(LifetimeOrNever("--every", Text(given, "every"))),
                                  .name = TypedName(given)};
  if (Has(given, "keep")) request.keep = TRY(WholeNumber("--keep", Text(given, "keep")));
  if (Has(given, "at")) request.at = TRY(ReadTimeOfDay(Text(given, "at")));
  return ScheduleSnapshots(client, Text(given, "instance"), request, style);
}

Result<void> ChooseKindOfSnapshot(Verb& verb, const Arguments& given) {
  if (Has(given, "every")) {
    verb.run = &Schedule;
    return {};
  }
  TRY(CheckLacks(given, {"at"}, "requires --every, such as --every 1d"));
  if (Has(given, "snapshot")) return {};
  return CheckLacks(given, {"keep"},
                    "requires a snapshot name: sf instance snapshot INSTANCE NAME --keep N");
}

}  // namespace

Verb SnapshotVerb() {
  Verb verb = MakeVerb(
      "snapshot", endpoints::kTakeNamedSnapshot,
      "Take a snapshot of all disks and wait for it, or let the cluster take them regularly.",
      "snapshot web1 before", Nothing(),
      {{"instance", "its name or UUID"},
       {"[snapshot]", "snapshot name (default: the time)"},
       {"--every TIME", "take one now, and then at this period: 1h, 1d, or never"},
       {"--at HH:MM", "with --every 1d or 7d: the time of day, in your time zone; or any"},
       {"--keep",
        "append the time to the name, and keep only this many of the series (default with --every: "
        "7)",
        {},
        Type::kNumber},
       Hidden<Parameter>(
           {"-a,--all", "include all disks, which is the default", {}, Type::kSwitch}),
       Hidden(YesFlag())});
  verb.calls.push_back(endpoints::kScheduleSnapshots);
  verb.adapt = &ChooseKindOfSnapshot;
  verb.run = &TakeSnapshot;
  return verb;
}

}  // namespace sf::cli
