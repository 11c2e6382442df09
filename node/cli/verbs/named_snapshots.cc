// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/named_snapshots.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "node/base/text.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/kept_disks.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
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

std::vector<std::string> NotesOn(const NamedSnapshotView& snapshot, bool with_instance) {
  std::vector<std::string> notes;
  if (with_instance && !snapshot.current_instance_uuid) notes.emplace_back("instance deleted");
  if (snapshot.is_scheduled)
    notes.emplace_back(snapshot.is_in_series ? "scheduled" : "kept until deleted");
  if (snapshot.base_size > 0)
    notes.push_back("adds to " + BytesInWords(static_cast<double>(snapshot.base_size)));
  if (snapshot.IsUnnamed()) notes.emplace_back("only usable as an image");
  if (snapshot.flushed == false) notes.emplace_back("not flushed");
  return notes;
}

Result<std::vector<NamedSnapshotView>> SnapshotsToList(ApiClient& client, const Arguments& given) {
  if (Has(given, "instance")) return SnapshotsOf(client, Text(given, "instance"));
  NamedSnapshotQuery query;
  query.children = Has(given, "children");
  query.unnamed = true;
  return client.Call(endpoints::kFindNamedSnapshots, {}, query);
}

Result<std::vector<KeptDisksView>> KeptDisksToList(ApiClient& client, const Arguments& given) {
  if (Has(given, "instance")) return KeptDisksOf(client, Text(given, "instance"));
  KeptDisksQuery query;
  query.children = Has(given, "children");
  return ListKeptDisks(client, query);
}

Result<Outcome> ListSnapshots(ApiClient& client, const Arguments& given, Style style) {
  const bool of_one = Has(given, "instance");
  if (of_one) TRY(CheckLacks(given, {"children"}, "cannot be used with an instance"));
  if (Has(given, "kept")) {
    const auto kept = TRY(KeptDisksToList(client, given));
    const bool has_others = std::ranges::any_of(kept, [&client](const KeptDisksView& one) {
      return one.name_space != client.name_space();
    });
    return Outcome{RenderKeptDisks(kept, style, /*with_instances=*/!of_one || has_others)};
  }
  auto all = SnapshotsToList(client, given);
  const bool is_for_person = style.columns > 0 && style == Style::kPretty;
  const std::string mention =
      is_for_person ? MentionKeptDisks(client, Text(given, "instance")) : "";
  if (!all) {
    if (!mention.empty()) all.error().message += "; " + mention;
    return std::unexpected(all.error());
  }
  std::string text =
      TRY(RenderNamedSnapshots(JsonText(ToApi(*all)), style, /*with_instances=*/!of_one));
  if (!mention.empty()) text += fmt::format("\n{}\n", Printable(mention));
  return Outcome{text};
}

/// The other snapshots of the disk are versions of the same artifact, and stay.
Result<void> DeleteUnnamedSnapshot(ApiClient& client, const std::string& artifact,
                                   const std::string& blob) {
  for (const VersionView& version :
       TRY(client.Call(endpoints::kListArtifactVersions, {artifact}))) {
    if (version.uuid == blob && version.index)
      TRY(client.Call(endpoints::kDeleteArtifactVersion,
                      {artifact, std::to_string(*version.index)}));
  }
  return {};
}

Result<Outcome> DeleteSnapshot(ApiClient& client, const Arguments& given, Style style) {
  const std::string& instance = Text(given, "instance");
  const std::string& name = Text(given, "snapshot");
  if (const auto kept = TRY(FindKeptDisks(client, instance, name))) {
    TRY(client.Call(endpoints::kDeleteKeptDisks, {kept->uuid}));
    return Outcome{Render(Nothing(), style, "null")};
  }
  // Otherwise, a repeated command would go on to the snapshot of a deleted namesake.
  const bool exists = client.Call(endpoints::kGetInstance, {instance}).has_value();
  const auto all = TRY(SnapshotsOf(client, instance, exists ? std::nullopt : std::optional(name)));
  const NamedSnapshotView& snapshot = all[TRY(PositionOfSnapshot(all, name))];
  if (snapshot.IsUnnamed()) {
    TRY(DeleteUnnamedSnapshot(client, snapshot.artifact_uuid, name.substr(kUnnamedPrefix.size())));
    return Outcome{Render(Nothing(), style, "null")};
  }
  std::string answer;
  const auto freed = TRY(client.Call(endpoints::kDeleteSnapshotByUuid, {snapshot.artifact_uuid}, {},
                                     {.text = &answer}))
                         .freed_bytes;
  if (style != Style::kPretty) return Outcome{Render(Nothing(), style, answer)};
  return Outcome{fmt::format(
      "Freed {}{}\n", BytesInWords(static_cast<double>(freed)),
      freed < snapshot.size ? "; other snapshots or images still need its files." : ".")};
}

}  // namespace

