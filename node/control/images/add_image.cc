// SPDX-License-Identifier: Apache-2.0
#include "node/control/images/add_image.h"

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/control/images/disk_bases.h"
#include "node/control/images/image_names.h"
#include "node/control/metadata.h"
#include "node/control/references.h"
#include "node/store/images/uncleaned_disks.h"
#include "node/types/action.h"
#include "node/types/error.h"
#include "node/types/image_name.h"

namespace sf::control {
namespace {

Result<void> CheckIsDiskImage(Context& context, const NamespaceId& owner, const Blob& known,
                              bool is_upload) {
  // The node that has fetched a URL or taken a snapshot has looked at its file already.
  if (!is_upload && known.virtual_size > 0 && known.inspection != Inspection::kNoDisk) return {};
  if (!known.stored)
    return Fail(Code::kConflict,
                "the file is not a disk image, is truncated, or refers to other files");
  const Blob blob = TRY(Inspect(context, owner, known));
  if (blob.inspection == Inspection::kDisk) return {};
  if (blob.inspection == Inspection::kNoDisk)
    return Fail(Code::kConflict, "the file is not a disk image: {}", blob.inspection_error);
  // Inspect() tries again after a failure, which a client that repeats the call must still learn.
  for (const Blob* const state : {&blob, &known}) {
    if (state->inspection == Inspection::kFailed)
      return Because(Reason::kInError, Fail(Code::kConflict, "the file could not be inspected: {}",
                                            state->inspection_error));
  }
  return Fail(Code::kNotReady, "the file is being inspected");
}

Result<void> WarnOfHiddenUpload(Context& context, const Request& request, const NamespaceId& owner,
                                const std::string& name) {
  const auto present = FindImageByName(context, owner, name);
  if (!present && present.error().code != Code::kNotFound) return std::unexpected(present.error());
  if (present && present->kind == ImageKind::kUpload && present->name_space == owner.value) {
    request.warnings.push_back(
        fmt::format("{} previously referred to {}, which is unchanged for the groups, instances "
                    "and namespaces that use it",
                    name, present->url));
  }
  return {};
}

/// `sf build` adds its image only after it has cleaned the guest.
bool IsOfBuild(const nlohmann::json& metadata) {
  return TextAt(metadata, kRecipeKey).starts_with(kRecipePrefix) &&
         TextAt(metadata, kOriginKey).starts_with(kBuiltFrom);
}

}  // namespace

Result<NamespaceId> AdmitImage(const Context& context, const Caller& caller,
                               const std::string& name, const ImageAdd& wanted) {
  NamespaceId owner = TRY(ImageOwner(caller, wanted.name_space));
  TRY(CheckImageName(name, IsReserved(context, name)));
  TRY(CheckNewImageName(context, owner, LabelUrl(owner, name)));
  TRY(CheckAllMetadata(wanted.metadata, CheckMetadata));
  return owner;
}

Result<ImageView> AddImage(Context& context, const Request& request, const NamespaceId& owner,
                           const std::string& name, const GivenFile& file,
                           const nlohmann::json& metadata) {
  const auto find = [&](const Context& in) -> Result<StoredBlob> {
    return OnlyOne(TRY(in.store.blobs.List({.uuid = file.blob, .reader = owner})), "blob",
                   file.blob.value);
  };
  if (const auto is_disk =
          CheckIsDiskImage(context, owner, TRY(find(context)).blob, file.upload.has_value());
      !is_disk)
    return InField(file.upload ? "upload_uuid" : "blob_uuid", std::unexpected(is_disk.error()));
  TRY(WarnOfHiddenUpload(context, request, owner, name));
  const store::Publication wanted{.name_space = owner,
                                  .type = "label",
                                  .source_url = LabelUrl(owner, name),
                                  .blob = {},
                                  .action = Action::kLabelSet};
  TRY(Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    if (IsOfBuild(metadata)) TRY(store::NoteCleaned(within.store.database, file.blob, owner));
    TRY(PublishFile(within, request, wanted, file));
    const StoredBlob stored = TRY(find(within));
    const Annotated blob{.table = store::kBlobMetadata,
                         .key = file.blob.value,
                         .metadata = stored.metadata,
                         .holder = owner};
    for (const auto& entry : metadata.items())
      TRY(SetMetadata(within, blob, entry.key(),
                      std::optional<nlohmann::json>(std::in_place, entry.value())));
    return {};
  }));
  return ShowImage(context, owner, name);
}

}  // namespace sf::control
