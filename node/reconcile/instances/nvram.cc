// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/nvram.h"

#include <string>
#include <variant>

#include "compute/platform.h"
#include "images/image_ref.h"
#include "node/base/file.h"

namespace sf::reconcile {
namespace {

/// The flash memory of a firmware consists of whole blocks.
constexpr std::size_t kBlockBytes = 4096;

/// The owner's access to it was checked when the instance was requested.
Result<BlobId> FindTemplate(store::Store& store, const InstanceSpec& spec) {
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
  bytes.resize(bytes.size() / kBlockBytes * kBlockBytes);
  if (bytes.empty())
    return Fail(Code::kInvalid, "{} is shorter than a block of {} bytes", what, kBlockBytes);
  return WriteWhole(to, bytes, Readable::kByOwner, Durability::kOrdinary);
}

Result<void> MakeTpmState(BlobShelf& shelf, const InstanceSpec& spec,
                          const std::filesystem::path& to) {
  if (!spec.restored || spec.restored->tpm.empty()) return {};
  const BlobId& blob = spec.restored->tpm;
  std::string bytes = TRY(ReadWhole(TRY(shelf.BringForBuild(blob, "the snapshot of the TPM"))));
  // Each part of a snapshot ends with its UUID.
  if (bytes.ends_with(blob.value)) bytes.resize(bytes.size() - blob.value.size());
  return WriteWhole(to, bytes, Readable::kByOwner, Durability::kOrdinary);
}

}  // namespace sf::reconcile
