// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/verb.h"
#include "node/cli/files/download.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/present.h"
#include "node/cli/output/terminal.h"
#include "node/cli/output/terminal_views.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {
namespace {

const Parameter kArtifact = {"artifact", "its UUID, its source URL, or the name of an upload"};

View ArtifactRecord() {
  return OnTerminal(&ArtifactOnTerminal,
                    Record({{"UUID", &ArtifactView::uuid},
                            {"Type", &ArtifactView::artifact_type},
                            {"Source", &ArtifactView::source_url},
                            {"Namespace", &ArtifactView::name_space},
                            {"State", &ArtifactView::state},
                            {"Error", &ArtifactView::error_message},
                            {"Shared", &ArtifactView::shared},
                            {"Version", &ArtifactView::index},
                            {"Blob", &ArtifactView::blob_uuid},
                            {"Fetched bytes", {&ArtifactView::progress, &ByteProgress::bytes}},
                            {"Of bytes", {&ArtifactView::progress, &ByteProgress::total_bytes}},
                            {"Metadata", &ArtifactView::metadata}}));
}

Verb UploadVerb();

Result<Outcome> Upload(ApiClient& client, const Arguments& given, Style style) {
  const Verb verb = UploadVerb();
  const nlohmann::json flags = TRY(BodyOf(verb, given));
  const auto target = flags.is_null() ? UploadTarget() : TRY(ReadAnswer<UploadTarget>(flags));
  std::string made;
  TRY(UploadFile(client, Text(given, "file"), Text(given, "name"), target, &made));
  return Outcome{TRY(Present(client, verb.view, style, made))};
}

Verb UploadVerb() {
  Verb verb = MakeVerb("upload", endpoints::kFinishUpload,
                       "Upload a file. Disks can use it as sf://upload/NAMESPACE/NAME.",
                       "upload debian.qcow2 debian", ArtifactRecord(),
                       {{"file", "local file"},
                        {"name", "name of the upload"},
                        {"--source-url", "source URL to use instead of sf://upload/NAMESPACE/NAME",
                         &UploadFinish::source_url},
                        {"--type", "image (default), or other", &UploadFinish::artifact_type},
                        {"--shared", "share with all namespaces; for administrators",
                         &UploadFinish::shared, Type::kSwitch},
                        NamespaceFlag()});
  verb.run = &Upload;
  return verb;
}

Verb DownloadVerb() {
  Verb verb = MakeVerb("download", endpoints::kGetArtifact,
                       "Download the newest version to a new file.", "download debian disk.qcow2",
                       Nothing(), {kArtifact, {"destination", "local file to create"}});
  verb.finish = [](ApiClient& client, const Arguments& given, std::string& answer) -> Result<void> {
    return DownloadNewest(client, TRY(ParseAnswer<ArtifactView>(answer)),
                          Text(given, "destination"));
  };
  return verb;
}

std::vector<Verb> UploadVerbs() {
  return {UploadVerb(),
          MakeVerb("uploads", endpoints::kListUploads, "List unfinished uploads.", "uploads",
                   Table({{"UUID", &UploadView::uuid},
                          {"NAMESPACE", &UploadView::name_space},
                          {"NODE", &UploadView::node},
                          {"BEGUN", &UploadView::created_at, Format::kTime}})),
          MakeVerb("delete-upload", endpoints::kDeleteUpload, "Delete an unfinished upload.",
                   "delete-upload UUID", Nothing(), {{"upload", "its UUID"}})};
}

std::vector<Verb> VersionVerbs() {
  return {
      MakeVerb("versions", endpoints::kListArtifactVersions,
               "List the versions of an artifact, oldest first.", "versions debian",
               Table({{"VERSION", &VersionView::index},
                      {"BLOB", &VersionView::uuid},
                      {"BYTES", &VersionView::size},
                      {"INSTANCES", &VersionView::instances}}),
               {kArtifact}),
      MakeVerb(
          "max-versions", endpoints::kSetMaxVersions,
          "Set how many versions of an artifact are kept.", "max-versions UUID 5", Nothing(),
          {kArtifact, {"number", "at least 1", &MaxVersionsRequest::max_versions, Type::kNumber}}),
      MakeVerb("delete-version", endpoints::kDeleteArtifactVersion,
               "Delete a version. Deleting the last version deletes the artifact.",
               "delete-version UUID 1", Nothing(), {kArtifact, {"version", "its number"}})};
}

Result<void> WarnOfMissingFiles(ApiClient& /*client*/, const Arguments& /*given*/,
                                std::string& answer) {
  for (const ArtifactView& artifact : TRY(ParseAnswer<std::vector<ArtifactView>>(answer))) {
    for (const auto& [index, version] : artifact.blobs) {
      if (version.missing)
        Warn(
            fmt::format("version {} of {} is missing: no node has it", index, artifact.source_url));
    }
  }
  return {};
}

Verb ListArtifactsVerb() {
  Verb verb = MakeVerb(
      "list", endpoints::kListArtifacts, "List images.", "list",
      Table({{"UUID", &ArtifactView::uuid},
             {"TYPE", &ArtifactView::artifact_type},
             {"NAMESPACE", &ArtifactView::name_space},
             {"VERSION", &ArtifactView::index},
             {"STATE", &ArtifactView::state},
             {"SOURCE", &ArtifactView::source_url}}),
      {{"-n,--node", "only artifacts stored on this node", &ArtifactQuery::node}, ChildrenFlag()});
  verb.finish = &WarnOfMissingFiles;
  return verb;
}

}  // namespace

Noun ArtifactNoun() {
  Noun noun{
      "artifact",
      "Downloads, uploads and snapshots, with their versions",
      &ListNames<endpoints::kListArtifacts, &ArtifactView::uuid>,
      {Hidden(ListArtifactsVerb()),
       Hidden(MakeVerb("show", endpoints::kGetArtifact, "Show an image.", "show debian",
                       ArtifactRecord(), {kArtifact})),
       MakeVerb("cache", endpoints::kCacheArtifact, "Prefetch an image in the background.",
                "cache http://example.com/debian.qcow2", ArtifactRecord(),
                {{"url", "URL of the image", &CacheRequest::url},
                 {"--shared", "share with all namespaces; for administrators",
                  &CacheRequest::shared, Type::kSwitch},
                 NamespaceFlag()}),
       Hidden(DownloadVerb()),
       Hidden(MakeVerb("delete", endpoints::kDeleteArtifact, "Delete an image.", "delete debian",
                       Nothing(), {kArtifact})),
       Hidden(MakeVerb("delete-all", endpoints::kDeleteAllArtifacts,
                       "Delete all images of the namespace.", "delete-all --confirm", Lines(),
                       {ConfirmFlag(), NamespaceFlag()})),
       Hidden(MakeVerb(
           "share", endpoints::kShareArtifact,
           "Share a system image with all namespaces, or a parent's image with its children.",
           "share debian", Nothing(), {kArtifact})),
       Hidden(MakeVerb("unshare", endpoints::kUnshareArtifact, "Stop sharing an image.",
                       "unshare UUID", Nothing(), {kArtifact})),
       EventsVerb("artifact", endpoints::kListArtifactEvents, "events UUID"),
       SetMetadataVerb("artifact", endpoints::kArtifactMetadata, "set-metadata UUID owner ops"),
       DeleteMetadataVerb("artifact", endpoints::kArtifactMetadata, "delete-metadata UUID owner")}};
  for (const auto& verbs : {UploadVerbs(), VersionVerbs()}) {
    noun.verbs.insert(noun.verbs.end(), verbs.begin(), verbs.end());
  }
  return noun;
}

}  // namespace sf::cli
