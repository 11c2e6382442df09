// SPDX-License-Identifier: Apache-2.0
#include "node/base/uuid.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {

using nlohmann::json;

namespace {

const Parameter kLabel = {"label", "NAME, or NAMESPACE/NAME"};

View LabelRecord() {
  return Record({{"UUID", &ArtifactView::uuid},
                 {"Label", &ArtifactView::source_url},
                 {"Namespace", &ArtifactView::name_space},
                 {"State", &ArtifactView::state},
                 {"Version", &ArtifactView::index},
                 {"Blob", &ArtifactView::blob_uuid}});
}

Verb ListVerb();

Result<Outcome> List(ApiClient& client, const Arguments& /*given*/, Style style) {
  std::string answer;
  const auto artifacts = TRY(client.Call(endpoints::kListArtifacts, {}, {}, {.text = &answer}));
  const json all = json::parse(answer);
  json labels = json::array();
  for (std::size_t i = 0; i < artifacts.size(); ++i) {
    if (artifacts[i].artifact_type == "label") labels.push_back(all[i]);
  }
  return Outcome{Render(ListVerb().view, style, JsonText(labels))};
}

Verb ListVerb() {
  Verb verb = MakeVerb("list", endpoints::kListArtifacts, "List labels.", "list",
                       Table({{"UUID", &ArtifactView::uuid},
                              {"NAMESPACE", &ArtifactView::name_space},
                              {"BLOB", &ArtifactView::blob_uuid},
                              {"LABEL", &ArtifactView::source_url}}));
  verb.run = &List;
  return verb;
}

Verb SetVerb() {
  Verb verb = MakeVerb(
      "set", endpoints::kSetLabel,
      "Give an upload or a blob a name. Disks can use it as label:NAME.", "set golden my-upload",
      LabelRecord(),
      {kLabel, {"blob", "its UUID, or the name of an upload or label", &LabelRequest::blob_uuid}});
  verb.prepare = [](ApiClient& client, const Arguments& given, json& body) -> Result<void> {
    if (IsUuid(Text(given, "blob"))) return {};
    const ArtifactView artifact = TRY(client.Call(endpoints::kGetArtifact, {Text(given, "blob")}));
    body = ToApi(LabelRequest{artifact.blob_uuid.value_or("")});
    return {};
  };
  return verb;
}

}  // namespace

Noun LabelNoun() {
  return {"label",
          "Names of blobs, for disks",
          nullptr,
          {ListVerb(), SetVerb(),
           MakeVerb("show", endpoints::kGetLabel, "Show the blob that a label points to.",
                    "show golden", LabelRecord(), {kLabel}),
           MakeVerb("delete", endpoints::kDeleteLabel,
                    "Delete a label. The blob is kept if anything else uses it.", "delete golden",
                    Nothing(), {kLabel})}};
}

}  // namespace sf::cli
