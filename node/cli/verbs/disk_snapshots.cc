// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/disk_snapshots.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "node/cli/args/confirmation.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

/// The keys are devices.
using AskedSnapshots = std::map<std::string, AskedSnapshot>;

View SnapshotTable() {
  return Table({{"DEVICE", &SnapshotView::device},
                {"STATE", &SnapshotView::state},
                {"CREATED", &SnapshotView::created, Format::kTime},
                {"BLOB", &SnapshotView::blob_uuid},
                {"ARTIFACT", &SnapshotView::uuid},
                {"ERROR", &SnapshotView::error_message}});
}

Result<void> CheckLabel(const ApiClient& client, const Arguments& given) {
  if (!Has(given, "label") && Has(given, "delete-snapshot-after-label"))
    return Fail(Code::kInvalid, "--delete-snapshot-after-label requires --label");
  if (!Has(given, "label") || client.patience().count() > 0) return {};
  return Fail(Code::kInvalid,
              "--label must wait for the snapshot and cannot be used with --async continue");
}

/// New snapshots displace the oldest ones of their disks.
Result<std::string> LossOfOldest(ApiClient& client, const Target& target) {
  const Arguments& given = target.given;
  const std::string& ref = Text(given, "instance");
  std::string only = Text(given, "device");
  if (only.empty() && !Has(given, "all")) {
    const InstanceView instance = TRY(client.Call(endpoints::kGetInstance, {ref}));
    const auto first = std::ranges::find(instance.disks, false, &DiskView::snapshot_ignores);
    if (first != instance.disks.end()) only = first->device;
  }
  std::set<std::string> seen;
  std::string consequence;
  for (const SnapshotView& oldest : TRY(client.Call(endpoints::kListSnapshots, {ref}))) {
    if (oldest.state != SnapshotState::kCreated || (!only.empty() && oldest.device != only) ||
        !seen.insert(oldest.device).second)
      continue;
    const ArtifactView artifact = TRY(client.Call(endpoints::kGetArtifact, {oldest.uuid}));
    if (std::ssize(artifact.blobs) < artifact.max_versions) continue;
    consequence += fmt::format("This deletes the oldest of the {} snapshots of {}, taken {} ago. ",
                               artifact.blobs.size(), oldest.device, AgeInWords(oldest.created));
  }
  return consequence.empty() ? "" : consequence + "To keep it, label it first.";
}

Result<void> PrepareSnapshot(ApiClient& client, const Arguments& given, nlohmann::json& /*body*/) {
  TRY(CheckLabel(client, given));
  if (!Has(given, "label") && !Has(given, "device") && !Has(given, "thin")) {
    Hint(fmt::format("only named snapshots can be restored: sf instance snapshot {} NAME",
                     Text(given, "instance")));
  }
  return {};
}

Result<void> AwaitSnapshots(ApiClient& client, std::string& answer) {
  const auto asked = TRY(ParseAnswer<AskedSnapshots>(answer));
  if (asked.empty()) return Fail(Code::kNotFound, "the instance has no such disk");
  // After a rebuild, the instance's name leads to its successor. The URL is
  // sf://instance/UUID/DEVICE.
  const std::string instance =
      std::filesystem::path(asked.begin()->second.source_url).parent_path().filename();
  std::vector<SnapshotView> listed;
  listed.reserve(asked.size());
  for (const auto& [device, snapshot] : asked) listed.push_back({.blob_uuid = snapshot.blob_uuid});
  std::optional<Progress> progress(std::in_place);
  TRY(Watch(
      client, endpoints::kListSnapshots, {instance}, listed, [&](Elapsed waited) -> Result<bool> {
        for (const auto& [device, snapshot] : asked) {
          const auto row = std::ranges::find(listed, snapshot.blob_uuid, &SnapshotView::blob_uuid);
          if (row == listed.end() || row->state == SnapshotState::kCreated) continue;
          if (row->state != SnapshotState::kInitial)
            return Fail(Code::kConflict, "the snapshot of {} failed: {}", device,
                        row->error_message.value_or(""));
          if (waited >= client.patience())
            return Fail(Code::kNotReady,
                        "the snapshot is not finished after {} s; it continues in the background",
                        client.patience().count());
          progress->Show("snapshot of " + device, ToString(row->state), row->progress);
          return false;
        }
        return true;
      }));
  progress.reset();
  const auto taken =
      std::ranges::find(listed, asked.begin()->second.blob_uuid, &SnapshotView::blob_uuid);
  if (taken != listed.end() && taken->flushed == false)
    Warn(fmt::format("the snapshot {}", kNotFlushed));
  return {};
}

