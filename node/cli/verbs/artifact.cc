// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/verb.h"
#include "node/cli/files/download.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/terminal_views.h"

namespace sf::cli {
namespace {

const Parameter kArtifact = {"artifact", "its UUID, its source URL, or the name of an upload"};

View ArtifactRecord() {
  return OnTerminal(ArtifactOnTerminal(), Record({{"UUID", "/uuid"},
                                                  {"Type", "/artifact_type"},
                                                  {"Source", "/source_url"},
                                                  {"Namespace", "/namespace"},
                                                  {"State", "/state"},
                                                  {"Error", "/error_message"},
                                                  {"Shared", "/shared"},
                                                  {"Version", "/index"},
                                                  {"Blob", "/blob_uuid"},
                                                  {"Fetched bytes", "/progress/bytes"},
                                                  {"Of bytes", "/progress/total_bytes"},
                                                  {"Metadata", "/metadata"}}));
}

Verb UploadVerb();

Result<Outcome> Upload(ApiClient& client, const Arguments& given, Style style) {
  const Verb verb = UploadVerb();
  const std::string made =
      TRY(UploadFile(client, Text(given, "file"), Text(given, "name"), TRY(BodyOf(verb, given))));
  return Outcome{Render(verb.view, style, made)};
}

Verb UploadVerb() {
  Verb verb = MakeVerb(
      "upload", "POST", "/artifacts/upload/{name}",
      "Upload a file. Disks can use it as sf://upload/NAMESPACE/NAME.",
      "upload debian.qcow2 debian", ArtifactRecord(),
      {{"file", "to read"},
       {"name", "for the upload"},
       {"--source-url", "instead of sf://upload/NAMESPACE/NAME", "source_url"},
       {"--type", "image (default), or other", "artifact_type"},
       {"--shared", "share with all namespaces; for administrators", "shared", Type::kSwitch},
       NamespaceFlag()});
  verb.run = &Upload;
  return verb;
}

Verb DownloadVerb() {
  Verb verb = MakeVerb("download", "GET", "/artifacts/{artifact}",
                       "Download the newest version to a new file.", "download debian disk.qcow2",
                       Nothing(), {kArtifact, {"destination", "the file"}});
  verb.follow = &DownloadBlob;
  return verb;
}

std::vector<Verb> UploadVerbs() {
  return {UploadVerb(),
          MakeVerb("uploads", "GET", "/upload", "List unfinished uploads.", "uploads",
                   Table({{"UUID", "/uuid"},
                          {"NAMESPACE", "/namespace"},
                          {"NODE", "/node"},
                          {"BEGUN", "/created_at", Format::kTime}})),
          MakeVerb("delete-upload", "DELETE", "/upload/{upload}", "Delete an unfinished upload.",
                   "delete-upload UUID", Nothing(), {{"upload", "its UUID"}})};
}

std::vector<Verb> VersionVerbs() {
  return {MakeVerb("versions", "GET", "/artifacts/{artifact}/versions",
                   "List the versions of an artifact, the oldest first.", "versions debian",
                   Table({{"VERSION", "/index"},
                          {"BLOB", "/uuid"},
                          {"BYTES", "/size"},
                          {"INSTANCES", "/instances"}}),
                   {kArtifact}),
          MakeVerb("max-versions", "POST", "/artifacts/{artifact}/versions",
                   "Set how many versions of an artifact are kept.", "max-versions UUID 5",
                   Nothing(), {kArtifact, {"number", "at least 1", "max_versions", Type::kNumber}}),
          MakeVerb("delete-version", "DELETE", "/artifacts/{artifact}/versions/{version}",
                   "Delete a version. An artifact without versions is deleted.",
                   "delete-version UUID 1", Nothing(), {kArtifact, {"version", "its number"}})};
}

}  // namespace

Noun ArtifactNoun() {
  Noun noun{"artifact",
            "Files by where they come from, in versions",
            "/artifacts",
            {MakeVerb("list", "GET", "/artifacts", "List images.", "list",
                      Table({{"UUID", "/uuid"},
                             {"TYPE", "/artifact_type"},
                             {"NAMESPACE", "/namespace"},
                             {"VERSION", "/index"},
                             {"STATE", "/state"},
                             {"SOURCE", "/source_url"}}),
                      {{"-n,--node", "only those that are on this node", "node"}}),
             MakeVerb("show", "GET", "/artifacts/{artifact}", "Show an image.", "show debian",
                      ArtifactRecord(), {kArtifact}),
             MakeVerb("cache", "POST", "/artifacts",
                      "Fetch an image before it is needed; does not wait for it.",
                      "cache http://example.com/debian.qcow2", ArtifactRecord(),
                      {{"url", "where it is", "url"},
                       {"--shared", "share with all namespaces; for administrators", "shared",
                        Type::kSwitch},
                       NamespaceFlag()}),
             DownloadVerb(),
             MakeVerb("delete", "DELETE", "/artifacts/{artifact}", "Delete an image.",
                      "delete debian", Nothing(), {kArtifact}),
             MakeVerb("delete-all", "DELETE", "/artifacts", "Delete all images of the namespace.",
                      "delete-all --confirm", Lines(), {ConfirmFlag(), NamespaceFlag()}),
             MakeVerb("share", "POST", "/artifacts/{artifact}/share",
                      "Share an image with all namespaces; for administrators.", "share debian",
                      Nothing(), {kArtifact}),
             MakeVerb("unshare", "POST", "/artifacts/{artifact}/unshare", "Stop sharing an image.",
                      "unshare UUID", Nothing(), {kArtifact}),
             EventsVerb("artifact", "/artifacts/{artifact}/events", "events UUID"),
             SetMetadataVerb("artifact", "/artifacts/{artifact}/metadata/{key}",
                             "set-metadata UUID owner ops"),
             DeleteMetadataVerb("artifact", "/artifacts/{artifact}/metadata/{key}",
                                "delete-metadata UUID owner")}};
  for (const auto& verbs : {UploadVerbs(), VersionVerbs()}) {
    noun.verbs.insert(noun.verbs.end(), verbs.begin(), verbs.end());
  }
  return noun;
}

}  // namespace sf::cli
