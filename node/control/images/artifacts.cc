// SPDX-License-Identifier: Apache-2.0
#include "node/control/images/artifacts.h"

#include <set>

#include "images/image_ref.h"
#include "node/control/images/disk_bases.h"
#include "node/control/images/image_names.h"
#include "node/types/action.h"

namespace sf::control {

Result<Artifact> CacheArtifact(Context& context, const Caller& caller, const CacheRequest& request,
                               const NodeId& node) {
  const auto image = images::ParseImageUrl(request.url, context.short_names);
  if (!image) return Fail(image.error().code, "url: {}", image.error().message);
  if (request.shared && !caller.IsAdmin())
    return Fail(Code::kForbidden, "only the system namespace may share artifacts");
  const NamespaceId owner = TRY(ManagedNamespace(caller, request.name_space));
  Artifact artifact = TRY(context.store.artifacts.Request(owner, ToString(*image), request.shared,
                                                          node, store::Freshness::kAskSource));
  context.wake(node);
  return artifact;
}

Result<void> ShareArtifact(Context& context, const Artifact& artifact, bool shared) {
  store::ArtifactStore& artifacts = context.store.artifacts;
  if (!shared) {
    if (!artifact.shared && !artifact.shared_with_children)
      return Fail(Code::kForbidden, "artifact {} is not shared", artifact.uuid);
    TRY(artifacts.ShareWithChildren(artifact.uuid, false));
    TRY(artifacts.Share(artifact.uuid, false));
    WakeAll(context);  // A restore learns this from the cache of its node.
    return {};
  }
  if (artifact.name_space == kSystemNamespace) return artifacts.Share(artifact.uuid, true);
  if (!TRY(context.store.namespaces.Find(artifact.name_space)).budget.empty())
    return artifacts.ShareWithChildren(artifact.uuid, true);
  return Fail(
      Code::kForbidden,
      "only artifacts of the system namespace, or of a namespace with a budget, can be shared");
}

Result<void> SetMaxVersions(Context& context, const ArtifactId& id, std::int64_t count) {
  return context.store.artifacts.SetMaxVersions(id, count);
}

Result<void> DeleteArtifactVersion(Context& context, const ArtifactId& id, std::int64_t index) {
  return context.store.artifacts.DeleteVersion(id, index);
}

Result<void> DeleteArtifact(Context& context, const ArtifactId& id) {
  return context.store.artifacts.Delete(id);
}

Result<void> RecordBadDownload(Context& context, const BlobId& blob) {
  return context.store.blob_copies.RecordBadDownload(blob);
}

// An event on a shared image would show its users to each other.
Result<void> RecordDownload(Context& context, const Caller& caller, const BlobId& blob,
                            bool is_part) {
  return context.store.artifacts.RecordDownload(blob, caller.Managed(), is_part);
}

Result<Label> ParseLabel(const Caller& caller, const std::string& path) {
  const std::size_t slash = path.find('/');
  Label label;
  label.name_space =
      slash == std::string::npos ? caller.name_space : NamespaceId(path.substr(0, slash));
  const std::string name = slash == std::string::npos ? path : path.substr(slash + 1);
  label.url = LabelUrl(label.name_space, name);
  if (name.empty() || name.contains('/') || !images::ParseImageRef(label.url))
    return Fail(Code::kInvalid, "invalid label: expected NAME or NAMESPACE/NAME, without spaces");
  return label;
}

Result<Artifact> SetLabel(Context& context, const Request& request, const Label& label,
                          const std::string& blob_uuid) {
  TRY(ManagedNamespace(request.caller, label.name_space.value));
  TRY(CheckNewImageName(context, label.name_space, label.url));
  const StoredBlob stored = TRY(FindBlobToName(context.store.blobs, request.caller, blob_uuid));
  Artifact artifact = TRY(context.store.artifacts.Publish({.name_space = label.name_space,
                                                           .type = "label",
                                                           .source_url = label.url,
                                                           .blob = stored.blob.uuid,
                                                           .action = Action::kLabelSet},
                                                          &request.warnings));
  // The snapshot of a tenant's instance is probably meant for that instance.
  for (const NamespaceId& owner : std::set{label.name_space, stored.holder}) {
    if (owner == label.name_space || (request.caller.Governs(owner) && owner != kSystemNamespace))
      TRY(WarnOfUnreachable(context, request, owner, label.url));
  }
  return artifact;
}

}  // namespace sf::control
