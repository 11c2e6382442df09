// SPDX-License-Identifier: Apache-2.0
// /label: names for the blobs of a namespace. Each has versions, and disks use the newest one. The
// path is NAME or NAMESPACE/NAME.
#include <utility>
#include "node/api/resources.h"
#include "node/control/images/artifacts.h"
#include "node/types/endpoints/images.h"

namespace sf::api::labels {
namespace {

/// A client may also have escaped the slash.
Result<control::Label> ReadLabel(const Call& call) {
  std::string path = call.names.at(0);
  if (call.names.size() > 1) path += "/" + call.names[1];
  return control::ParseLabel(call.caller, path);
}

Result<Artifact> Resolve(Context& api, const Call& call) {
  const control::Label label = TRY(ReadLabel(call));
  return control::FindArtifact(api.store.artifacts, call.caller, label.name_space, "label",
                               label.url);
}

Result<ArtifactView> Set(Context& api, const Call& call, const LabelRequest& request) {
  const control::Label label = TRY(ReadLabel(call));
  const Artifact artifact =
      TRY(control::SetLabel(api.control, call.ToRequest(), label, request.blob_uuid));
  return artifacts::Describe(api, call, artifact.uuid);
}

Result<ArtifactView> Show(Context& api, const Call& call) {
  return artifacts::Describe(api, call, TRY(Resolve(api, call)).uuid);
}

Result<ArtifactView> Delete(Context& api, const Call& call) {
  const Artifact found = TRY(Resolve(api, call));
  if (!call.caller.Manages(found.name_space))
    return Fail(Code::kNotFound, "label {:.200} not found", found.source_url);
  TRY(control::DeleteArtifact(api.control, found.uuid));
  return artifacts::Describe(api, call, found.uuid);
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.AddDelegable(endpoints::kSetLabel, Set);
  table.Add(endpoints::kGetLabel, Show);
  table.AddDelegable(endpoints::kDeleteLabel, Delete);
  table.AddDelegable(endpoints::kSetLabelInNamespace, Set);
  table.Add(endpoints::kGetLabelInNamespace, Show);
  table.AddDelegable(endpoints::kDeleteLabelInNamespace, Delete);
}

}  // namespace sf::api::labels
