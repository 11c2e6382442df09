// SPDX-License-Identifier: Apache-2.0
// /artifacts: images by URL, which can be cached before an instance needs them.
#include <algorithm>
#include <utility>

#include "node/api/resources.h"
#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/control/access/cleaning.h"
#include "node/control/images/artifacts.h"
#include "node/types/endpoints/images.h"

namespace sf::api::artifacts {
namespace {

/// The possible sources for `ref`: a source itself, or the name of an upload or a label, NAME or
/// NAMESPACE/NAME.
std::vector<std::string> SourcesCalled(const std::string& ref, const NamespaceId& own) {
  if (ref.contains(':')) return {ref};
  const std::string path = !ref.contains('/') ? fmt::format("{}/{}", own, ref) : ref;
  return {"sf://upload/" + path, "sf://label/" + path};
}

bool NamesOwner(const std::string& source, const NamespaceId& owner) {
  return source.starts_with(fmt::format("sf://upload/{}/", owner)) ||
         source.starts_with(fmt::format("sf://label/{}/", owner));
}

store::ArtifactFilter VisibleTo(const Caller& caller, store::ArtifactFilter filter) {
  filter.visible_to = caller.Managed();
  filter.parent = caller.parent;
  return filter;
}

Result<std::vector<ArtifactView>> List(Context& api, const Call& call, const ArtifactQuery& query) {
  auto filter = VisibleTo(call.caller, {.with_users = true});
  const Owners owners = TRY(ListedOwners(call, query));
  if (query.name_space) {
    std::vector<NamespaceId> named;
    for (const auto& owner : owners) named.push_back(owner.value_or(NamespaceId()));
    filter.parent = call.rows.picture->ParentOf(named.front());
    filter.visible_to = std::move(named);
  } else if (!query.children) {
    filter.visible_to.EraseIf(
        [&](const NamespaceId& one) { return call.caller.children.contains(one); });
  }
  if (query.node) filter.on = NodeId(*query.node);
  return ViewAll(TRY(api.store.artifacts.List(filter)));
}

Result<ArtifactView> Cache(Context& api, const Call& call, const CacheRequest& request) {
  const Artifact artifact = TRY(control::CacheArtifact(api.control, call.caller, request,
                                                       NodeForImages(*api.cluster(), api.self)));
  return Describe(api, call, artifact.uuid);
}

/// The artifact {ref}, a UUID or a URL. `to_change`: not if it is only shared with the caller.
Result<Artifact> Resolve(Context& api, const Call& call, bool to_change, bool with_users = false) {
  const std::string& ref = call.names.at(0);
  const auto find = [&](store::ArtifactFilter filter) -> Result<std::vector<Artifact>> {
    filter.with_users = with_users;
    auto found = TRY(api.store.artifacts.List(VisibleTo(call.caller, std::move(filter))));
    std::erase_if(found, [&](const Artifact& artifact) {
      return to_change && !call.caller.Manages(artifact.name_space);
    });
    return found;
  };
  if (IsUuid(ref)) return OnlyOne(TRY(find({.uuid = ArtifactId(ref)})), "artifact", ref);
  std::vector<Artifact> found;
  const NamespaceId own(
      TRY(ReadRequest<Scope>(call.body)).name_space.value_or(call.caller.name_space.value));
  for (const std::string& source : SourcesCalled(ref, own)) {
    found = TRY(find({.source_url = source}));
    // A change needs the owner's name. Besides, a namespace chooses the sources of its artifacts,
    // so it could pass one off as another's upload or label, and a child as its parent's URL.
    const bool has_owner = source.starts_with("sf://upload/") || source.starts_with("sf://label/");
    std::erase_if(found, [&](const Artifact& one) {
      const bool is_named = one.name_space == own || NamesOwner(source, one.name_space);
      return !is_named &&
             (to_change || has_owner || call.caller.children.contains(one.name_space) ||
              call.caller.children.contains(own));
    });
    if (!found.empty()) break;
  }
  return OnlyOne(std::move(found), "artifact", ref);
}

Result<ArtifactView> Show(Context& api, const Call& call) {
  return View(TRY(Resolve(api, call, /*to_change=*/false, /*with_users=*/true)));
}

Result<ArtifactView> Delete(Context& api, const Call& call) {
  const ArtifactId id = TRY(Resolve(api, call, /*to_change=*/true)).uuid;
  TRY(control::DeleteArtifact(api.control, id));
  return Describe(api, call, id);
}

Result<std::vector<std::string>> DeleteAll(Context& api, const Call& call,
                                           const DeleteAllRequest& request) {
  return control::DeleteAllArtifacts(
      api.control, TRY(control::ConfirmedNamespace(call.caller, request, "images and snapshots")));
}

/// Returns whether `event` names a file that is not among the visible versions of `artifact`.
bool IsAboutOtherFile(const EventView& event, const Artifact& artifact) {
  const std::string uuid = TextAt(event.extra, "blob_uuid");
  const std::string sha256 = TextAt(event.extra, "sha256");
  if (uuid.empty() && sha256.empty()) return false;
  return std::ranges::none_of(artifact.versions, [&](const ArtifactVersion& version) {
    return version.blob.uuid.value == uuid || version.blob.sha256 == sha256;
  });
}

Result<std::vector<EventView>> Events(Context& api, const Call& call, const EventQuery& query) {
  const Artifact artifact = TRY(Resolve(api, call, /*to_change=*/false));
  auto events = TRY(EventsOf(api.store.events, call, query, "artifact", artifact.uuid.value));
  if (!call.caller.Manages(artifact.name_space))
    std::erase_if(events, [&](const EventView& one) { return IsAboutOtherFile(one, artifact); });
  return events;
}

Result<std::vector<VersionView>> Versions(Context& api, const Call& call) {
  const Artifact artifact = TRY(Resolve(api, call, /*to_change=*/false, /*with_users=*/true));
  std::vector<VersionView> versions;
  for (const ArtifactVersion& version : artifact.versions)
    versions.emplace_back(View(version)).index = version.index;
  return versions;
}

Result<void> SetMaxVersions(Context& api, const Call& call, const MaxVersionsRequest& request) {
  const ArtifactId id = TRY(Resolve(api, call, /*to_change=*/true)).uuid;
  return control::SetMaxVersions(api.control, id, request.max_versions);
}

Result<ArtifactView> DeleteVersion(Context& api, const Call& call) {
  const ArtifactId id = TRY(Resolve(api, call, /*to_change=*/true)).uuid;
  const std::string& text = call.names.at(1);
  const auto index = ToNumber<std::int64_t>(text);
  if (!index) return Fail(Code::kInvalid, "{:.40} is not a version number", text);
  TRY(control::DeleteArtifactVersion(api.control, id, *index));
  return Describe(api, call, id);
}

template <bool kIsShared>
Result<ArtifactView> SetShared(Context& api, const Call& call) {
  const Artifact artifact = TRY(Resolve(api, call, /*to_change=*/true));
  TRY(control::ShareArtifact(api.control, artifact, kIsShared));
  return Describe(api, call, artifact.uuid);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call, /*to_change=*/call.request.method != "GET"));
  return Annotated{store::kArtifactMetadata, found.uuid.value, found.metadata};
}

}  // namespace

Result<ArtifactView> Describe(Context& api, const Call& call, const ArtifactId& id) {
  const auto filter = VisibleTo(call.caller, {.uuid = id, .with_users = true});
  return View(TRY(OnlyOne(TRY(api.store.artifacts.List(filter)), "artifact", id.value)));
}

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListArtifacts, List);
  table.Add(endpoints::kCacheArtifact, Cache);
  table.Add(endpoints::kDeleteAllArtifacts, DeleteAll);
  table.Add(endpoints::kGetArtifact, Show);
  table.Add(endpoints::kDeleteArtifact, Delete);
  table.Add(endpoints::kListArtifactEvents, Events);
  table.Add(endpoints::kListArtifactVersions, Versions);
  table.Add(endpoints::kSetMaxVersions, SetMaxVersions);
  table.Add(endpoints::kDeleteArtifactVersion, DeleteVersion);
  table.Add(endpoints::kShareArtifact, SetShared<true>);
  table.Add(endpoints::kUnshareArtifact, SetShared<false>);
  AddMetadataRoutes<FindMetadata>(table, endpoints::kArtifactMetadata);
}

}  // namespace sf::api::artifacts
