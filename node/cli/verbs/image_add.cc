// SPDX-License-Identifier: Apache-2.0
// sf image add and sf image fetch bring files into the cluster.
#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/image.h"
#include "node/types/codec.h"
#include "node/types/endpoints/images.h"
#include "node/types/restore.h"
#include "node/types/snapshot_files.h"

namespace sf::cli {
namespace {

Result<void> AddFromFile(ApiClient& client, const std::string& name, const std::string& file) {
  const std::string origin = "file " + std::filesystem::path(file).filename().string();
  const auto add = [&](const std::string& upload) {
    auto named =
        NameImage(client, name, {.upload_uuid = upload, .metadata = {{kOriginKey, origin}}});
    if (!named && named.error().code == Code::kNotFound)
      named.error().message +=
          "; if a response was lost, the image may already have been added: see sf image show " +
          name;
    return named;
  };
  auto added = WithUpload(client, file, name, {.name_space = client.name_space()}, add);
  if (!added && added.error().field == KeyOf(&ImageAdd::upload_uuid))
    added.error().message.insert(0, file + ": ");
  return added;
}

Result<void> AddFromUrl(ApiClient& client, const std::string& name, const std::string& url) {
  const auto before = TRY(client.Call(endpoints::kListArtifacts));
  const ArtifactView artifact = TRY(FetchImage(client, url));
  const HeldInterruption held("deleting the download");
  auto named = CheckIsDisk(artifact, url);
  if (named)
    named = NameImage(
        client, name,
        {.blob_uuid = artifact.blob_uuid, .metadata = {{kOriginKey, WithoutQueries(url)}}});
  if (!std::ranges::contains(before, artifact.uuid, &ArtifactView::uuid))
    DeleteInterimArtifact(client, artifact.uuid);
  return named;
}

Result<void> CheckHasUefiVariables(const std::string& file) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(file, error);
  if (error) return Fail(Code::kInvalid, "cannot read {}: {}", file, error.message());
  if (std::cmp_greater_equal(size, kNvramBlockBytes)) return {};
  return Fail(Code::kInvalid, "{} has no UEFI variables: it is shorter than {} bytes", file,
              kNvramBlockBytes);
}

Result<void> CheckHasTpmState(const std::string& file) {
  const auto content = ReadWhole(file, kMaxTpmStateBytes);
  if (!content && content.error().code != Code::kTooLarge)
    return Fail(Code::kInvalid, "{}", content.error().message);
  if (content && IsTpmState(WithoutSnapshotMark(*content))) return {};
  return Fail(Code::kInvalid,
              "{} is not the state of a TPM: expected the file from sf image download, or "
              "tpm2-00.permall of swtpm",
              file);
}

/// NameImage() accepts only disks, so any other file gets its name as a label.
Result<void> AddAsLabel(ApiClient& client, const std::string& name, const std::string& file) {
  const ArtifactView upload =
      TRY(UploadFile(client, file, "template-" + MakeUuid(), {.name_space = client.name_space()}));
  const HeldInterruption held("deleting the upload");
  auto named = client.Call(endpoints::kSetLabel, {name}, {upload.blob_uuid.value_or("")});
  DeleteInterimArtifact(client, upload.uuid);
  TRY(std::move(named));
  return {};
}

Result<Outcome> AddImage(ApiClient& client, const Arguments& given, Style style) {
  const std::string& name = Text(given, "name");
  const std::string& source = Text(given, "source");
  const bool is_url = source.contains("://");
  if (std::error_code ignored; !is_url && !std::filesystem::exists(source, ignored)) {
    return Fail(
        Code::kInvalid,
        "invalid source '{}': expected an existing file or a URL (usage: sf image add NAME FILE)",
        source);
  }
  if (is_url) TRY(CheckLacks(given, {"nvram", "tpm"}, "requires a local file"));
  if (Has(given, "nvram")) TRY(CheckLacks(given, {"tpm"}, "cannot be used with --nvram"));
  TRY(CheckNewImageName(client, name));
  if (Has(given, "nvram") || Has(given, "tpm")) {
    TRY(Has(given, "tpm") ? CheckHasTpmState(source) : CheckHasUefiVariables(source));
    TRY(AddAsLabel(client, name, source));
  } else if (source.starts_with(kUnnamedPrefix)) {
    TRY(NameImage(client, name, {.blob_uuid = source.substr(kUnnamedPrefix.size())}));
  } else {
    TRY(is_url ? AddFromUrl(client, name, source) : AddFromFile(client, name, source));
  }
  return ShowNamedImage(client, name, style);
}

Result<Outcome> FetchNewest(ApiClient& client, const Arguments& given, Style /*style*/) {
  const std::string& url = Text(given, "url");
  TRY(CheckIsDisk(TRY(FetchImage(client, url)), url));
  return Outcome{};
}

}  // namespace

Verb AddImageVerb() {
  Verb verb =
      MakeVerb("add", endpoints::kAddImage,
               "Add an image from a file or URL. If the name exists, this adds a new version.",
               "add mine disk.qcow2", Nothing(),
               {{"name", "name of the image"},
                {"source", "a file, a URL, or the sf://blob/UUID of an unnamed snapshot"},
                {"--nvram",
                 "the file has UEFI variables, for --nvram-template label:NAME",
                 {},
                 Type::kSwitch},
                {"--tpm",
                 "the file has the state of a TPM, for --tpm-template label:NAME",
                 {},
                 Type::kSwitch}});
  verb.run = &AddImage;
  return verb;
}

Verb FetchImageVerb() {
  Verb verb =
      MakeVerb("fetch", endpoints::kCacheArtifact,
               "Fetch the newest file of a URL or a short name before an instance needs it.",
               "fetch debian:13", Nothing(), {{"url", "a URL, or a short name"}});
  verb.run = &FetchNewest;
  return verb;
}

}  // namespace sf::cli
