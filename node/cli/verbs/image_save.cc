// SPDX-License-Identifier: Apache-2.0
// sf image save asks a node to copy a disk to an image. The node completes that without sf.
#include <algorithm>
#include <string>

#include "node/cli/args/confirmation.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/image.h"
#include "node/cli/verbs/snapshot_waits.h"
#include "node/types/endpoints/images.h"
#include "node/types/restore.h"

namespace sf::cli {
namespace {

/// Call it when `save` is no longer listed.
Result<Outcome> ShowSavedImage(ApiClient& client, const std::string& name,
                               const ImageSaveView& save, Style style) {
  std::string answer;
  const ArtifactView image = TRY(client.Call(endpoints::kGetLabel, {name}, {}, {.text = &answer}));
  const auto versions = TRY(client.Call(endpoints::kListArtifactVersions, {image.uuid}));
  const auto saved = std::ranges::find(versions, save.blob_uuid, &VersionView::uuid);
  if (saved == versions.end())
    return Fail(Code::kConflict, "{} does not have the saved disk; see sf instance events", name);
  if (saved->flushed == false) Warn(fmt::format("the image {}", kNotFlushed));
  const View record = Record({{"Image", &ArtifactView::source_url},
                              {"Version", &ArtifactView::index},
                              {"Blob", &ArtifactView::blob_uuid}});
  return Outcome{Render(record, style, answer)};
}

Result<Outcome> SaveImage(ApiClient& client, const Arguments& given, Style style) {
  ImageSave request{.name = Text(given, "name"),
                    .thin = Has(given, "thin"),
                    .image_namespace = client.name_space()};
  if (Has(given, "device")) request.device = Text(given, "device");
  TRY(CheckNewImageName(client, request.name));
  std::string answer;
  const ImageSaveView save = TRY(
      client.Call(endpoints::kSaveImage, {Text(given, "instance")}, request, {.text = &answer}));
  if (client.patience().count() == 0) {
    const View record =
        Record({{"Image", &ImageSaveView::image_url}, {"Blob", &ImageSaveView::blob_uuid}});
    return Outcome{Render(record, style, answer)};
  }
  TRY(AwaitImageSave(client, save));
  return ShowSavedImage(client, request.name, save, style);
}

}  // namespace

Verb SaveImageVerb() {
  Verb verb =
      MakeVerb("save", endpoints::kSaveImage, "Save a disk of an instance as an image.",
               "save golden web1", Nothing(),
               {{"name", "name of the image"},
                {"instance", "its name or UUID"},
                {"-d,--device", "the disk, as in sf instance show (default: the first)"},
                {"--thin", "store only the differences from the disk's image", {}, Type::kSwitch},
                Hidden(YesFlag())});
  verb.run = &SaveImage;
  return verb;
}

}  // namespace sf::cli
