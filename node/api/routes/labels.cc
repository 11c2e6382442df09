// SPDX-License-Identifier: Apache-2.0
// /label: names for the blobs of a namespace. Each has versions, and disks use the newest one. The
// path is NAME or NAMESPACE/NAME.
#include <utility>
#include "images/image_ref.h"
#include "node/api/resources.h"
#include "node/control/images/image_names.h"

namespace sf::api::labels {
namespace {

struct Label {
  NamespaceId name_space;
  std::string url;  ///< sf://label/NAMESPACE/NAME
};

/// A client may also have escaped the slash.
Result<Label> ReadLabel(const Call& call) {
  std::string path = call.names.at(0);
  if (call.names.size() > 1) path += "/" + call.names[1];
  const std::size_t slash = path.find('/');
  Label label;
  label.name_space =
      slash == std::string::npos ? call.caller.name_space : NamespaceId(path.substr(0, slash));
  const std::string name = slash == std::string::npos ? path : path.substr(slash + 1);
  label.url = fmt::format("sf://label/{}/{}", label.name_space, name);
  if (name.empty() || name.find('/') != std::string::npos || !images::ParseImageRef(label.url)) {
    return Fail(Code::kInvalid, "a label is NAME or NAMESPACE/NAME, without spaces");
  }
  return label;
}

Answer Set(Context& api, const Call& call) {
  const Label label = TRY(ReadLabel(call));
  if (!call.caller.Manages(label.name_space)) {
    return Fail(Code::kNotFound, "namespace {:.63} not found", label.name_space);
  }
  const std::string uuid = TRY(Fields(call.body).Required("blob_uuid"));
  const StoredBlob stored = TRY(control::FindBlob(api.store.blobs, call.caller, uuid));
  const Artifact artifact = TRY(api.store.artifacts.Publish({.name_space = label.name_space,
                                                             .type = "label",
                                                             .source_url = label.url,
                                                             .blob = stored.blob.uuid,
                                                             .message = "label set"},
                                                            &call.warnings));
  // The snapshot of a tenant's instance is probably meant for that instance.
  for (const NamespaceId& owner : std::set{label.name_space, stored.holder}) {
    if (owner == label.name_space || (call.caller.IsAdmin() && owner != kSystemNamespace))
      TRY(control::WarnOfUnreachable(api.control, call.ToRequest(), owner, label.url));
  }
  return artifacts::AnswerWith(api, call, artifact.uuid);
}

Answer Show(Context& api, const Call& call) {
  const Label label = TRY(ReadLabel(call));
  const Artifact artifact = TRY(control::FindArtifact(api.store.artifacts, call.caller,
                                                      label.name_space, "label", label.url));
  return artifacts::AnswerWith(api, call, artifact.uuid);
}

Answer Delete(Context& api, const Call& call) {
  const Label label = TRY(ReadLabel(call));
  const Artifact found = TRY(control::FindArtifact(api.store.artifacts, call.caller,
                                                   label.name_space, "label", label.url));
  if (!call.caller.Manages(found.name_space)) {
    return Fail(Code::kNotFound, "label {:.200} not found", label.url);
  }
  TRY(api.store.artifacts.Delete(found.uuid));
  return artifacts::AnswerWith(api, call, found.uuid);
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back(Delegable({"POST", "/label/{name}", Set}));
  table.push_back({"GET", "/label/{name}", Show});
  table.push_back(Delegable({"DELETE", "/label/{name}", Delete}));
  table.push_back(Delegable({"POST", "/label/{namespace}/{name}", Set}));
  table.push_back({"GET", "/label/{namespace}/{name}", Show});
  table.push_back(Delegable({"DELETE", "/label/{namespace}/{name}", Delete}));
}

}  // namespace sf::api::labels