Result<AskedSnapshot> OfFirstDisk(ApiClient& client, const Arguments& given,
                                  const AskedSnapshots& snapshots) {
  if (snapshots.size() == 1) return snapshots.begin()->second;
  const InstanceView instance =
      TRY(client.Call(endpoints::kGetInstance, {Text(given, "instance")}));
  for (const DiskView& disk : instance.disks) {
    if (snapshots.contains(disk.device)) return snapshots.at(disk.device);
  }
  return snapshots.begin()->second;
}

Result<void> LabelSnapshot(ApiClient& client, const Arguments& given, const std::string& answer) {
  const auto snapshots = TRY(ParseAnswer<AskedSnapshots>(answer));
  if (!Has(given, "label") || snapshots.empty()) return {};
  const AskedSnapshot first = TRY(OfFirstDisk(client, given, snapshots));
  TRY(client.Call(endpoints::kSetLabel, {Text(given, "label")}, {first.blob_uuid}));
  if (!Has(given, "delete-snapshot-after-label")) return {};
  // Earlier snapshots of the disk are other versions of the same artifact.
  for (const VersionView& version :
       TRY(client.Call(endpoints::kListArtifactVersions, {first.artifact_uuid}))) {
    if (version.uuid != first.blob_uuid || !version.index) continue;
    TRY(client.Call(endpoints::kDeleteArtifactVersion,
                    {first.artifact_uuid, std::to_string(*version.index)}));
  }
  return {};
}

Result<void> FinishSnapshot(ApiClient& client, const Arguments& given, std::string& response) {
  TRY(Await<&AwaitSnapshots>(client, given, response));
  TRY(LabelSnapshot(client, given, response));
  response = TRY(client.CallForText(endpoints::kListSnapshots, {Text(given, "instance")}, nullptr));
  return {};
}

Result<void> ChooseKindOfSnapshot(Verb& verb, const Arguments& given) {
  if (!Has(given, "name") && !Has(given, "snapshot"))
    return CheckLacks(given, {"keep"},
                      "requires a snapshot name: sf instance snapshot INSTANCE NAME --keep N");
  if (Has(given, "snapshot"))
    TRY(CheckLacks(given, {"name"}, "cannot be used with a snapshot name argument"));
  verb.prepare = nullptr;
  verb.confirmation = {};
  verb.run = &TakeNamedSnapshot;
  return CheckLacks(
      given, {"device", "label", "delete-snapshot-after-label", "thin"},
      fmt::format("cannot be used with {}: a named snapshot contains all disks in full",
                  Has(given, "name") ? "--name" : "a snapshot name"));
}

// Programs get one kind of row, so they must ask for the named snapshots.
Result<Outcome> ListSnapshotsOfInstance(ApiClient& client, const Arguments& given, Style style) {
  const std::string& instance = Text(given, "instance");
  std::string answer;
  if (Has(given, "named")) {
    TRY(client.Call(endpoints::kListNamedSnapshots, {instance}, {}, {.text = &answer}));
    return Outcome{TRY(RenderNamedSnapshots(answer, style))};
  }
  const auto unnamed =
      TRY(client.Call(endpoints::kListSnapshots, {instance}, {}, {.text = &answer}));
  View view = SnapshotTable();
  if (style.columns > 0 &&
      std::ranges::any_of(unnamed, [](const auto& one) { return one.flushed == false; }))
    view.columns.push_back({"FLUSHED", &SnapshotView::flushed});
  const std::string table = Render(view, style, answer);
  if (style != Style::kPretty) return Outcome{table};
  if (TRY(client.Call(endpoints::kListNamedSnapshots, {instance}, {}, {.text = &answer})).empty())
    return Outcome{table};
  return Outcome{TRY(RenderNamedSnapshots(answer, style)) + (unnamed.empty() ? "" : "\n" + table)};
}

