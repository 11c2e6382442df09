// SPDX-License-Identifier: Apache-2.0
// /artifacts: images by URL, which can be cached before an instance needs them.
#include <utility>

#include "images/image_ref.h"
#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/uuid.h"

namespace sf::api::artifacts {
namespace {

using nlohmann::json;

constexpr std::int64_t kMostVersions = 1000;

/// The possible sources for `ref`: a source itself, or the name of an upload or a label, NAME or
/// NAMESPACE/NAME.
std::vector<std::string> SourcesCalled(const std::string& ref, const NamespaceId& own) {
  if (ref.find(':') != std::string::npos) return {ref};
  const std::string path =
      ref.find('/') == std::string::npos ? fmt::format("{}/{}", own, ref) : ref;
  return {"sf://upload/" + path, "sf://label/" + path};
}

Answer List(Context& api, const Call& call) {
  store::ArtifactFilter filter;
  if (!call.caller.IsAdmin()) filter.visible_to = call.caller.Managed();
  if (Fields(call.body).Any("namespace") != nullptr) {
    if (const auto only = TRY(ListedNamespace(call))) filter.visible_to = std::vector{*only};
  }
  if (const auto node = TRY(Fields(call.body).NonEmpty("node"))) filter.on = NodeId(*node);
  return Json(ViewAll(TRY(api.store.artifacts.List(filter))));
}

Answer Cache(Context& api, const Call& call) {
  const Fields fields(call.body);
  const std::string url = TRY(fields.Required("url"));
  const auto image = images::ParseImageUrl(url, api.control.short_names);
  if (!image) return Fail(image.error().code, "url: {}", image.error().message);
  const bool shared = TRY(fields.Flag("shared", false));
  if (shared && !call.caller.IsAdmin()) {
    return Fail(Code::kForbidden, "only the namespace system may share artifacts");
  }
  const NamespaceId owner(
      TRY(fields.ObjectName("namespace")).value_or(call.caller.name_space.value));
  if (!call.caller.Manages(owner))
    return Fail(Code::kNotFound, "namespace {:.63} not found", owner);
  const std::string source = ToString(*image);
  const Artifact artifact = TRY(
      api.store.artifacts.Request(owner, source, shared, api.self, store::Freshness::kAskSource));
  api.wake(api.self);
  return AnswerWith(api, call, artifact.uuid);
}

/// The artifact {ref}, a UUID or a URL. `to_change`: not if it is only shared with the caller.
Result<Artifact> Resolve(Context& api, const Call& call, bool to_change) {
  const std::string& ref = call.names.at(0);
  const auto find = [&](store::ArtifactFilter filter) -> Result<std::vector<Artifact>> {
    if (!call.caller.IsAdmin()) filter.visible_to = call.caller.Managed();
    auto found = TRY(api.store.artifacts.List(filter));
    std::erase_if(found, [&](const Artifact& artifact) {
      return !call.caller.Manages(artifact.name_space) && (to_change || !artifact.shared);
    });
    return found;
  };
  if (IsUuid(ref)) return OnlyOne(TRY(find({.uuid = ArtifactId(ref)})), "artifact", ref);
  std::vector<Artifact> found;
  for (const std::string& source :
       SourcesCalled(ref, NamespaceId(TRY(Fields(call.body).ObjectName("namespace"))
                                          .value_or(call.caller.name_space.value)))) {
    found = TRY(find({.source_url = source}));
    if (!found.empty()) break;
  }
  return OnlyOne(std::move(found), "artifact", ref);
}

Answer Show(Context& api, const Call& call) {
  return Json(View(TRY(Resolve(api, call, /*to_change=*/false))));
}

Answer Delete(Context& api, const Call& call) {
  const ArtifactId id = TRY(Resolve(api, call, /*to_change=*/true)).uuid;
  TRY(api.store.artifacts.Delete(id));
  return AnswerWith(api, call, id);
}

Answer DeleteAll(Context& api, const Call& call) {
  const NamespaceId name_space = TRY(ConfirmedNamespace(call));
  json deleted = json::array();
  for (const Artifact& artifact : TRY(api.store.artifacts.List({.visible_to = {name_space}}))) {
    if (artifact.name_space != name_space) continue;
    TRY(api.store.artifacts.Delete(artifact.uuid));
    deleted.push_back(artifact.uuid.value);
  }
  // Their nodes remove the files when the rows are gone.
  for (const Upload& upload : TRY(api.store.uploads.List(std::nullopt))) {
    if (upload.name_space == name_space || upload.counts_for == name_space)
      TRY(api.store.uploads.Delete(upload.uuid));
  }
  return Json(deleted);
}

Answer Events(Context& api, const Call& call) {
  return EventsOf(api.store.events, call, "artifact",
                  TRY(Resolve(api, call, /*to_change=*/false)).uuid.value);
}

Answer Versions(Context& api, const Call& call) {
  return Json(VersionsOf(TRY(Resolve(api, call, /*to_change=*/false))));
}

Answer SetMaxVersions(Context& api, const Call& call) {
  const Artifact artifact = TRY(Resolve(api, call, /*to_change=*/true));
  const auto count = TRY(Fields(call.body).Integer("max_versions", 1, kMostVersions));
  if (!count) return Fail(Code::kInvalid, "max_versions is missing");
  TRY(api.store.artifacts.SetMaxVersions(artifact.uuid, *count));
  return Json(nullptr);
}

Answer DeleteVersion(Context& api, const Call& call) {
  const Artifact artifact = TRY(Resolve(api, call, /*to_change=*/true));
  const std::string& text = call.names.at(1);
  const auto index = ToNumber<std::int64_t>(text);
  if (!index) return Fail(Code::kInvalid, "{:.40} is not a version number", text);
  TRY(api.store.artifacts.DeleteVersion(artifact.uuid, *index));
  return AnswerWith(api, call, artifact.uuid);
}

// Only artifacts of system can be shared with everybody. Others can be used by the namespaces that
// their owner trusts.
Answer Share(Context& api, const Call& call) {
  const Artifact artifact = TRY(Resolve(api, call, /*to_change=*/true));
  if (artifact.name_space != kSystemNamespace) {
    return Fail(Code::kForbidden, "only artifacts of the namespace system may be shared");
  }
  TRY(api.store.artifacts.Share(artifact.uuid, true));
  return AnswerWith(api, call, artifact.uuid);
}

Answer Unshare(Context& api, const Call& call) {
  const Artifact artifact = TRY(Resolve(api, call, /*to_change=*/true));
  if (!artifact.shared) return Fail(Code::kForbidden, "artifact {} is not shared", artifact.uuid);
  TRY(api.store.artifacts.Share(artifact.uuid, false));
  return AnswerWith(api, call, artifact.uuid);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call, /*to_change=*/call.request.method != "GET"));
  return Annotated{found.uuid.value, found.metadata};
}

}  // namespace

