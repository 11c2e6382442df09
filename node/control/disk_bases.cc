// SPDX-License-Identifier: Apache-2.0
#include "node/control/disk_bases.h"

#include <utility>

#include "compute/platform.h"
#include "images/image_ref.h"
#include "node/base/number.h"
#include "node/base/uuid.h"
#include "node/control/image_names.h"
#include "node/types/codec.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

using Kind = images::StoredImage::Kind;

bool MayUse(const Caller& caller, const Artifact& artifact) {
  return artifact.shared || caller.Manages(artifact.name_space);
}

/// For sf://artifact/UUID, and for sf://snapshot/UUID, which accepts no other type of artifact.
Result<Artifact> FindByUuid(store::ArtifactStore& artifacts, const Caller& caller,
                            const images::StoredImage& image) {
  const std::string& uuid = image.name;
  const bool snapshot = image.kind == Kind::kSnapshot;
  auto found =
      IsUuid(uuid) ? TRY(artifacts.List({.uuid = ArtifactId(uuid)})) : std::vector<Artifact>{};
  if (found.empty() || (snapshot && found[0].type != "snapshot") || found[0].state == "deleted" ||
      !MayUse(caller, found[0])) {
    return Fail(Code::kNotFound, "{} {:.100} not found", snapshot ? "snapshot" : "artifact", uuid);
  }
  return std::move(found.front());
}

Result<Blob> FindBase(store::Store& store, const Caller& caller, const images::StoredImage& image) {
  if (image.kind == Kind::kBlob) return TRY(FindBlob(store.blobs, caller, image.name)).blob;
  const bool label = image.kind == Kind::kLabel;
  const NamespaceId space(image.namespace_name.empty() ? caller.name_space.value
                                                       : image.namespace_name);
  const std::string url =
      fmt::format("sf://{}/{}/{}", label ? "label" : "upload", space, image.name);
  const Artifact artifact =
      image.kind == Kind::kSnapshot || image.kind == Kind::kArtifact
          ? TRY(FindByUuid(store.artifacts, caller, image))
          : TRY(FindArtifact(store.artifacts, caller, space, label ? "label" : "image", url));
  if (artifact.versions.empty()) {
    return Fail(Code::kNotFound, "a version of {} not found", artifact.source_url);
  }
  return artifact.versions.back().blob;
}

/// A label without a namespace is looked up in that of the caller, of the instance, and of system.
/// Everybody may use a label of system that the list of images has.
Result<Blob> FindBaseFor(Context& context, const Caller& caller, const NamespaceId& owner,
                         images::StoredImage image) {
  auto blob = FindBase(context.store, caller, image);
  if (blob || blob.error().code != Code::kNotFound || image.kind != Kind::kLabel) return blob;
  if (image.namespace_name.empty()) {
    image.namespace_name = owner.value;
    if (auto owners = FindBase(context.store, caller, image)) return owners;
  } else if (image.namespace_name != kSystemNamespace.value) {
    return blob;
  }
  const auto shared = FindImageByName(
      context, caller.name_space, fmt::format("sf://label/{}/{}", kSystemNamespace, image.name));
  if (!shared)
    return shared.error().code == Code::kNotFound ? blob : tl::unexpected(shared.error());
  return TRY(FindBlob(context.store.blobs, caller, shared->blob_uuid.value_or(""))).blob;
}

/// A bare name means what the list of the instance's namespace says, or else that of the caller.
Result<Blob> FindNamedBase(Context& context, const Caller& caller, const NamespaceId& owner,
                           const std::string& name) {
  auto image = FindImageByName(context, owner, name);
  if (!image && image.error().code == Code::kNotFound && caller.name_space != owner) {
    if (auto callers = FindImageByName(context, caller.name_space, name))
      image = std::move(callers);
  }
  // The API has always answered an unknown word with 400.
  if (!image && image.error().code == Code::kNotFound) image.error().code = Code::kInvalid;
  if (!image) return tl::unexpected(image.error());
  return TRY(FindBlob(context.store.blobs, caller, image->blob_uuid.value_or(""))).blob;
}

/// For a disk without a size: that of the last image from its URL. 0 if that is unknown; the node
/// then claims the room when it has the image.
std::uint64_t LastSizeOf(store::Store& store, const Caller& caller, const NamespaceId& owner,
                         const InstanceDisk& disk) {
  if (disk.size_gb > 0) return 0;
  const auto image = FindArtifact(store.artifacts, caller, owner, "image", disk.url);
  if (!image || image->versions.empty()) return 0;
  return static_cast<std::uint64_t>(image->versions.back().blob.virtual_size);
}

