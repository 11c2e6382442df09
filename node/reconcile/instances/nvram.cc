// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/nvram.h"

#include <string>
#include <variant>

#include "compute/platform.h"
#include "images/image_ref.h"
#include "node/base/file.h"
#include "node/types/image.h"
#include "node/types/snapshot_files.h"

namespace sf::reconcile {
namespace {

/// A label may have got a private version since the request, so only an instance that an older
/// release has recorded looks it up again.
Result<BlobId> FindTemplate(store::Store& store, const InstanceSpec& spec) {
  if (!spec.nvram_blob.empty()) return spec.nvram_blob;
  const auto ref = TRY(images::ParseImageRef(*spec.nvram_template));
  const auto* const image = std::get_if<images::StoredImage>(&ref);
  if (image != nullptr && image->kind == images::StoredImage::Kind::kBlob) {
    return BlobId(image->name);
  }
  if (image != nullptr && image->kind == images::StoredImage::Kind::kLabel) {
    const std::string& space =
        image->namespace_name.empty() ? spec.name_space.value : image->namespace_name;
    const std::string url = fmt::format("sf://label/{}/{}", space, image->name);
    for (const Artifact& artifact : TRY(store.artifacts.List({.source_url = url}))) {
      if (artifact.type == "label" && !artifact.versions.empty()) {
        return artifact.versions.back().blob.uuid;
      }
    }
  }
  return Fail(Code::kNotFound, "nvram_template {} not found", *spec.nvram_template);
}

}  // namespace

Result<void> MakeNvram(store::Store& store, BlobShelf& shelf, const InstanceSpec& spec,
                       const std::filesystem::path& to) {
  if (Exists(to)) return {};
  BlobId blob = spec.restored ? spec.restored->nvram : BlobId();
  std::string what = "the snapshot of the UEFI variables";
  if (blob.empty()) {
    if (!spec.nvram_template) return {};
    blob = TRY(FindTemplate(store, spec));
    what = "nvram_template " + *spec.nvram_template;
  }
  const std::size_t most = compute::PlatformOf(spec.architecture).most_nvram_bytes;
  std::string bytes = TRY(ReadWhole(TRY(shelf.BringForBuild(blob, what)), most));
  bytes.resize(bytes.size() / kNvramBlockBytes * kNvramBlockBytes);
  if (bytes.empty())
    return Fail(Code::kInvalid, "{} is shorter than a block of {} bytes", what, kNvramBlockBytes);
  return WriteWhole(to, bytes, Readable::kByOwner, Durability::kOrdinary);
}

Result<void> MakeTpmState(BlobShelf& shelf, const InstanceSpec& spec,
                          const std::filesystem::path& to) {
  const bool is_restored = spec.restored && !spec.restored->tpm.empty();
  const BlobId& blob = is_restored ? spec.restored->tpm : spec.tpm_blob;
  if (blob.empty()) return {};
  const std::string what =
      is_restored ? "the snapshot of the TPM" : "tpm_template " + spec.tpm_template.value_or("");
  const std::string file = TRY(ReadWhole(TRY(shelf.BringForBuild(blob, what)), kMaxTpmStateBytes));
  const std::string_view state = WithoutSnapshotMark(file);
  if (!is_restored && !IsTpmState(state))
    return Fail(Code::kInvalid, "{} is not a state file of swtpm", what);
  return WriteWhole(to, state, Readable::kByOwner, Durability::kOrdinary);
}

}  // namespace sf::reconcile