Answer AnswerWith(Context& api, const Call& call, const ArtifactId& id) {
  store::ArtifactFilter filter{.uuid = id};
  if (!call.caller.IsAdmin()) filter.visible_to = call.caller.Managed();
  return Json(View(TRY(OnlyOne(TRY(api.store.artifacts.List(filter)), "artifact", id.value))));
}

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/artifacts", List});
  table.push_back({"POST", "/artifacts", Cache});
  table.push_back({"DELETE", "/artifacts", DeleteAll});
  table.push_back({"GET", "/artifacts/{ref}", Show});
  table.push_back({"DELETE", "/artifacts/{ref}", Delete});
  table.push_back({"GET", "/artifacts/{ref}/events", Events});
  table.push_back({"GET", "/artifacts/{ref}/versions", Versions});
  table.push_back({"POST", "/artifacts/{ref}/versions", SetMaxVersions});
  table.push_back({"DELETE", "/artifacts/{ref}/versions/{index}", DeleteVersion});
  table.push_back({"POST", "/artifacts/{ref}/share", Share});
  table.push_back({"POST", "/artifacts/{ref}/unshare", Unshare});
  AddMetadataRoutes(table, "/artifacts/{ref}", store::kArtifactMetadata, FindMetadata);
}

}  // namespace sf::api::artifacts