// A label without a namespace is in that of the instance, because its node looks it up again.
Result<void> CheckNvramTemplate(Context& context, const Caller& caller, const InstanceSpec& spec) {
  if (!spec.nvram_template) return {};
  auto ref = TRY(images::ParseImageRef(*spec.nvram_template));
  auto& image = std::get<images::StoredImage>(ref);
  if (image.namespace_name.empty()) image.namespace_name = spec.name_space.value;
  const auto blob = FindBase(context.store, caller, image);
  if (!blob) return Blame("nvram_template", blob.error());
  const std::size_t most = compute::PlatformOf(context.architecture).most_nvram_bytes;
  if (std::cmp_less_equal(blob->size, most)) return {};
  return WrongField("nvram_template", "has {} bytes, but the variables of UEFI have at most {}",
                    blob->size, most);
}

/// The image of a disk of `predecessor` that has this base, if it can still be had.
Result<std::optional<Blob>> FindFormerImage(Context& context, const Instance& predecessor,
                                            const DiskSpec& wanted) {
  for (std::size_t i = 0; i < predecessor.disks.size(); ++i) {
    const BlobId& blob = predecessor.disks[i].blob;
    if (blob.empty() || predecessor.spec.disks[i].base != wanted.base) continue;
    for (const StoredBlob& stored : TRY(context.store.blobs.List({.uuid = blob}))) {
      if (stored.blob.stored || IsOnLiveNode(context, stored)) return stored.blob;
    }
  }
  return std::nullopt;
}

/// Nothing for a blank disk, and for a URL, which only the instance's node can follow.
Result<std::optional<Blob>> FindImage(Context& context, const Caller& caller,
                                      const InstanceSpec& spec, const DiskSpec& wanted,
                                      InstanceDisk& disk) {
  const auto ref = TRY(images::ParseImageRef(wanted.base.value_or("")));
  if (const auto* const image = std::get_if<images::StoredImage>(&ref)) {
    return TRY(FindBaseFor(context, caller, spec.name_space, *image));
  }
  if (std::holds_alternative<images::ShortName>(ref)) {
    const std::string name = wanted.base.value_or("");
    const auto url = images::ParseImageUrl(name, context.short_names);
    if (!url) return TRY(FindNamedBase(context, caller, spec.name_space, name));
    disk.url = ToString(*url);
  }
  return std::nullopt;
}

}  // namespace

store::BlobFilter VisibleBlobs(const Caller& caller, bool or_shared) {
  store::BlobFilter filter;
  if (!caller.IsAdmin()) filter.of = caller.Managed();
  filter.or_shared = or_shared;
  filter.reader = caller.name_space;
  return filter;
}

Result<StoredBlob> FindBlob(store::BlobStore& blobs, const Caller& caller, const std::string& uuid,
                            bool or_shared) {
  store::BlobFilter filter = VisibleBlobs(caller, or_shared);
  filter.uuid = BlobId(uuid);
  auto found = IsUuid(uuid) ? TRY(blobs.List(filter)) : std::vector<StoredBlob>{};
  if (found.empty()) return Fail(Code::kNotFound, "blob {:.100} not found", uuid);
  return std::move(found.front());
}

Result<Artifact> FindArtifact(store::ArtifactStore& artifacts, const Caller& caller,
                              const NamespaceId& name_space, const std::string& type,
                              const std::string& source_url) {
  for (Artifact& artifact : TRY(artifacts.List({.source_url = source_url}))) {
    if (artifact.type == type && artifact.name_space == name_space && MayUse(caller, artifact)) {
      return std::move(artifact);
    }
  }
  return Fail(Code::kNotFound, "{} {:.200} not found", type, source_url);
}

Result<void> ResolveBases(Context& context, const Caller& caller, Instance& wanted,
                          const Instance* predecessor) {
  const InstanceSpec& spec = wanted.spec;
  wanted.disk_gb = 0;
  for (std::size_t i = 0; i < wanted.disks.size(); ++i) {
    InstanceDisk& disk = wanted.disks[i];
    Result<std::optional<Blob>> found = std::optional<Blob>();
    if (predecessor != nullptr) found = FindFormerImage(context, *predecessor, spec.disks[i]);
    if (found && !*found) found = FindImage(context, caller, spec, spec.disks[i], disk);
    if (!found) return Blame(fmt::format("disk[{}].base", i), found.error());

    const std::optional<Blob>& image = *found;
    if (image) {
      disk.blob = image->uuid;
      disk.url = ToString(images::BlobSource(image->uuid.value, image->sha256));
    }
    const std::uint64_t bytes = image ? static_cast<std::uint64_t>(image->virtual_size)
                                      : LastSizeOf(context.store, caller, spec.name_space, disk);
    wanted.disk_gb += DiskGb(disk, bytes) + SpareGb(wanted, i);
  }
  return CheckNvramTemplate(context, caller, spec);
}

bool IsOnLiveNode(const Context& context, const StoredBlob& stored) {
  const auto view = context.cluster();
  return std::ranges::any_of(stored.locations, [&view](const BlobLocation& location) {
    return Answers(*view, location.node);
  });
}

}  // namespace sf::control
