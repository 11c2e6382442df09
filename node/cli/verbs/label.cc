// SPDX-License-Identifier: Apache-2.0
#include "node/base/uuid.h"
#include "node/client/api_client.h"
#include "node/cli/args/verb.h"

namespace sf::cli {

using nlohmann::json;

namespace {

const Parameter kLabel = {"label", "NAME, or NAMESPACE/NAME"};

View LabelRecord() {
  return Record({{"UUID", "/uuid"},
                 {"Label", "/source_url"},
                 {"Namespace", "/namespace"},
                 {"State", "/state"},
                 {"Version", "/index"},
                 {"Blob", "/blob_uuid"}});
}

Verb ListVerb();

Result<Outcome> List(ApiClient& client, const Arguments& /*given*/, Style style) {
  json labels = TRY(client.Ask("GET", "/artifacts"));
  std::erase_if(labels.get_ref<json::array_t&>(),
                [](const json& artifact) { return TextAt(artifact, "artifact_type") != "label"; });
  return Outcome{Render(ListVerb().view, style, ToText(labels))};
}

Verb ListVerb() {
  Verb verb = MakeVerb("list", "GET", "/artifacts", "List labels.", "list",
                       Table({{"UUID", "/uuid"},
                              {"NAMESPACE", "/namespace"},
                              {"BLOB", "/blob_uuid"},
                              {"LABEL", "/source_url"}}));
  verb.run = &List;
  return verb;
}

Verb SetVerb() {
  Verb verb =
      MakeVerb("set", "POST", "/label/{label}",
               "Give an upload or a blob a name. Disks can use it as label:NAME.",
               "set golden my-upload", LabelRecord(),
               {kLabel, {"blob", "its UUID, or the name of an upload or label", "blob_uuid"}});
  verb.prepare = [](ApiClient& client, const Arguments& given, json& body) -> Result<void> {
    if (IsUuid(Text(given, "blob"))) return {};
    body["blob_uuid"] =
        TextAt(TRY(client.Ask("GET", PathOf({"GET", "/artifacts/{blob}"}, given))), "blob_uuid");
    return {};
  };
  return verb;
}

}  // namespace

Noun LabelNoun() {
  return {"label",
          "Names of blobs, for disks",
          "",
          {ListVerb(), SetVerb(),
           MakeVerb("show", "GET", "/label/{label}", "Show the blob that has a label.",
                    "show golden", LabelRecord(), {kLabel}),
           MakeVerb("delete", "DELETE", "/label/{label}",
                    "Delete a label. The blob is kept if it is used otherwise.", "delete golden",
                    Nothing(), {kLabel})}};
}

}  // namespace sf::cli