Result<std::string> RenderNamedSnapshots(const std::string& answer, Style style,
                                         bool with_instances) {
  auto listed = TRY(ParseAnswer<std::vector<ListedSnapshot>>(answer));
  for (ListedSnapshot& snapshot : listed) {
    for (const SnapshotDiskView& disk : snapshot.disks) snapshot.devices.push_back(disk.device);
    if (snapshot.has_nvram) snapshot.devices.emplace_back("nvram");
    if (snapshot.has_tpm) snapshot.devices.emplace_back("tpm");
    snapshot.notes = NotesOn(snapshot, with_instances);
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
  if (name.empty()) return Fail(Code::kInvalid, "the name of the snapshot is empty");
  const auto found = std::ranges::find(snapshots, name, &NamedSnapshotView::name);
  if (found != snapshots.end()) return static_cast<std::size_t>(found - snapshots.begin());
  std::vector<std::string> others(snapshots.size());
  std::ranges::transform(snapshots, others.begin(), &NamedSnapshotView::name);
  if (others.empty()) others.emplace_back("no snapshot");
  return Fail(Code::kNotFound, "snapshot {} not found; the instance has {}", name,
              fmt::join(others, ", "));
}

Result<std::vector<NamedSnapshotView>> SnapshotsOf(ApiClient& client, const std::string& instance,
                                                   const std::optional<std::string>& having) {
  // The node would take an empty name, as of an unset variable, for all instances.
  if (Trimmed(instance).empty()) return Fail(Code::kInvalid, "the name of the instance is empty");
  NamedSnapshotQuery query;
  query.instance = instance;
  query.name_space = client.ScopeOf(instance);
  query.having = having;
  query.unnamed = true;
  return client.Call(endpoints::kFindNamedSnapshots, {}, query);
}

std::vector<std::string> SnapshotNames(ApiClient& client) {
  std::vector<std::string> names;
  const auto query = In<NamedSnapshotQuery>(client.name_space());
  for (const NamedSnapshotView& one : client.Call(endpoints::kFindNamedSnapshots, {}, query)
                                          .value_or(std::vector<NamedSnapshotView>()))
    names.push_back(one.instance_name + "/" + one.name);
  return names;
}

Verb ListSnapshotsVerb() {
  Verb verb = MakeVerb("snapshots", endpoints::kFindNamedSnapshots, "List snapshots, oldest first.",
                       "snapshots web1", Nothing(),
                       {{"[instance]", "its name or UUID, even if deleted (default: all)"},
                        {"--kept",
                         "list the disks that are kept after a deletion or a replacement instead",
                         {},
                         Type::kSwitch},
                        ChildrenFlag()});
  verb.calls.push_back(endpoints::kListKeptDisks);
  verb.run = &ListSnapshots;
  return verb;
}

Verb DeleteSnapshotVerb() {
  Verb verb = MakeVerb("delete-snapshot", endpoints::kDeleteSnapshotByUuid,
                       "Delete a snapshot, and say how much that frees, or erase kept disks. The "
                       "instance keeps its current disks.",
                       "delete-snapshot web1 before", Nothing(),
                       {{"instance", "its name or UUID"}, {"snapshot", "its name"}});
  verb.calls.push_back(endpoints::kDeleteKeptDisks);
  verb.run = &DeleteSnapshot;
  return verb;
}

}  // namespace sf::cli
