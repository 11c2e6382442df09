// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/named_snapshots.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>

#include "node/base/text.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/snapshot_series.h"
#include "node/cli/verbs/snapshot_waits.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/restore.h"
#include "node/types/error.h"

namespace sf::cli {
namespace {

struct ListedSnapshot : NamedSnapshotView {
  std::vector<std::string> devices = {};
  std::vector<std::string> notes = {};
};

void ListApiFields(ListedSnapshot& snapshot, auto field) {
  ListApiFields(static_cast<NamedSnapshotView&>(snapshot), field);
  field("devices", snapshot.devices, {});
  field("notes", snapshot.notes, {});
}

Result<void> RequestSnapshot(ApiClient& client, const Arguments& given, const std::string& name,
                             std::string& answer) {
  TRY(client.Call(endpoints::kTakeNamedSnapshot, {Text(given, "instance")}, {name},
                  {.text = &answer}));
  return {};
}

/// cron may start several series at once. A name is in use if the last run began in this second.
Result<void> RequestInTurn(ApiClient& client, const Arguments& given, const std::string& series,
                           std::string& answer) {
  constexpr std::chrono::hours kMaxWaitForTurn{6};
  Progress progress;
  return WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
    const auto requested =
        RequestSnapshot(client, given, NameInSeries(series, std::time(nullptr)), answer);
    if (requested) return true;
    const Reason reason = requested.error().reason;
    if ((reason != Reason::kLocked && reason != Reason::kNameInUse) || waited >= kMaxWaitForTurn)
      return tl::unexpected(requested.error());
    progress.Show(series, "waiting for another snapshot");
    return false;
  });
}

Result<void> TakeInSeries(ApiClient& client, const Arguments& given, const std::string& series,
                          std::string& answer) {
  const std::int64_t keep = TRY(WholeNumber("--keep", Text(given, "keep")));
  if (keep < 1)
    return Fail(Code::kInvalid, "--keep must be at least 1, because it counts the new snapshot");
  if (series.size() > kMaxSeriesName)
    return Fail(Code::kInvalid, "with --keep, the name must be at most {} characters long",
                kMaxSeriesName);
  if (client.patience().count() == 0)
    return Fail(Code::kInvalid,
                "--keep must wait for the snapshot and cannot be used with --async continue");
  TRY(RequestInTurn(client, given, series, answer));
  TRY(AwaitNamedSnapshot(client, answer));
  const auto taken = TRY(ParseAnswer<NamedSnapshotView>(answer));
  const auto all = TRY(client.Call(endpoints::kListNamedSnapshots, {taken.instance_uuid}));
  for (const std::string& name : ExpiredInSeries(all, series, taken.name, keep)) {
    auto deleted = client.Call(endpoints::kDeleteNamedSnapshot, {taken.instance_uuid, name});
    if (!deleted && deleted.error().code != Code::kNotFound) return deleted;
    Hint("deleted the older snapshot " + name);
  }
  return {};
}

Result<Outcome> DeleteSnapshot(ApiClient& client, const Arguments& given, Style style) {
  const std::string& instance = Text(given, "instance");
  const std::string& name = Text(given, "snapshot");
  const auto answer =
      client.CallForText(endpoints::kDeleteNamedSnapshot, {instance, name}, nullptr);
  if (!answer) {
    const auto all = TRY(SnapshotsOfDeleted(client, instance, answer.error()));
    const NamedSnapshotView& snapshot = all[TRY(PositionOfSnapshot(all, name))];
    TRY(client.Call(endpoints::kDeleteArtifact, {snapshot.artifact_uuid}));
  }
  return Outcome{Render(Nothing(), style, answer.value_or("null"))};
}

}  // namespace

