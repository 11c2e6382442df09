// SPDX-License-Identifier: Apache-2.0
// /instances/{ref}/snapshot and …/image-saves: requests become rows, and the instance's node copies
// the disks.
#include "node/api/resources.h"
#include "node/control/images/save_image.h"
#include "node/control/instances/disk_snapshots.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"

namespace sf::api::snapshots {
namespace {

/// Runs on the node of the instance. If that is away, the call must fail: a snapshot that is taken
/// when the node is back would be too late.
Result<std::map<std::string, AskedSnapshot>> Take(Context& api, const Call& call,
                                                  const SnapshotRequest& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  std::map<std::string, AskedSnapshot> asked;
  for (const Snapshot& snapshot :
       TRY(control::RequestDiskSnapshots(api.control, call.ToRequest(), instance, request))) {
    asked[snapshot.device] = {SnapshotUrl(snapshot.instance, snapshot.device),
                              snapshot.artifact.value, snapshot.blob.value};
  }
  return asked;
}

Result<std::vector<SnapshotView>> List(Context& api, const Call& call) {
  return ViewAll(TRY(api.store.snapshots.List(TRY(instances::Resolve(api, call)))));
}

Result<ImageSaveView> Save(Context& api, const Call& call, const ImageSave& request) {
  return control::SaveImage(api.control, call.ToRequest(), TRY(instances::Resolve(api, call)),
                            request);
}

Result<std::vector<ImageSaveView>> ListSaves(Context& api, const Call& call) {
  return control::ListImageSaves(api.control, call.caller, TRY(instances::Resolve(api, call)));
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListSnapshots, List);
  table.Add(endpoints::kTakeSnapshot, Take, instances::Host);
  table.Add(endpoints::kListImageSaves, ListSaves);
  table.Add(endpoints::kSaveImage, Save, instances::Host);
}

}  // namespace sf::api::snapshots
