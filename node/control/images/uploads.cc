// SPDX-License-Identifier: Apache-2.0
#include "node/control/images/uploads.h"

#include <thread>
#include <variant>

#include "images/image_ref.h"
#include "node/base/number.h"
#include "node/base/typed_value.h"
#include "node/base/uuid.h"
#include "node/control/images/disk_bases.h"
#include "node/control/images/image_names.h"
#include "node/types/action.h"

namespace sf::control {

Result<store::Publication> PlanPublication(const Context& context, const Caller& caller,
                                           const std::string& name, const UploadTarget& target) {
  store::Publication wanted;
  wanted.name_space = TRY(ManagedNamespace(caller, target.name_space));
  TRY(context.store.namespaces.Find(wanted.name_space));
  if (target.shared && !caller.IsAdmin())
    return Fail(Code::kForbidden, "only the system namespace may share artifacts");
  wanted.shared = target.shared;
  wanted.type = target.artifact_type;
  // Disks refer to it by this URL.
  const std::string url = fmt::format("sf://upload/{}/{}", wanted.name_space, name);
  const auto usable = images::ParseImageRef(url);
  if (!usable) return Fail(usable.error().code, "the name is invalid: {}", usable.error().message);
  TRY(CheckNewImageName(context, wanted.name_space, url));
  wanted.source_url = target.source_url.value_or(url);
  const auto source = images::ParseImageRef(wanted.source_url);
  if (!source || std::holds_alternative<images::BlankDisk>(*source) ||
      std::holds_alternative<images::ShortName>(*source)) {
    return Fail(Code::kInvalid, "source_url must be a URL or sf://...");
  }
  wanted.action = Action::kArtifactUploaded;
  wanted.extra = {{"name", name}};
  return wanted;
}

Result<Upload> BeginUpload(Context& context, const Request& request, const UploadCreate& wanted,
                           const NodeId& node,
                           const std::function<Result<void>(const UploadId&)>& make_file) {
  constexpr std::int64_t kMostUploadsOfNamespace = 16;
  constexpr auto kUnit = static_cast<std::int64_t>(kGigabyte);
  NamespaceId owner = request.caller.name_space;
  if (wanted.name) {
    owner = TRY(PlanPublication(context, request.caller, *wanted.name, wanted)).name_space;
  } else {
    TRY(request.CheckLacks({"namespace", "shared", "artifact_type", "source_url"},
                           "requires name"));
  }
  TRY(context.store.namespaces.CheckHasRoom(
      owner, {{"disk", wanted.size / kUnit + (wanted.size % kUnit > 0 ? 1 : 0)}}));
  Upload upload =
      TRY(context.store.uploads.Create(request.caller.name_space, node, kMostUploadsOfNamespace));
  upload.counts_for = owner;
  auto begun = make_file(upload.uuid);
  if (begun) begun = context.store.uploads.Claim(upload, wanted.size);
  if (begun) return upload;
  TRY(DeleteUpload(context, upload.uuid));
  return std::unexpected(begun.error());
}

Result<Upload> FindUpload(const Context& context, const Caller& caller, const std::string& uuid) {
  if (IsUuid(uuid)) {
    auto upload = context.store.uploads.Find(UploadId(uuid));
    if (upload ? caller.Owns(upload->name_space) : upload.error().code != Code::kNotFound)
      return upload;
  }
  return Fail(Code::kNotFound, "upload {:.100} not found", uuid);
}

Result<void> ClaimForUpload(Context& context, Upload& upload, std::uint64_t size) {
  constexpr std::int64_t kStep = 16 << 20;
  const auto bytes = static_cast<std::int64_t>(size);
  if (bytes <= upload.claimed_bytes) return {};
  auto claimed = context.store.uploads.Claim(upload, bytes + kStep);
  if (claimed || claimed.error().code != Code::kNoCapacity) return claimed;
  return context.store.uploads.Claim(upload, bytes);
}

Result<void> DeleteUpload(Context& context, const UploadId& id) {
  return context.store.uploads.Delete(id);
}

Result<GivenFile> RecordUploaded(Context& context, const Upload& upload, const Blob& blob) {
  const Blob stored = TRY(context.store.blobs.Store(upload.node, blob));
  return GivenFile{stored.uuid, upload.uuid};
}

Result<Artifact> PublishFile(Context& context, const Request& request, store::Publication wanted,
                             const GivenFile& file) {
  wanted.blob = file.blob;
  return Together<Artifact>(context, store::Finish::kCommit,
                            [&](Context& within) -> Result<Artifact> {
                              if (file.upload) TRY(DeleteUpload(within, *file.upload));
                              return within.store.artifacts.Publish(wanted, &request.warnings);
                            });
}

Result<Blob> Inspect(Context& context, const NamespaceId& owner, Blob blob) {
  using namespace std::chrono_literals;
  if (blob.inspection == Inspection::kDisk || blob.inspection == Inspection::kNoDisk) return blob;
  TRY(context.fetch_image(owner, ToString(images::BlobSource(blob.uuid.value, blob.sha256))));
  for (auto pause = 20ms; pause < 1s; pause *= 2) {
    std::this_thread::sleep_for(pause);
    const auto found = TRY(context.store.blobs.List({.uuid = blob.uuid}));
    if (found.empty()) break;
    blob = found[0].blob;
    if (blob.inspection != Inspection::kPending) break;
  }
  return blob;
}

}  // namespace sf::control
