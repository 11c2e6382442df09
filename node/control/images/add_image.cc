// SPDX-License-Identifier: Apache-2.0
#include "node/control/images/add_image.h"

#include "node/base/text.h"
#include "node/control/images/disk_bases.h"
#include "node/control/images/image_names.h"
#include "node/control/metadata.h"
#include "node/control/references.h"
#include "node/types/error.h"
#include "node/types/image_name.h"

namespace sf::control {
namespace {

Result<void> CheckIsDiskImage(Context& context, const NamespaceId& owner, const Blob& known) {
  // The node that has fetched a URL has looked at its file already.
  if (!known.stored && known.virtual_size > 0) return {};
  if (!known.stored)
    return Fail(Code::kConflict,
                "the file is no disk image, or is cut off, or refers to other files");
  const Blob blob = TRY(Inspect(context, owner, known));
  if (blob.inspection == Inspection::kDisk) return {};
  if (blob.inspection == Inspection::kNoDisk)
    return Fail(Code::kConflict, "the file is no disk image: {}", blob.inspection_error);
  // Inspect() tries again after a failure, which a client that repeats the call must still learn.
  for (const Blob* const state : {&blob, &known}) {
    if (state->inspection == Inspection::kFailed)
      return Fail(Code::kConflict, "the file could not be inspected: {}", state->inspection_error);
  }
  return Fail(Code::kNotReady, "the file is being inspected");
}

/// A new name is a label. But if the name means an upload of `owner`, that gets the version,
/// because groups and rebuilds follow its full name.
Result<store::Publication> PublicationFor(Context& context, const NamespaceId& owner,
                                          const std::string& name) {
  const auto present = FindImageByName(context, owner, name);
  if (!present && present.error().code != Code::kNotFound) return tl::unexpected(present.error());
  const bool is_upload =
      present && present->kind == ImageKind::kUpload && present->name_space == owner.value;
  return store::Publication{
      .name_space = owner,
      .type = is_upload ? "image" : "label",
      .source_url = is_upload ? present->url : fmt::format("sf://label/{}/{}", owner, name),
      .blob = {},
      .message = is_upload ? "uploaded as " + name : "label set"};
}

}  // namespace

Result<NamespaceId> AdmitImage(const Context& context, const Caller& caller,
                               const std::string& name, const ImageAdd& wanted) {
  NamespaceId owner = TRY(ImageOwner(caller, wanted.name_space));
  TRY(CheckImageName(name, IsReserved(context, name)));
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
  if (const auto is_disk = CheckIsDiskImage(context, owner, TRY(find(context)).blob); !is_disk)
    return InField(file.upload ? "upload_uuid" : "blob_uuid", tl::unexpected(is_disk.error()));
  const store::Publication wanted = TRY(PublicationFor(context, owner, name));
  TRY(Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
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
  return FindImageIn(TRY(ListImages(context, owner)), name);
}

}  // namespace sf::control
