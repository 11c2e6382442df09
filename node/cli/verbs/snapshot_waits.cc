// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/snapshot_waits.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/cli/output/progress.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

using namespace std::chrono_literals;

/// The period of the requests that only add details to a wait.
constexpr auto kDetailPeriod = 2s;

class StallTimer {
 public:
  explicit StallTimer(std::int64_t bytes) : bytes_(bytes) {}

  /// A node reports no progress while a job is queued, or while it checksums `size` bytes.
  Result<void> Check(Elapsed waited, std::int64_t bytes, std::int64_t size) {
    constexpr std::int64_t kMinBytesPerSecond = 10 << 20;
    if (std::exchange(bytes_, bytes) != bytes) moved_ = waited;
    const auto quiet = waited - moved_.value_or(0s);
    if (quiet < 1h + std::chrono::seconds(size / kMinBytesPerSecond)) return {};
    return Fail(Code::kNotReady, "no data was copied for {} minutes; the operation continues",
                quiet / 1min);
  }

  bool IsMoving(Elapsed waited) const { return moved_ && waited - *moved_ < 5 * kDetailPeriod; }

 private:
  std::int64_t bytes_;
  std::optional<Elapsed> moved_;
};

/// The message of an instance says if its node is lost or stuck.
Result<void> CheckIsNotStuck(const InstanceView& instance) {
  if (!instance.error_message) return {};
  return Fail(Code::kNotReady, "{}: {}; the operation may still finish", instance.name,
              *instance.error_message);
}

/// Ends the wait for a copy of the disks of `instance` if that makes no progress.
class CopyWatchdog {
 public:
  CopyWatchdog(ApiClient& client, std::string instance, std::int64_t bytes)
      : client_(client), instance_(std::move(instance)), stall_(bytes) {}

  Result<void> Check(Elapsed waited, const ByteProgress& copied) {
    TRY(stall_.Check(waited, copied.bytes, copied.total_bytes));
    if (waited < next_detail_ || stall_.IsMoving(waited)) return {};
    next_detail_ = waited + kDetailPeriod;
    const auto instance = client_.Call(endpoints::kGetInstance, {instance_});
    return instance ? CheckIsNotStuck(*instance) : Result<void>();
  }

 private:
  ApiClient& client_;
  const std::string instance_;
  StallTimer stall_;
  Elapsed next_detail_ = 1min;
};

ByteProgress TransferOf(ApiClient& client, const NamedSnapshotView& snapshot) {
  auto query = In<NamedSnapshotQuery>(snapshot.name_space);
  query.instance = snapshot.instance_uuid;
  const auto all = client.Call(endpoints::kFindNamedSnapshots, {}, query);
  if (!all) return {};
  const auto now =
      std::ranges::find(*all, snapshot.artifact_uuid, &NamedSnapshotView::artifact_uuid);
  return now == all->end() ? ByteProgress() : now->transfer;
}

}  // namespace

Result<void> AwaitNamedSnapshot(ApiClient& client, std::string& answer) {
  const auto asked = TRY(ParseAnswer<NamedSnapshotView>(answer));
  std::vector<NamedSnapshotView> all = {asked};
  std::string list = "[" + answer + "]";
  Progress progress;
  CopyWatchdog watchdog(client, asked.instance_uuid, asked.copied_bytes);
  const auto is_taken = [&](Elapsed waited) -> Result<bool> {
    const auto now = std::ranges::find(all, asked.artifact_uuid, &NamedSnapshotView::artifact_uuid);
    if (now == all.end()) return Fail(Code::kNotFound, "snapshot {} not found", asked.name);
    if (now->state == SnapshotState::kError)
      return Fail(Code::kConflict, "snapshot {} failed: {}", now->name,
                  now->error_message.value_or(""));
    if (now->state == SnapshotState::kCreated || client.patience() == 0s) {
      answer =
          JsonText(nlohmann::json::parse(list).at(static_cast<std::size_t>(now - all.begin())));
      return true;
    }
    const ByteProgress copied{now->copied_bytes, now->total_bytes};
    TRY(watchdog.Check(waited, copied));
    progress.Show("snapshot " + now->name, "copying", copied);
    return false;
  };
  // The name of the instance may end before the snapshot is done.
  return Watch(client, endpoints::kListNamedSnapshots, {asked.instance_uuid}, all, is_taken, &list,
               client::kMaxRestart);
}

Result<void> AwaitImageSave(ApiClient& client, const ImageSaveView& save) {
  std::vector<ImageSaveView> unfinished = {save};
  Progress progress;
  CopyWatchdog watchdog(client, save.instance_uuid, save.progress.bytes);
  const auto is_saved = [&](Elapsed waited) -> Result<bool> {
    const auto now = std::ranges::find(unfinished, save.blob_uuid, &ImageSaveView::blob_uuid);
    if (now == unfinished.end()) return true;
    if (now->error_message)
      return Fail(Code::kConflict, "cannot save {}: {}", save.device, *now->error_message);
    TRY(watchdog.Check(waited, now->progress));
    progress.Show("disk " + save.device, "copying", now->progress);
    return false;
  };
  return Watch(client, endpoints::kListImageSaves, {save.instance_uuid}, unfinished, is_saved,
               /*text=*/nullptr, client::kMaxRestart);
}

Result<void> AwaitInstanceFrom(ApiClient& client, const NamedSnapshotView& snapshot,
                               std::string& answer) {
  if (client.patience() == 0s) return {};
  auto instance = TRY(ParseAnswer<InstanceView>(answer));
  Progress progress;
  ByteProgress transfer = snapshot.transfer;
  StallTimer stall(transfer.bytes);
  Elapsed next_detail = kDetailPeriod;
  const auto is_built = [&](Elapsed waited) -> Result<bool> {
    if (!IsUnderConstruction(instance.state)) return true;
    TRY(CheckIsNotStuck(instance));
    if (waited >= next_detail) {
      next_detail = waited + kDetailPeriod;
      transfer = TransferOf(client, snapshot);
    }
    TRY(stall.Check(waited, transfer.bytes, snapshot.size + snapshot.base_size));
    if (stall.IsMoving(waited)) {
      progress.Show(instance.name, "copying a disk", transfer);
    } else {
      progress.Show(instance.name, "verifying and starting");
    }
    return false;
  };
  TRY(Watch(client, endpoints::kGetInstance, {instance.uuid}, instance, is_built, &answer,
            client::kMaxRestart));
  return AwaitCreation(client, answer);  // It reports a failed build.
}

}  // namespace sf::cli
