// SPDX-License-Identifier: Apache-2.0
// sf image download writes an image or a snapshot to local files.
#include <filesystem>
#include <string>
#include <utility>

#include "node/base/text.h"
#include "node/cli/files/download.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/verbs/image.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {
namespace {

Result<Outcome> DownloadTo(ApiClient& client, const Arguments& given, std::filesystem::path file) {
  const std::string& name = Text(given, "image");
  const std::size_t slash = name.rfind('/');
  const bool is_snapshot =
      slash != std::string::npos && !name.ends_with('/') && !name.contains(':');
  if (!is_snapshot) TRY(CheckLacks(given, {"device"}, "requires INSTANCE/SNAPSHOT"));
  if (name.starts_with(kUnnamedPrefix)) {
    const std::string blob = name.substr(kUnnamedPrefix.size());
    TRY(DownloadBlob(client, TRY(client.Call(endpoints::kGetBlob, {blob})), file));
    return Outcome{};
  }
  if (is_snapshot) {
    const std::string snapshot = name.substr(slash + 1);
    const auto all = TRY(SnapshotsOf(client, name.substr(0, slash), snapshot));
    TRY(DownloadSnapshot(client, all[TRY(PositionOfSnapshot(all, snapshot))], Text(given, "device"),
                         file));
    return Outcome{};
  }
  auto found = AskImage(client, name);
  if (MeansOtherFile(name, found)) {
    TRY(DownloadNewest(client, TRY(client.Call(endpoints::kGetArtifact, {name})), file));
    return Outcome{};
  }
  const ImageView image = TRY(std::move(found));
  const ArtifactView artifact =
      TRY(image.artifact_uuid ? client.Call(endpoints::kGetArtifact, {*image.artifact_uuid})
                              : FetchImage(client, image.name));
  if (!image.artifact_uuid) TRY(CheckIsDisk(artifact, image.url));
  if (std::error_code ignored; std::filesystem::is_directory(file, ignored))
    file /= std::filesystem::path(WithoutQueries(image.name)).filename();
  TRY(DownloadNewest(client, artifact, file));
  return Outcome{};
}

Result<Outcome> DownloadImage(ApiClient& client, const Arguments& given, Style /*style*/) {
  const std::string& destination = Text(given, "destination");
  std::error_code error;
  const bool is_new =
      destination.ends_with('/') && std::filesystem::create_directories(destination, error);
  if (error) return Fail(Code::kInvalid, "cannot create {}: {}", destination, error.message());
  auto done = DownloadTo(client, given, destination);
  if (!done && is_new) std::filesystem::remove(destination, error);  // only if it is empty
  return done;
}

}  // namespace

Verb DownloadImageVerb() {
  Verb verb = MakeVerb(
      "download", endpoints::kDownloadBlob,
      "Download an image, or a snapshot with its disks, UEFI variables and TPM, to new files.",
      "download mine disk.qcow2", Nothing(),
      {{"image", "its name or UUID, as in sf image list, INSTANCE/SNAPSHOT, or sf://blob/UUID"},
       {"destination", "local file to create, or a directory; a new one ends with /"},
       {"-d,--device", "only this part of a snapshot, such as vdc, nvram or tpm"}});
  verb.run = &DownloadImage;
  return verb;
}

}  // namespace sf::cli