Result<std::string> RenderNamedSnapshots(const std::string& answer, Style style,
                                         bool with_instances) {
  auto listed = TRY(ParseAnswer<std::vector<ListedSnapshot>>(answer));
  for (ListedSnapshot& snapshot : listed) {
    for (const SnapshotDiskView& disk : snapshot.disks) snapshot.devices.push_back(disk.device);
    if (snapshot.has_nvram) snapshot.devices.emplace_back("nvram");
    if (snapshot.has_tpm) snapshot.devices.emplace_back("tpm");
    if (with_instances && !snapshot.current_instance_uuid)
      snapshot.notes.emplace_back("instance deleted");
    if (snapshot.flushed == false) snapshot.notes.emplace_back("not flushed");
  }
  View table = Table({{"NAME", &ListedSnapshot::name},
                      {"STATE", &ListedSnapshot::state},
                      {"CREATED", &ListedSnapshot::created_at, Format::kTime},
                      {"SIZE", &ListedSnapshot::size, Format::kBytes},
                      {"DEVICES", &ListedSnapshot::devices},
                      {"ERROR", &ListedSnapshot::error_message}});
  if (with_instances) {
    table.columns.insert(table.columns.begin(), {{"NAMESPACE", &ListedSnapshot::name_space},
                                                 {"INSTANCE", &ListedSnapshot::instance_name}});
  }
  if (with_instances || style.columns > 0)
    table.columns.push_back({"NOTES", &ListedSnapshot::notes});
  return Render(table, style, style == Style::kJson ? answer : JsonText(ToApi(listed)));
}

Result<std::size_t> PositionOfSnapshot(const std::vector<NamedSnapshotView>& snapshots,
                                       const std::string& name) {
  const auto found = std::ranges::find(snapshots, name, &NamedSnapshotView::name);
  if (found != snapshots.end()) return static_cast<std::size_t>(found - snapshots.begin());
  std::vector<std::string> others(snapshots.size());
  std::ranges::transform(snapshots, others.begin(), &NamedSnapshotView::name);
  if (others.empty()) others.emplace_back("no named snapshot");
  return Fail(Code::kNotFound, "snapshot {} not found; the instance has {}", name,
              fmt::join(others, ", "));
}

Result<std::vector<NamedSnapshotView>> SnapshotsOf(ApiClient& client, const std::string& instance,
                                                   std::string* text) {
  // The node would take an empty name, as of an unset variable, for all instances.
  if (Trimmed(instance).empty()) return Fail(Code::kInvalid, "the name of the instance is empty");
  NamedSnapshotQuery query;
  query.instance = instance;
  query.name_space = client.ScopeOf(instance);
  return client.Call(endpoints::kFindNamedSnapshots, {}, query, {.text = text});
}

Result<std::vector<NamedSnapshotView>> SnapshotsOfDeleted(ApiClient& client,
                                                          const std::string& instance,
                                                          const Error& error, std::string* text) {
  if (error.code != Code::kNotFound || !error.field.empty()) return tl::unexpected(error);
  auto found = SnapshotsOf(client, instance, text);
  const bool is_ambiguous = !found && found.error().reason == Reason::kInvalid;
  if (found || is_ambiguous) return found;
  return tl::unexpected(error);
}

Result<Outcome> TakeNamedSnapshot(ApiClient& client, const Arguments& given, Style style) {
  const std::string& name = Text(given, Has(given, "name") ? "name" : "snapshot");
  std::string answer;
  if (Has(given, "keep")) {
    TRY(TakeInSeries(client, given, name, answer));
  } else {
    TRY(RequestSnapshot(client, given, name, answer));
    TRY(AwaitNamedSnapshot(client, answer));
  }
  const auto taken = TRY(ParseAnswer<NamedSnapshotView>(answer));
  if (taken.flushed == false) Warn(fmt::format("snapshot {} {}", taken.name, kNotFlushed));
  return Outcome{TRY(RenderNamedSnapshots("[" + answer + "]", style))};
}

Verb DeleteSnapshotVerb() {
  Verb verb = MakeVerb("delete-snapshot", endpoints::kDeleteNamedSnapshot,
                       "Delete a named snapshot. The instance keeps its disks.",
                       "delete-snapshot web1 before", Nothing(),
                       {{"instance", "its name or UUID"}, {"snapshot", "its name"}});
  verb.run = &DeleteSnapshot;
  return verb;
}

}  // namespace sf::cli
