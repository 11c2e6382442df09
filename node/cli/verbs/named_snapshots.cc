// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/named_snapshots.h"

#include <algorithm>

#include "node/cli/output/progress.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

struct ListedSnapshot : NamedSnapshotView {
  std::vector<std::string> devices = {};
};

void ListApiFields(ListedSnapshot& snapshot, auto field) {
  ListApiFields(static_cast<NamedSnapshotView&>(snapshot), field);
  field("devices", snapshot.devices, {});
}

}  // namespace

Result<std::string> RenderNamedSnapshots(const std::string& answer, Style style) {
  auto listed = TRY(ParseAnswer<std::vector<ListedSnapshot>>(answer));
  for (ListedSnapshot& snapshot : listed) {
    for (const SnapshotDiskView& disk : snapshot.disks) snapshot.devices.push_back(disk.device);
    if (snapshot.has_nvram) snapshot.devices.emplace_back("nvram");
    if (snapshot.has_tpm) snapshot.devices.emplace_back("tpm");
  }
  const View table = Table({{"NAME", &ListedSnapshot::name},
                            {"STATE", &ListedSnapshot::state},
                            {"CREATED", &ListedSnapshot::created_at, Format::kTime},
                            {"SIZE", &ListedSnapshot::size, Format::kBytes},
                            {"DEVICES", &ListedSnapshot::devices},
                            {"ERROR", &ListedSnapshot::error_message}});
  return Render(table, style, style == Style::kJson ? answer : JsonText(ToApi(listed)));
}

Result<std::size_t> PositionOfSnapshot(const std::vector<NamedSnapshotView>& snapshots,
                                       const std::string& name) {
  const auto found = std::ranges::find(snapshots, name, &NamedSnapshotView::name);
  if (found == snapshots.end()) return Fail(Code::kNotFound, "snapshot {} not found", name);
  return static_cast<std::size_t>(found - snapshots.begin());
}

Result<Outcome> TakeNamedSnapshot(ApiClient& client, const Arguments& given, Style style) {
  std::string answer;
  const NamedSnapshotView asked =
      TRY(client.Call(endpoints::kTakeNamedSnapshot, {Text(given, "instance")},
                      {Text(given, "name")}, {.text = &answer}));
  std::vector<NamedSnapshotView> all = {asked};
  answer = "[" + answer + "]";
  std::size_t position = 0;
  Progress progress;
  const auto is_taken = [&](Elapsed waited) -> Result<bool> {
    position = TRY(PositionOfSnapshot(all, asked.name));
    const NamedSnapshotView& snapshot = all[position];
    if (snapshot.state == SnapshotState::kError)
      return Fail(Code::kConflict, "snapshot {} has failed: {}", snapshot.name,
                  snapshot.error_message.value_or(""));
    if (snapshot.state == SnapshotState::kCreated || client.patience().count() == 0) return true;
    if (waited >= client.patience())
      return Fail(Code::kNotReady, "the snapshot is not finished after {} s; it continues",
                  client.patience().count());
    progress.Show("snapshot " + snapshot.name, "copying",
                  {snapshot.copied_bytes, snapshot.total_bytes});
    return false;
  };
  // The name of the instance may end before the snapshot is done.
  TRY(Watch(client, endpoints::kListNamedSnapshots, {asked.instance_uuid}, all, is_taken, &answer));
  const std::string only = "[" + JsonText(nlohmann::json::parse(answer).at(position)) + "]";
  return Outcome{TRY(RenderNamedSnapshots(only, style))};
}

Verb DeleteSnapshotVerb() {
  return MakeVerb("delete-snapshot", endpoints::kDeleteNamedSnapshot,
                  "Delete a named snapshot. The instance keeps its disks.",
                  "delete-snapshot web1 before", Nothing(),
                  {{"instance", "its name or UUID"}, {"snapshot", "its name"}});
}

}  // namespace sf::cli
