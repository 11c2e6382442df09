// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/snapshot_schedule.h"

#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/output/terminal_views.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

/// A large disk takes longer than the patience of most callers, and that is no failure.
Result<void> AwaitFirstSnapshot(ApiClient& client, InstanceView& instance) {
  const double due_at = instance.snapshots.value_or(SnapshotScheduleView()).next_at;
  Progress progress;
  const auto has_moved_on = [&](Elapsed waited) -> Result<bool> {
    if (!instance.snapshots) return true;
    if (instance.snapshots->error) {
      return Fail(Code::kConflict,
                  "the schedule is set, but its snapshot failed and will be retried: {}",
                  *instance.snapshots->error);
    }
    if (instance.snapshots->next_at != due_at) return true;
    if (waited >= client.patience()) {
      Warn("the schedule is set; its first snapshot continues in the background");
      return true;
    }
    progress.Show(instance.name, "taking a snapshot");
    return false;
  };
  return Watch(client, endpoints::kGetInstance, {instance.uuid}, instance, has_moved_on);
}

}  // namespace

Result<Outcome> ScheduleSnapshots(ApiClient& client, const std::string& instance,
                                  const SnapshotScheduleRequest& request, Style style) {
  const bool is_new = !TRY(client.Call(endpoints::kGetInstance, {instance})).snapshots;
  InstanceView now = TRY(client.Call(endpoints::kScheduleSnapshots, {instance}, request));
  if (is_new && now.snapshots && now.state == InstanceState::kCreated &&
      client.patience().count() > 0)
    TRY(AwaitFirstSnapshot(client, now));
  if (style == Style::kJson) return Outcome{Render(Json(), style, JsonText(ToApi(now.snapshots)))};
  return Outcome{RenderFilled(
      now.snapshots ? ScheduleCells(now) : Cells{{"Snapshots", std::string("never")}}, style)};
}

}  // namespace sf::cli