Result<Outcome> ListAllSnapshots(ApiClient& client, const Arguments& given, Style style) {
  std::string answer;
  if (Has(given, "instance")) {
    TRY(CheckLacks(given, {"children"}, "cannot be used with an instance"));
    auto listed = ListSnapshotsOfInstance(client, given, style);
    if (listed || (style != Style::kPretty && !Has(given, "named"))) return listed;
    TRY(SnapshotsOfDeleted(client, Text(given, "instance"), listed.error(), &answer));
    return Outcome{TRY(RenderNamedSnapshots(answer, style))};
  }
  NamedSnapshotQuery query;
  query.children = Has(given, "children");
  TRY(client.Call(endpoints::kFindNamedSnapshots, {}, query, {.text = &answer}));
  std::string text = TRY(RenderNamedSnapshots(answer, style, /*with_instances=*/true));
  if (style != Style::kPretty || Has(given, "named")) return Outcome{text};
  ArtifactQuery artifacts;
  artifacts.children = query.children;
  auto unnamed = TRY(client.Call(endpoints::kListArtifacts, {}, artifacts));
  std::erase_if(unnamed, [](const ArtifactView& one) {
    return !one.source_url.starts_with("sf://instance/") || !one.blob_uuid;
  });
  const View table =
      Table({{"WITHOUT A NAME", &ArtifactView::source_url}, {"ARTIFACT", &ArtifactView::uuid}});
  if (!unnamed.empty()) text += "\n" + Render(table, style, JsonText(ToApi(unnamed)));
  return Outcome{text};
}

}  // namespace

Verb SnapshotVerb() {
  Verb take = MakeVerb(
      "snapshot", endpoints::kTakeSnapshot,
      "Take a snapshot, and wait for it. A named snapshot includes all disks and can be restored.",
      "snapshot web1 before", SnapshotTable(),
      {{"instance", "its name or UUID"},
       {"[snapshot]", "snapshot name; an unnamed snapshot includes only the first disk"},
       {"--keep",
        "append a timestamp to the name, and keep only this many snapshots of the series",
        {},
        Type::kNumber},
       Hidden<Parameter>({"--name", "the same as the argument SNAPSHOT"}),
       Hidden<Parameter>({"-a,--all", "include all disks", &SnapshotRequest::all, Type::kSwitch}),
       Hidden<Parameter>(
           {"-d,--device", "disk to snapshot: vda, vdc, ...", &SnapshotRequest::device}),
       {"-l,--label", "without a snapshot name: save the first disk as an image with this name"},
       Hidden<Parameter>({"--delete-snapshot-after-label",
                          "delete the snapshot, but keep the label",
                          {},
                          Type::kSwitch}),
       Hidden<Parameter>({"--thin", "store only the differences from the base image",
                          &SnapshotRequest::thin, Type::kSwitch})});
  take.calls.push_back(endpoints::kListSnapshots);
  take.adapt = &ChooseKindOfSnapshot;
  take.prepare = &PrepareSnapshot;
  take.finish = &FinishSnapshot;
  return Confirmed({.loss = &LossOfEach<&LossOfOldest>}, std::move(take));
}

Verb ListSnapshotsVerb() {
  Verb verb = MakeVerb("snapshots", endpoints::kListSnapshots, "List snapshots, oldest first.",
                       "snapshots web1", SnapshotTable(),
                       {{"[instance]", "its name or UUID, even if deleted (default: all)"},
                        {"--named",
                         "only named snapshots, which --json and --simple otherwise omit",
                         {},
                         Type::kSwitch},
                        ChildrenFlag()});
  verb.run = &ListAllSnapshots;
  return verb;
}

}  // namespace sf::cli
