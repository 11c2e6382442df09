// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/disk_snapshots.h"

#include <algorithm>
#include <filesystem>

#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

Result<void> AwaitDiskSnapshot(ApiClient& client, const std::string& device,
                               const AskedSnapshot& asked) {
  // After a rebuild, the instance's name leads to its successor. The URL is
  // sf://instance/UUID/DEVICE.
  const std::string instance = std::filesystem::path(asked.source_url).parent_path().filename();
  std::vector<SnapshotView> listed = {{.blob_uuid = asked.blob_uuid}};
  bool is_flushed = true;
  std::optional<Progress> progress(std::in_place);
  const auto is_taken = [&](Elapsed waited) -> Result<bool> {
    const auto row = std::ranges::find(listed, asked.blob_uuid, &SnapshotView::blob_uuid);
    if (row == listed.end()) return Fail(Code::kNotFound, "the snapshot of {} is gone", device);
    is_flushed = row->flushed != false;
    if (row->state == SnapshotState::kCreated) return true;
    if (row->state == SnapshotState::kError)
      return Fail(Code::kConflict, "the snapshot of {} failed: {}", device,
                  row->error_message.value_or(""));
    if (waited >= client.patience())
      return Fail(
          Code::kNotReady,
          "the snapshot is not finished after {} s; when it is, run sf image add NAME sf://blob/{}",
          client.patience().count(), asked.blob_uuid);
    progress->Show("snapshot of " + device, ToString(row->state), row->progress);
    return false;
  };
  TRY(Watch(client, endpoints::kListSnapshots, {instance}, listed, is_taken));
  progress.reset();
  if (!is_flushed) Warn(fmt::format("the snapshot {}", kNotFlushed));
  return {};
}

}  // namespace

Result<std::string> LossOfOldestUnnamed(ApiClient& client, const Target& target) {
  const std::string& ref = Text(target.given, "instance");
  const auto stored = TRY(client.Call(endpoints::kListSnapshots, {ref}));
  if (stored.empty()) return "";
  std::string device = Text(target.given, "device");
  if (device.empty()) {
    const InstanceView instance = TRY(client.Call(endpoints::kGetInstance, {ref}));
    const auto first = std::ranges::find(instance.disks, false, &DiskView::snapshot_ignores);
    if (first != instance.disks.end()) device = first->device;
  }
  const auto oldest = std::ranges::find_if(stored, [&device](const SnapshotView& one) {
    return one.state == SnapshotState::kCreated && one.device == device;
  });
  if (oldest == stored.end()) return "";
  const ArtifactView artifact = TRY(client.Call(endpoints::kGetArtifact, {oldest->uuid}));
  if (std::ssize(artifact.blobs) < artifact.max_versions) return "";
  return fmt::format(
      "This deletes the oldest of the {} unnamed snapshots of {}, taken {} ago. To keep its "
      "data, first run: sf image add NAME sf://blob/{}.",
      artifact.blobs.size(), device, AgeInWords(oldest->created), oldest->blob_uuid);
}

Result<Outcome> SaveDiskAsImage(ApiClient& client, const Arguments& given, const std::string& name,
                                Style style) {
  if (client.patience().count() == 0)
    return Fail(Code::kInvalid,
                "saving a disk must wait for its snapshot, so --async continue cannot be used");
  SnapshotRequest request{.thin = Has(given, "thin")};
  if (Has(given, "device")) request.device = Text(given, "device");
  const auto by_device =
      TRY(client.Call(endpoints::kTakeSnapshot, {Text(given, "instance")}, request));
  if (by_device.empty()) return Fail(Code::kUnavailable, "the node has begun no snapshot");
  const AskedSnapshot& asked = by_device.begin()->second;
  TRY(AwaitDiskSnapshot(client, by_device.begin()->first, asked));

  std::string answer;
  auto labelled = client.Call(endpoints::kSetLabel, {name}, {asked.blob_uuid}, {.text = &answer});
  TRY(DeleteUnnamedSnapshot(client, asked.artifact_uuid, asked.blob_uuid));
  TRY(std::move(labelled));
  const View image = Record({{"Image", &ArtifactView::source_url},
                             {"Version", &ArtifactView::index},
                             {"Blob", &ArtifactView::blob_uuid}});
  return Outcome{Render(image, style, answer)};
}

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

}  // namespace sf::cli
